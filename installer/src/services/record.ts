/** @file The record of which installation provides the host's services, and of the files that it has put in place. */

import { toUtf8 } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';
import { systemCodeOf } from '@hypersync/base/system-error';
import type { FileSystem } from '@hypersync/store';
import type { InstallationContext } from '../context.ts';
import { readText, writeText } from './files.ts';
import { isServiceFile, RECORD_FOLDER } from './paths.ts';
import { servicesRoot } from './root.ts';

export const RECORD_PATH = `${RECORD_FOLDER}/services.json`;

export interface InstalledFile {
  readonly name: string;
  readonly sha256: string;
}

/** The contents of the file at `RECORD_PATH`. */
export interface ServicesRecord {
  readonly root: string;
  /** The digest of the runtime package whose units systemd has loaded. It is null while they are being changed. */
  readonly runtime: string | null;
  /** During a change, this lists the old and the new files, so that neither is mistaken for an operator's. */
  readonly files: readonly InstalledFile[];
  /** The files that the last change has added, for as long as their enabled units have yet to be started. */
  readonly added: readonly string[];
}

const isName = (value: unknown): value is string => typeof value === 'string' && isServiceFile(value);
const isRecord = shape.record<ServicesRecord>({
  root: shape.textUpTo(4096),
  runtime: shape.nullable(shape.textUpTo(128)),
  files: shape.list(shape.record<InstalledFile>({ name: isName, sha256: shape.textUpTo(64) })),
  added: shape.list(isName),
});

/** Returns null if there is no record, or if it is damaged. `services install` then writes a new one. */
export function readRecord(fs: FileSystem): ServicesRecord | null {
  const text = readText(fs, RECORD_PATH);
  return text === null ? null : shape.decode(toUtf8(text), isRecord);
}

export function writeRecord(fs: FileSystem, record: ServicesRecord): Promise<void> {
  return writeText(fs, RECORD_PATH, `${JSON.stringify({ schemaVersion: 1, kind: 'services', ...record }, null, 2)}\n`);
}

/** Checks whether the host's services belong to this installation. */
export function hasServices({ environment, store }: InstallationContext): boolean {
  try {
    const record = readRecord(environment.fs);
    return record !== null && record.root === servicesRoot({ environment, store });
  } catch (thrown) {
    // A user who may not read the record cannot change the services either.
    if (systemCodeOf(thrown) === 'EACCES') return false;
    throw thrown;
  }
}

/** Checks, without reading the units, whether systemd has loaded those of a generation. */
export function hasUnitsOf({ environment, store }: InstallationContext, generation: number): boolean {
  const { current, generations } = store.state();
  const lock = generations.find(({ id }) => id === generation)?.lock;
  const record = readRecord(environment.fs);
  if (lock == null || record?.runtime !== lock.runtime.sha512) return false;
  return generation !== current || record.added.length === 0;
}
