/**
 * @file The file `tally` beside the key file. A key file cannot show by itself that it has lost entries, as a truncated
 * one or an older copy has. The tally is replaced after each write, without a sync, so it is a lower bound.
 */
import { hash } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';

/** A summary of a key table. In this order of its fields, every change to the table makes it greater. */
export interface Tally {
  readonly entries: number;
  readonly destroyed: number;
  /** The sum of the times at which the retention of the live keys was last set. */
  readonly updatedAt: bigint;
}

export function isBehind(table: Tally, stored: Tally): boolean {
  if (table.entries < stored.entries || table.destroyed < stored.destroyed) return true;
  return table.entries === stored.entries && table.destroyed === stored.destroyed && table.updatedAt < stored.updatedAt;
}

function textOf({ entries, destroyed, updatedAt }: Tally): string {
  const numbers = `${entries} ${destroyed} ${updatedAt}`;
  return `${numbers} ${hash('sha256', numbers).slice(0, 16)}\n`;
}

/** Returns null if the file is missing or damaged. */
export async function readTally(path: string): Promise<Tally | null> {
  const text = await readFile(path, 'latin1').catch(() => '');
  const [, entries, destroyed, updatedAt] = /^(\d+) (\d+) (\d+) /.exec(text) ?? [];
  if (updatedAt === undefined) return null;
  const tally = { entries: Number(entries), destroyed: Number(destroyed), updatedAt: BigInt(updatedAt) };
  return textOf(tally) === text ? tally : null;
}

export async function writeTally(path: string, tally: Tally): Promise<void> {
  await writeFile(`${path}.new`, textOf(tally), { mode: 0o600 });
  await rename(`${path}.new`, path);
}
