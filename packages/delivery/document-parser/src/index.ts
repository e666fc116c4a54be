/** @file Parses untrusted YAML, and explains schema violations. */
export { editDistance, nearestOf } from '@hypersync/base/options';
export * from './explain-problem.ts';
export * from './parse-yaml.ts';
