/**
 * @file Checks the options of a public function against a table of rules. This module does not import the error table,
 * so that a plugin that uses it stays small.
 */
import { nearestOf } from './nearest.ts';

type KindOf<Value> = [Value] extends [boolean]
  ? 'boolean'
  : [Value] extends [number]
    ? 'number' | 'nonnegative' | 'positive' | 'integer'
    : [Value] extends [string]
      ? 'string'
      : [Value] extends [(...parameters: never) => unknown]
        ? 'function'
        : [Value] extends [Uint8Array]
          ? 'bytes'
          : [Value] extends [readonly unknown[]]
            ? 'array'
            : [Value] extends [object]
              ? 'object' | 'signal'
              : never;

type Suffix<Value> = `${null extends Value ? '|null' : ''}${undefined extends Value ? '?' : ''}`;

type RuleOf<Value> =
  | 'any'
  | `${KindOf<NonNullable<Value>>}${Suffix<Value>}`
  | readonly Value[]
  | ([NonNullable<Value>] extends [object] ? OptionRules<NonNullable<Value>> : never);

/**
 * A rule for each option of a type. The compiler refuses a table that lacks an option, has another one, or gives one
 * the wrong kind. A rule is one of these:
 *
 * - A kind of value, followed by `|null` if the option may be null, and by `?` if it may be left out.
 * - The list of allowed values, which includes `undefined` if the option may be left out.
 * - The rules of a nested object, which apply if the option is neither undefined nor null.
 * - `any`, for a value that the function checks itself.
 */
export type OptionRules<Options> = { readonly [Name in keyof Required<Options>]: RuleOf<Options[Name]> };

type Rule = string | readonly unknown[] | Rules;
type Rules = { readonly [name: string]: Rule };

/** Why a call is refused, and what to do instead. */
export interface OptionProblem {
  readonly message: string;
  readonly hint: string;
}

/** For options that belong to other calls: what to do instead, by the name of the option. */
export type OptionAdvice = Readonly<Record<string, string>>;

const EXPECTED: Readonly<Record<string, string>> = {
  boolean: 'true or false',
  number: 'a number',
  nonnegative: 'a number that is not negative',
  positive: 'a number greater than 0',
  integer: 'an integer that is not negative',
  string: 'a string',
  function: 'a function',
  bytes: 'a Uint8Array',
  array: 'an array',
  object: 'an object',
  signal: 'an AbortSignal',
};

/** Names the type of a value for a message, as in "a Map". It never shows the value, which may be a secret. */
export function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  const type = typeof value === 'object' ? value.constructor?.name || 'object' : typeof value;
  return `${/^[aeio]/i.test(type) ? 'an' : 'a'} ${type}`;
}

/**
 * Returns the first reason why a call cannot honor its options, or null. An unknown option whose value is undefined
 * asks for nothing, and is accepted.
 * @param path The place of a nested object, such as `limits.`.
 */
export function optionProblem(
  call: string,
  options: unknown,
  table: object,
  advice?: OptionAdvice,
  path = '',
): OptionProblem | null {
  const rules = table as Rules;
  if (!isRecord(options)) {
    const subject = path === '' ? 'The options' : `The option ${path.slice(0, -1)}`;
    return { message: `${subject} of ${call} must be an object, not ${kindOf(options)}.`, hint: listOf(rules) };
  }
  for (const name in options) {
    if (Object.hasOwn(rules, name) || options[name] === undefined) continue;
    const nearest = nearestName(name, Object.keys(rules));
    const question = nearest === null ? '' : ` Did you mean "${path}${nearest}"?`;
    return {
      message: `${call} has no option ${JSON.stringify(path + name.slice(0, 60))}.${question}`,
      hint:
        advice !== undefined && Object.hasOwn(advice, name) ? advice[name]! : `Correct or remove it. ${listOf(rules)}`,
    };
  }
  for (const name in rules) {
    const rule = rules[name]!;
    const value = options[name];
    if (typeof rule === 'string' || Array.isArray(rule)) {
      if (typeof rule === 'string' ? fits(rule, value) : rule.includes(value)) continue;
      return wrongValue(call, path + name, rule, value);
    }
    const nested =
      value === undefined || value === null ? null : optionProblem(call, value, rule, {}, `${path}${name}.`);
    if (nested !== null) return nested;
  }
  return null;
}

