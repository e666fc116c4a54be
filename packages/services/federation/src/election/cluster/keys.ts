/** @file Where a federation keeps its state in a cluster, and how the values are decoded. */
import { record, type Fields } from '@hypersync/base/shape';
import type { Entry, Keys } from '@hypersync/client';

/** The prefix of the keys of all environments. */
export const ROOT = 'federation/';

/** The keys of one environment. Those that end with a slash are prefixes. */
export interface EnvironmentKeys {
  readonly candidates: string;
  readonly claims: string;
  /** The name of the lock. */
  readonly lock: string;
  readonly switchover: string;
  /** The range of the keys above. The larger records below sort after this range, so an election never reads them. */
  readonly election: Keys;
  readonly terms: string;
  readonly containers: string;
  readonly deploys: string;
  readonly deployments: string;
}

/** Returns the keys of an environment. */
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

/** Decodes a JSON object. Any client of the cluster can write these keys, so any other value is ignored. */
export function decode<T>(entry: Entry, shape: Fields<T>): T | undefined {
  return pickFields(jsonIn(entry), shape);
}

/** Decodes a JSON array, without the items that have another shape. */
export function decodeList<T>(entry: Entry, shape: Fields<T>): T[] {
  const items = jsonIn(entry);
  return Array.isArray(items) ? items.flatMap((item) => pickFields(item, shape) ?? []) : [];
}

function pickFields<T>(value: unknown, shape: Fields<T>): T | undefined {
  if (!record<T>(shape)(value)) return undefined;
  return Object.fromEntries(Object.entries(value as object).filter(([name]) => Object.hasOwn(shape, name))) as T;
}

function jsonIn({ value }: Entry): unknown {
  try {
    return value.json();
  } catch {
    // Any client can write these keys, and a value that is not JSON is ignored like any other foreign value.
    return undefined;
  }
}
