/* oxlint-disable typescript/unbound-method -- intrinsics are walked, not called */
/**
 * The globals that remain in the sandbox, all of which are pure computation. This is an allowlist, so a clock or
 * scheduler added by a later engine is removed by default.
 */
import { meterBuffers } from './metered-memory.ts';
import { installTextCoding } from './text-coding.ts';

const ALLOWED_GLOBALS = new Set<PropertyKey>(
  [
    'globalThis undefined NaN Infinity isFinite isNaN parseFloat parseInt',
    'Object Function Boolean Symbol Number BigInt String Math JSON RegExp Reflect Proxy',
    'Array Map Set WeakMap WeakSet Iterator ArrayBuffer DataView',
    'Int8Array Uint8Array Uint8ClampedArray Int16Array Uint16Array Int32Array Uint32Array',
    'Float16Array Float32Array Float64Array BigInt64Array BigUint64Array',
    'Error AggregateError EvalError RangeError ReferenceError SyntaxError TypeError URIError',
    'encodeURI encodeURIComponent decodeURI decodeURIComponent',
  ].flatMap((line) => line.split(' ')),
);

/** Intrinsics that code can reach through syntax alone, without a global name. */
const SYNTAX_INTRINSICS: readonly unknown[] = [
  function* () {}.prototype,
  async function* () {}.prototype,
  (() => {}).constructor,
  async () => {},
  function* () {},
  async function* () {},
  [][Symbol.iterator](),
  ''[Symbol.iterator](),
  new Map().entries(),
  new Set().values(),
  'x'.matchAll(/x/g),
  Promise.prototype,
].flatMap((value) => [value, Object.getPrototypeOf(value)]);

/** Removes everything but pure computation from the current realm, and freezes what remains. */
export function harden(): void {
  const realm = globalThis as unknown as Record<string, unknown>;
  // These steps need the original globals, so they run before any are removed.
  cutFunctionConstructors(realm);
  removeAmbient();
  meterBuffers(realm);
  for (const name of Reflect.ownKeys(globalThis)) {
    if (!ALLOWED_GLOBALS.has(name)) remove(globalThis, name);
  }
  installTextCoding(realm);
  allowOverriding();
  freezeAll([globalThis, ...SYNTAX_INTRINSICS]);
  for (const changed of [Math, Array, Uint8Array, String.prototype, Number.prototype, BigInt.prototype])
    restoreFastProperties(changed);
}

/**
 * Restores an object's fast properties. Deleting a property puts it into V8's dictionary mode, where its methods are
 * not inlined and `Math.min` or `charCodeAt` take four times as long. Enumerating an object that inherits from it
 * undoes that.
 */
function restoreFastProperties(changed: object): void {
  for (const _ in Object.create(changed)) break;
}

/**
 * Makes the function constructors unreachable, in addition to code generation from strings being disabled in this
 * realm.
 */
function cutFunctionConstructors(realm: Record<string, unknown>): void {
  const refuse = function Function(): never {
    throw new TypeError('code generation from strings is disabled in the sandbox');
  };
  Object.defineProperty(refuse, 'prototype', { value: Function.prototype, writable: false });
  realm['Function'] = refuse;
  for (const sample of [() => {}, async () => {}, function* () {}, async function* () {}]) {
    const kind = Object.getPrototypeOf(sample) as object;
    Object.defineProperty(kind, 'constructor', { value: refuse, writable: false, configurable: false });
  }
}

/**
 * Removes access to clocks, randomness, the locale and stack traces from the remaining objects. The properties are
 * deleted instead of made to throw.
 */
function removeAmbient(): void {
  remove(Math, 'random');
  for (const prototype of [
    Number.prototype,
    BigInt.prototype,
    Array.prototype,
    Object.getPrototypeOf(Uint8Array.prototype),
  ]) {
    remove(prototype as object, 'toLocaleString');
  }
  for (const name of ['localeCompare', 'toLocaleLowerCase', 'toLocaleUpperCase']) remove(String.prototype, name);
  remove(Array, 'fromAsync');
  remove(Function.prototype, 'caller');
  remove(Function.prototype, 'arguments');
  for (const name of ['__proto__', '__defineGetter__', '__defineSetter__', '__lookupGetter__', '__lookupSetter__']) {
    remove(Object.prototype, name);
  }
  // Stack traces reveal the host's file names, and formatting one calls into the host. V8 captures none unless the
  // limit is a number.
  remove(Error, 'captureStackTrace');
  for (const name of ['stackTraceLimit', 'prepareStackTrace']) {
    Object.defineProperty(Error, name, { value: undefined, writable: false, configurable: false });
  }
  // The legacy static properties of RegExp expose the last match made anywhere in the realm.
  for (const name of Reflect.ownKeys(RegExp)) {
    if (!['length', 'name', 'prototype', 'escape', Symbol.species].includes(name)) remove(RegExp, name);
  }
}

/**
 * Works around the "override mistake": once a prototype is frozen, `error.name = 'X'` fails on every error. The
 * properties that ordinary code assigns become accessors whose setter defines an own property.
 */
function allowOverriding(): void {
  const errors = [Error, AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];
  for (const { prototype } of errors) for (const name of ['name', 'message', 'toString']) enable(prototype, name);
  // Cover all of Object.prototype, because a node or a key may be named `constructor`.
  for (const name of Object.getOwnPropertyNames(Object.prototype)) enable(Object.prototype, name);
}

function enable(prototype: object, name: string): void {
  const property = Object.getOwnPropertyDescriptor(prototype, name);
  if (property === undefined || !('value' in property)) return;
  const inherited: unknown = property.value;
  Object.defineProperty(prototype, name, {
    get: () => inherited,
    set(this: object, value: unknown) {
      if (this === prototype) throw new TypeError('frozen');
      Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
    },
    enumerable: false,
    configurable: false,
  });
}

function remove(target: object, name: PropertyKey): void {
  if (!Reflect.deleteProperty(target, name)) throw new TypeError(`cannot remove ${String(name)}`);
}

/** Freezes everything reachable from the roots through prototypes, properties, getters and setters. */
function freezeAll(roots: readonly unknown[]): void {
  const seen = new Set<object>();
  const pending: unknown[] = [...roots];
  while (pending.length > 0) {
    const value = pending.pop();
    if ((typeof value !== 'object' && typeof value !== 'function') || value === null || seen.has(value)) continue;
    seen.add(value);
    Object.freeze(value);
    pending.push(Object.getPrototypeOf(value));
    for (const property of Object.values(Object.getOwnPropertyDescriptors(value))) {
      pending.push(property.value, property.get, property.set);
    }
    for (const symbol of Object.getOwnPropertySymbols(value)) {
      const property = Object.getOwnPropertyDescriptor(value, symbol);
      pending.push(property?.value, property?.get, property?.set);
    }
  }
}
