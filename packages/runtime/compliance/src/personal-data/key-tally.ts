/**
 * @file The file `tally` beside the key file. A key file that was truncated or replaced by an older copy still looks
 * valid, so only a comparison with the tally shows that entries are lost. The tally is replaced after each write,
 * without a sync, so it is a lower bound.
 */
import { hash } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { isMissingFile } from '@hypersync/base/system-error';
import { keyFileError } from './key-file.ts';

/**
 * A summary of a key table. Tallies are compared field by field in this order, and every change to the table increases
 * the tally.
 */
export interface Tally {
  readonly entries: number;
  readonly destroyed: number;
  /** The sum of the times at which the retention of the live keys was last set. */
  readonly updatedAt: bigint;
}

/** Whether a table lacks a change that the stored tally includes. */
export function isBehind(table: Tally, stored: Tally): boolean {
  if (table.entries < stored.entries || table.destroyed < stored.destroyed) return true;
  return table.entries === stored.entries && table.destroyed === stored.destroyed && table.updatedAt < stored.updatedAt;
}

function textOf({ entries, destroyed, updatedAt }: Tally): string {
  const numbers = `${entries} ${destroyed} ${updatedAt}`;
  return `${numbers} ${hash('sha256', numbers).slice(0, 16)}\n`;
}

/**
 * Reads the tally, or returns null if the file is missing or damaged.
 * @throws HS-2663 if the file cannot be read, because a loss of keys would then go unnoticed.
 */
export async function readTally(path: string): Promise<Tally | null> {
  const text = await readFile(path, 'latin1').catch((cause: unknown) => {
    if (isMissingFile(cause)) return null;
    throw keyFileError('read', path, cause);
  });
  if (text === null) return null;
  const [, entries, destroyed, updatedAt] = /^(\d+) (\d+) (\d+) /.exec(text) ?? [];
  if (updatedAt === undefined) return null;
  const tally = { entries: Number(entries), destroyed: Number(destroyed), updatedAt: BigInt(updatedAt) };
  return textOf(tally) === text ? tally : null;
}

export async function writeTally(path: string, tally: Tally): Promise<void> {
  await writeFile(`${path}.new`, textOf(tally), { mode: 0o600 });
  await rename(`${path}.new`, path);
}
