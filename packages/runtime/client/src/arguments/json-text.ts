import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { kindOf } from '@hypersync/base/options';
import { quoted } from './complaints.ts';

/**
 * Encodes a value like `JSON.stringify`, but refuses whatever that would drop or replace. It honors `toJSON`, leaves
 * out properties that are undefined, and writes -0 as 0.
 * @throws An error with this code if the JSON would not represent the value.
 */
export function jsonText(root: unknown, code: ErrorCode = codes.invalidArgument): string {
  let isRoot = true;
  function check(this: Record<string, unknown>, name: string, value: unknown): unknown {
    const isOmitted = value === undefined && !isRoot && !Array.isArray(this);
    const loss = isOmitted ? null : lossOf(value, value === null ? this[name] : value);
    if (loss !== null) {
      const subject = isRoot ? 'The value' : `The property ${quoted(name)} of the value`;
      throw new HyperSyncError(code, `${subject} is ${loss}, which JSON cannot represent.`, { hint: hintFor(value) });
    }
    isRoot = false;
    return value;
  }
  try {
    return JSON.stringify(root, check);
  } catch (cause) {
    if (isHyperSyncError(cause) && cause.code === code) throw cause;
    const message =
      'The value cannot be encoded as JSON. It is circular or too deep, or a getter or toJSON has thrown.';
    throw new HyperSyncError(code, message, { cause, hint: hintFor(null) });
  }
}

/**
 * Describes a value that JSON cannot represent, or returns null. The caller checks its properties.
 * @param original The value before its `toJSON` was applied.
 */
function lossOf(value: unknown, original: unknown): string | null {
  if (value === null) return original instanceof Date ? 'an invalid Date' : null;
  if (typeof value === 'string' || typeof value === 'boolean') return null;
  if (typeof value === 'number') return Number.isFinite(value) ? null : String(value);
  if (typeof value !== 'object') return kindOf(value);
  if (Array.isArray(value)) return Object.keys(value).length > value.length ? 'an array with named properties' : null;
  // Built-in types such as Map, Blob and Error keep their content where JSON does not look.
  if (Object.prototype.toString.call(value) !== '[object Object]' || isThenable(value)) return kindOf(value);
  return Object.keys(value).length === 0 && !isEmptyRecord(value) ? `${kindOf(value)} without public data` : null;
}

/** The prototype is not compared with `Object.prototype`, because an object from another realm has its own. */
function isEmptyRecord(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain && Reflect.ownKeys(value).length === 0;
}

function isThenable(value: unknown): boolean {
  return typeof (value as { readonly then?: unknown } | null | undefined)?.then === 'function';
}

function hintFor(value: unknown): string {
  if (isThenable(value)) return 'Await the promise, and pass its result.';
  if (value === undefined)
    return 'Pass a value. A function that is given to update must return one. To remove a key, delete it.';
  return 'Convert it to text, a Uint8Array, or plain objects and arrays of text, finite numbers, booleans and null.';
}
