/** @file The check of options that every published library applies. */
export { checkOptions } from './check.ts';
export { editDistance, nearestOf } from './nearest.ts';
export { assertOptions, booleanFrom, kindOf, pickOptions, type OptionAdvice, type OptionRules } from './rules.ts';
