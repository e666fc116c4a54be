/** @file What all workloads share. */
import { randomBytes } from 'node:crypto';
import type { RoundTimer } from '../cluster/timing.ts';
import type { Entry } from './store-client.ts';

export const VALUE_BYTES = 500;

/** The load of one row on one system. It stays open for all rounds, and throws if a result is wrong. */
export interface Workload {
  /** Runs one round, and returns the number of revisions that it has made. */
  run(timer: RoundTimer): Promise<number>;
  /** Makes the last checks, and ends any load that it leaves on the servers. */
  finish?(): Promise<void> | void;
}

/** Returns a prefix that no other system's client uses, even if it shares the servers. */
export const uniquePrefix = (name: string): string => `${name}-${randomBytes(4).toString('hex')}/`;

/** Returns a name that sorts like its number. */
export const numbered = (prefix: string, index: number): string => prefix + String(index).padStart(8, '0');

/** Returns a new random value. */
export const randomValue = (bytes = VALUE_BYTES): string => randomBytes(bytes).toString('base64url').slice(0, bytes);

/** Runs a task for each index below `count`, with a limited number at a time. */
export async function forEachIndex(
  count: number,
  atOnce: number,
  task: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await task(next++);
  };
  await Promise.all(Array.from({ length: atOnce }, work));
}

/** Throws unless an entry is as expected. `what` names where it came from. */
export function requireEntry(what: string, found: Entry | undefined, expected: Entry | undefined): void {
  const isSameWrite = found?.key === expected?.key && found?.revision === expected?.revision;
  if (!isSameWrite) throw new Error(`${what} had ${describe(found)} instead of ${describe(expected)}.`);
  if (found?.value !== expected?.value) throw new Error(`${what} had a wrong value for ${describe(found)}.`);
}

const describe = (entry: Entry | undefined): string =>
  entry === undefined ? 'nothing' : `${entry.key} at revision ${entry.revision}`;
