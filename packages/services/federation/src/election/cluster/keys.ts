/** @file Where a federation keeps its state in a cluster, and how the values are decoded. */
import type { Entry, Keys } from '@hypersync/client';

export const ROOT = 'federation/';

/** The keys of one environment. Those that end with a slash are prefixes. */
export interface EnvironmentKeys {
  readonly candidates: string;
  readonly claims: string;
  /** The name of the lock. */
  readonly lock: string;
  readonly switchover: string;
  /** The range of the keys above. The larger records sort after it, so an election never reads them. */
  readonly election: Keys;
  readonly terms: string;
  readonly containers: string;
  readonly deploys: string;
  readonly deployments: string;
}

export function keysOf(environment: string): EnvironmentKeys {
  const prefix = `${ROOT}${encodeURIComponent(environment)}/`;
  return {
    candidates: `${prefix}candidates/`,
    claims: `${prefix}claims/`,
    lock: `${prefix}leader`,
    switchover: `${prefix}switchover`,
    election: { from: prefix, to: `${prefix}terms/` },
    terms: `${prefix}terms/`,
    containers: `${prefix}workload/containers/`,
    deploys: `${prefix}workload/deploys/`,
    deployments: `${prefix}workload/desired/`,
  };
}

type Check = (value: unknown) => boolean;

/** A check for each field of a stored value. */
export type Shape<T> = Readonly<Record<keyof T, Check>>;

export const is = {
  text: (value: unknown): boolean => typeof value === 'string',
  textOrNull: (value: unknown): boolean => value === null || typeof value === 'string',
  number: Number.isFinite,
  boolean: (value: unknown): boolean => typeof value === 'boolean',
  oneOf(values: readonly unknown[]): Check {
    return (value) => values.includes(value);
  },
  optional(check: Check): Check {
    return (value) => value === undefined || check(value);
  },
};

/** Decodes a JSON object. Any client of the cluster can write these keys, so any other value is ignored. */
export function decode<T>(entry: Entry, shape: Shape<T>): T | undefined {
  return pickFields(jsonIn(entry), shape);
}

/** Decodes a JSON array, without the items that have another shape. */
export function decodeList<T>(entry: Entry, shape: Shape<T>): T[] {
  const items = jsonIn(entry);
  return Array.isArray(items) ? items.flatMap((item) => pickFields(item, shape) ?? []) : [];
}

function pickFields<T>(value: unknown, shape: Shape<T>): T | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const fields = new Map(Object.entries(value).filter(([name]) => Object.hasOwn(shape, name)));
  const isValid = Object.entries<Check>(shape).every(([name, check]) => check(fields.get(name)));
  return isValid ? (Object.fromEntries(fields) as T) : undefined;
}

function jsonIn({ value }: Entry): unknown {
  try {
    return value.json();
  } catch {
    return undefined;
  }
}
