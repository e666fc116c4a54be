/**
 * Copies an object whose fields are all public, without running its constructor. A field with a `clone` method is
 * cloned. Sets and arrays are copied, and maps are copied with their values. Every other value is shared with the
 * original, so its owner must replace it and never modify it.
 */
export function cloneFields<T extends object>(original: T): T {
  const copy = { ...original };
  for (const field in copy) copy[field] = cloneValue(copy[field]) as (typeof copy)[typeof field];
  return Object.setPrototypeOf(copy, Object.getPrototypeOf(original) as object) as T;
}

function cloneValue(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (isCloneable(value)) return value.clone();
  if (Array.isArray(value)) return value.slice();
  if (value instanceof Set) return new Set(value);
  if (!(value instanceof Map)) return value;
  const copy = new Map<unknown, unknown>();
  for (const [key, entry] of value) copy.set(key, cloneValue(entry));
  return copy;
}

function isCloneable(value: object): value is { clone(): unknown } {
  return 'clone' in value && typeof value.clone === 'function';
}
