/** @file What an installation remembers about updates of its installer. */
import { toUtf8 } from '@hypersync/base';
import { anyText, count, decode, nullable, record } from '@hypersync/base/shape';
import type { FileSystem } from './file-system.ts';
import type { Layout } from './layout.ts';
import { replaceFiles } from './metadata-files.ts';
import { readRecord } from './records.ts';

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

const isInstallerUpdates = record<InstallerUpdates>({
  sequence: count,
  active: nullable(anyText),
  previous: nullable(anyText),
  declined: nullable(anyText),
});

/**
 * Reads the record. A damaged record counts as empty, like the other high-water marks in `trust/`.
 * @throws HS-1508 or HS-1004 if the record cannot be read.
 */
export function readInstallerUpdates(fs: FileSystem, layout: Layout): InstallerUpdates {
  return readRecord(fs, `${layout.trust}/${NAME}`, MAX_BYTES, (bytes) => decode(bytes, isInstallerUpdates)) ?? NOTHING;
}

/** Replaces the record atomically and durably. */
export async function writeInstallerUpdates(fs: FileSystem, layout: Layout, updates: InstallerUpdates): Promise<void> {
  await replaceFiles(fs, layout.trust, new Map([[NAME, toUtf8(JSON.stringify(updates))]]), 0o644);
}
