/** @file The checks from which the validation of deploy requests and stored records is composed. */
import { posix } from 'node:path';
import { isHyperSyncError, codes, HyperSyncError, LIMITS } from '@hypersync/base';

/** Throws unless `value` is valid for the field at `path`. The message never quotes a value, which may be a secret. */
export type Check = (value: unknown, path: string) => void;

/** Returns the error for an invalid field. The empty path is the root of the request. */
export function invalid(path: string, problem: string): HyperSyncError {
  const subject = path === '' ? 'The deploy request' : `The field ${JSON.stringify(path.slice(0, 100))}`;
  return new HyperSyncError(codes.invalidDeployRequest, `${subject} ${problem}.`);
}

/** Creates a check from a predicate. `expected` completes the message "… must be". */
export function rule(expected: string, isValid: (value: unknown) => boolean): Check {
  return (value, path) => {
    if (!isValid(value)) throw invalid(path, `must be ${expected}`);
  };
}

/** Creates a check that accepts only the given values. */
export function oneOf(...words: readonly unknown[]): Check {
  return rule(`one of ${words.join(', ')}`, (value) => words.includes(value));
}

/** Creates a check for a list of bounded length. */
export function listOf(check: Check): Check {
  return (value, path) => {
    if (!Array.isArray(value) || value.length > LIMITS.deployListed)
      throw invalid(path, `must be a list of at most ${LIMITS.deployListed} entries`);
    for (const [index, entry] of value.entries()) check(entry, `${path}[${index}]`);
  };
}

function entriesOf(value: unknown, path: string): readonly (readonly [string, unknown])[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw invalid(path, 'must be a JSON object');
  return Object.entries(value);
}

/** Creates a check for an object that has no fields but the given ones. */
export function objectOf(fields: Readonly<Record<string, Check>>, required: readonly string[] = []): Check {
  return (value, path) => {
    const pathOf = (field: string): string => (path === '' ? field : `${path}.${field}`);
    for (const [field, entry] of entriesOf(value, path)) {
      if (!Object.hasOwn(fields, field))
        throw invalid(pathOf(field), `is unknown. The fields are ${Object.keys(fields).join(', ')}`);
      fields[field]!(entry, pathOf(field));
    }
    const missing = required.find((field) => !Object.hasOwn(value as object, field));
    if (missing !== undefined) throw invalid(pathOf(missing), 'is required');
  };
}

export const MAX_NAME_LENGTH = 63;

/** Checks the name of a container or a network. */
export const checkName = rule(
  `at most ${MAX_NAME_LENGTH} letters, digits, dots, dashes and underscores, beginning with a letter or digit`,
  (value) => typeof value === 'string' && value.length <= MAX_NAME_LENGTH && /^[a-zA-Z0-9][\w.-]*$/.test(value),
);
/** Checks a string that is passed to the engine. */
export const checkText = rule(
  `a string of at most ${LIMITS.deployTextBytes} bytes without a NUL character`,
  (value) => typeof value === 'string' && Buffer.byteLength(value) <= LIMITS.deployTextBytes && !value.includes('\0'),
);
export const checkBoolean = rule('true or false', (value) => typeof value === 'boolean');

const MAX_PATH_LENGTH = 4096;

/** Whether a value is an absolute path without `..`. */
export function isAbsolutePath(value: unknown): value is string {
  if (typeof value !== 'string' || value.length > MAX_PATH_LENGTH) return false;
  return value.startsWith('/') && !value.includes('\0') && !value.split('/').includes('..');
}

export function isVolumeName(value: unknown): boolean {
  return typeof value === 'string' && /^[a-zA-Z0-9][\w.-]{1,254}$/.test(value);
}

/** Checks the path in a container at which something is mounted. */
export const checkTarget = rule(
  'an absolute path other than "/", without ".."',
  (value) => isAbsolutePath(value) && posix.resolve(value) !== '/',
);

export function wholeNumber(min: number, max: number = Number.MAX_SAFE_INTEGER): Check {
  return rule(
    `a whole number from ${min} to ${max}`,
    (value) => typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max,
  );
}

export function orNull(check: Check): Check {
  return (value, path) => {
    if (value !== null) check(value, path);
  };
}

/** Checks an object with arbitrary keys. `keyKind` says in a message what `keyPattern` stands for. */
export function mapOf(keyKind: string, keyPattern: RegExp, check: Check): Check {
  return (value, path) => {
    const entries = entriesOf(value, path);
    if (entries.length > LIMITS.deployListed) throw invalid(path, `must have at most ${LIMITS.deployListed} entries`);
    for (const [key, entry] of entries) {
      if (!keyPattern.test(key)) throw invalid(path, `has a key that is not ${keyKind}`);
      check(entry, `${path}.${key}`);
    }
  };
}

/** Whether a check accepts a value. */
export function passes(check: Check, value: unknown): boolean {
  try {
    check(value, '');
    return true;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return false;
  }
}
