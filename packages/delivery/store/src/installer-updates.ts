/** @file What an installation remembers about updates of its installer. */
import { parseJson, toUtf8 } from '@hypersync/base';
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
  /** The copy that the last rollback left. */
  readonly declined: string | null;
}

const NAME = 'installer-updates.json';
const MAX_BYTES = 4096;
const NOTHING: InstallerUpdates = { sequence: 0, active: null, previous: null, declined: null };

/** Reads the record. Like the other high-water marks in `trust/`, a damaged one counts as empty. */
export function readInstallerUpdates(fs: FileSystem, layout: Layout): InstallerUpdates {
  const source = `${layout.trust}/${NAME}`;
  try {
    const value = parseJson(fs.readFile(source, MAX_BYTES), { maxBytes: MAX_BYTES, maxDepth: 4, source });
    const { sequence, active, previous, declined } = value as Readonly<Record<string, unknown>>;
    if (typeof sequence !== 'number' || !Number.isSafeInteger(sequence)) return NOTHING;
    return { sequence, active: textOrNull(active), previous: textOrNull(previous), declined: textOrNull(declined) };
  } catch {
    return NOTHING;
  }
}

const textOrNull = (value: unknown): string | null => (typeof value === 'string' ? value : null);

/** Replaces the record atomically and durably. */
export async function writeInstallerUpdates(fs: FileSystem, layout: Layout, updates: InstallerUpdates): Promise<void> {
  await replaceFiles(fs, layout.trust, new Map([[NAME, toUtf8(JSON.stringify(updates))]]), 0o644);
}
