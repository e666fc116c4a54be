import { expect, it } from 'vitest';
import { assertOptions, booleanFrom, checkOptions, pickOptions, type OptionRules } from '../src/options/index.ts';

interface Options {
  readonly policy: string | null;
  readonly joins?: boolean;
  readonly timeoutMs?: number;
  readonly workers?: 'per-node' | 'shared';
  readonly limits?: { readonly memoryMb?: number };
}

const RULES: OptionRules<Options> = {
  policy: 'string|null',
  joins: 'boolean?',
  timeoutMs: 'positive?',
  workers: ['per-node', 'shared', undefined],
  limits: { memoryMb: 'integer?' },
};

it('accepts options that follow their rules, and an unknown one that is undefined', () => {
  checkOptions('open', { policy: null, timeoutMs: Infinity, limits: { memoryMb: 1 }, other: undefined }, RULES);
});

it.each<[unknown, string]>([
  [{ join: true }, 'open has no option "join". Did you mean "joins"?'],
  [{ accessPolicy: 'secret' }, 'Did you mean "policy"?'],
  [{ toString: 1 }, 'has no option "toString"'],
  [{ limits: { memoryMB: 1 } }, 'Did you mean "limits.memoryMb"?'],
  [{ limits: 5 }, 'The option limits of open must be an object, not a number.'],
  [{ joins: 'false' }, 'The option joins of open must be true or false, not a string.'],
  [{ joins: null }, 'not null'],
  [{ timeoutMs: 0 }, 'must be a number greater than 0, not 0'],
  [{ timeoutMs: Number.NaN }, 'not NaN'],
  [{ workers: 'share' }, 'Did you mean "shared"?'],
  [{ policy: undefined }, 'open needs the option policy.'],
])('refuses %j', (given, message) => {
  const options = { policy: '', ...(given as object) };
  expect(() => checkOptions('open', options, RULES)).toThrow(
    expect.objectContaining({ code: 'HS-2406', message: expect.stringContaining(message) }),
  );
  expect(() => assertOptions('open', options, RULES)).toThrow(RangeError);
});

it.each([[null], [5], [[]], [new Map()], [Promise.resolve({})]])(
  'refuses %s in the place of the options',
  (options) => {
    expect(() => checkOptions('open', options, {})).toThrow('must be an object');
  },
);

it('the rules must name exactly the options of their type', () => {
  // @ts-expect-error A rule is missing.
  ({ joins: 'boolean?' }) satisfies OptionRules<Pick<Options, 'joins' | 'timeoutMs'>>;
  // @ts-expect-error The type has no such option.
  ({ joins: 'boolean?', join: 'boolean?' }) satisfies OptionRules<Pick<Options, 'joins'>>;
  // @ts-expect-error The option has another kind.
  ({ joins: 'string?' }) satisfies OptionRules<Pick<Options, 'joins'>>;
});

it('picks the options that the rules name', () => {
  const all = { policy: '', other: 1 };
  expect(pickOptions(all, RULES)).toEqual({ policy: '' });
});

it('does not take a promise for the answer yes', () => {
  expect(() => booleanFrom('verify', Promise.resolve(false))).toThrow('it returned a Promise');
});
