/** @file What an installation remembers about updates of its installer. */
import { parseJson, toUtf8 } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { isUnusableFile } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import type { Layout } from './layout.ts';
import { replaceFiles } from './metadata-files.ts';

/** The record of `hyper-install self-update`. Copies of the installer are given by the names of their directories. */
export interface InstallerUpdates {
  /** The highest sequence number of a signed installer list that this host has accepted. */
  readonly sequence: number;
  /** The copy that was selected last. */
  readonly active: string | null;
  /** The copy that a rollback selects. */
  readonly previous: string | null;
  /** The copy that the last rollback replaced. */
  readonly declined: string | null;
}

const NAME = 'installer-updates.json';
const MAX_BYTES = 4096;
const NOTHING: InstallerUpdates = { sequence: 0, active: null, previous: null, declined: null };

/** Reads the record. A damaged or unreadable record counts as empty, like the other high-water marks in `trust/`. */
export function readInstallerUpdates(fs: FileSystem, layout: Layout): InstallerUpdates {
  const source = `${layout.trust}/${NAME}`;
  try {
    const value = parseJson(fs.readFile(source, MAX_BYTES), { maxBytes: MAX_BYTES, maxDepth: 4, source });
    if (!isObject(value)) return NOTHING;
    const { sequence, active, previous, declined } = value;
    if (typeof sequence !== 'number' || !Number.isSafeInteger(sequence)) return NOTHING;
    return { sequence, active: textOrNull(active), previous: textOrNull(previous), declined: textOrNull(declined) };
  } catch (thrown) {
    if (isUnusableFile(thrown)) return NOTHING;
    throw thrown;
  }
}

const textOrNull = (value: unknown): string | null => (typeof value === 'string' ? value : null);

/** Replaces the record atomically and durably. */
export async function writeInstallerUpdates(fs: FileSystem, layout: Layout, updates: InstallerUpdates): Promise<void> {
  await replaceFiles(fs, layout.trust, new Map([[NAME, toUtf8(JSON.stringify(updates))]]), 0o644);
}