/**
 * Like `checkOptions`, for code that may run inside the sandbox.
 * @throws RangeError if an option is unknown, missing or of the wrong kind.
 */
export function assertOptions(call: string, options: unknown, rules: object): void {
  const problem = optionProblem(call, options, rules);
  if (problem !== null) throw new RangeError(`${problem.message} ${problem.hint}`);
}

/**
 * Returns the answer of a user's function that must say yes or no. A promise would count as yes.
 * @throws RangeError if the answer is not a boolean.
 */
export function booleanFrom(callback: string, answer: unknown): boolean {
  if (typeof answer === 'boolean') return answer;
  throw new RangeError(`${callback} must return true or false synchronously, but it returned ${kindOf(answer)}.`);
}

/** Returns only the options that the rules name, for a function that passes a part of its options on. */
export function pickOptions<Options>(options: NoInfer<Options>, rules: OptionRules<Options>): Options {
  const picked: Partial<Options> = {};
  for (const name in options) if (Object.hasOwn(rules, name)) picked[name] = options[name];
  return picked as Options;
}

/** An array, a Map, a promise or a signal in the place of the options is a mistake, although it is an object. */
function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return Object.prototype.toString.call(value) === '[object Object]';
}

function fits(rule: string, value: unknown): boolean {
  if (rule === 'any') return true;
  if (value === undefined) return rule.endsWith('?');
  if (value === null) return rule.includes('|null');
  if (typeof value === 'number') {
    if (rule.startsWith('positive')) return value > 0;
    if (rule.startsWith('nonnegative')) return value >= 0;
    if (rule.startsWith('integer')) return value >= 0 && Number.isSafeInteger(value);
    return rule.startsWith('number') && !Number.isNaN(value);
  }
  if (typeof value !== 'object') return rule.startsWith(typeof value);
  if (Array.isArray(value)) return rule.startsWith('array');
  if (ArrayBuffer.isView(value)) return rule.startsWith('bytes');
  // A promise is an object that the caller has forgotten to await.
  return rule.startsWith('signal') ? 'throwIfAborted' in value : rule.startsWith('object') && !('then' in value);
}

function wrongValue(call: string, name: string, rule: string | readonly unknown[], value: unknown): OptionProblem {
  const choices = typeof rule === 'string' ? [] : rule.filter((choice) => choice !== undefined);
  const expected =
    typeof rule === 'string'
      ? EXPECTED[/^\w+/.exec(rule)![0]]
      : choices.map((choice) => JSON.stringify(choice)).join(' or ');
  if (value === undefined) return { message: `${call} needs the option ${name}.`, hint: `Set it to ${expected}.` };
  const nearest = typeof value === 'string' ? nearestName(value, choices.map(String)) : null;
  const isChoice = typeof value === 'string' && typeof choices[0] === 'string';
  const found = isChoice ? '' : `, not ${typeof value === 'number' ? value : kindOf(value)}`;
  const question = isChoice && nearest !== null ? ` Did you mean "${nearest}"?` : '';
  return {
    message: `The option ${name} of ${call} must be ${expected}${found}.${question}`,
    hint: 'Correct its value.',
  };
}

/** Besides misspellings, it finds abbreviations such as `rev`, and longer forms such as `accessPolicy`. */
function nearestName(name: string, known: readonly string[]): string | null {
  const word = name.toLowerCase();
  const overlaps = (other: string): boolean =>
    Math.min(word.length, other.length) >= 3 && (other.includes(word) || word.includes(other));
  const related = known.find((other) => overlaps(other.toLowerCase())) ?? null;
  // Two edits turn any short name into another one.
  return word.length <= 3 ? related : (nearestOf(name, known) ?? related);
}

function listOf(rules: Rules): string {
  return `The options are: ${Object.keys(rules).join(', ') || 'none'}.`;
}
