/**
 * @file Checks of the shape of JSON that another process has sent or stored. They ignore unknown fields, because the
 * two sides may belong to different releases.
 */
import { isHyperSyncError } from './error.ts';
import { LIMITS } from './limits.ts';
import { parseJson } from './encoding/parse-json.ts';

/** A type guard for one JSON value. */
export type Shape<T> = (value: unknown) => value is T;

const MAX_TEXT_LENGTH = 1000;
/** Control characters other than tab and newline, which a terminal would interpret. */
const CONTROLS = /[^\P{Cc}\t\n]/gu;

/** Shortens a text and replaces its control characters, so that {@link text} accepts it. */
export function clip(value: string, maxLength = MAX_TEXT_LENGTH): string {
  return value.slice(0, maxLength).replaceAll(CONTROLS, ' ').toWellFormed();
}

/** Accepts a string of at most this length that has no control characters, so that it is safe to print. */
export function textUpTo(maxLength: number): Shape<string> {
  return (value): value is string => typeof value === 'string' && value === clip(value, maxLength);
}

export const text = textUpTo(MAX_TEXT_LENGTH);
export const anyText = (value: unknown): value is string => typeof value === 'string';
export const number = (value: unknown): value is number => Number.isFinite(value);
export const flag = (value: unknown): value is boolean => typeof value === 'boolean';
export const count = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

export function oneOf<const T extends string>(...values: readonly T[]): Shape<T> {
  return (value): value is T => values.some((one) => one === value);
}

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return (value): value is T | null => value === null || shape(value);
}

export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value): value is T | undefined => value === undefined || shape(value);
}

export function list<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value): value is readonly T[] => Array.isArray(value) && value.every(shape);
}

/** Whether a value is an object other than null or an array. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** A check for each field of an object. */
export type Fields<T> = { readonly [Name in keyof T]-?: Shape<T[Name]> };

/** Accepts an object whose listed fields pass their checks. */
export function record<T>(fields: Fields<T>): Shape<T> {
  const checks = Object.entries<Shape<unknown>>(fields);
  return (value): value is T =>
    typeof value === 'object' && value !== null && checks.every(([name, check]) => check(Reflect.get(value, name)));
}

/** Encodes a value as JSON in UTF-8. */
export const encode = (value: object): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

/** Parses JSON. Returns null if it is malformed, too large or of another shape. */
export function decode<T>(bytes: Uint8Array, shape: Shape<T>, maxBytes: number = LIMITS.upgradeMessageBytes): T | null {
  try {
    const value: unknown = parseJson(bytes, { maxBytes, maxDepth: 8, source: 'upgrade' });
    return shape(value) ? value : null;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}
