/** @file Finds out during a save whether the snapshot could bring its personal data back. */
import { codes, HyperSyncError } from '@hypersync/base';
import { decode, record, text } from '@hypersync/base/shape';
import { SnapshotReader, type SnapshotEntry } from '@hypersync/host';
import { KEY_BACKUP_RECORDS, PERSONAL_VALUES, rangeContains } from '@hypersync/kv-model';
import type { Context } from '../context.ts';
import { summaryOf, type SnapshotResult } from './file.ts';

export type SavedSnapshot = Omit<SnapshotResult, 'outcome'>;

const KEY_BACKUP = record<{ readonly expiresAt: string }>({ expiresAt: text });

/** A snapshot holds the cluster's record of its key backups, so the check needs neither a quorum nor another right. */
export class SavingReader extends SnapshotReader {
  #hasPersonalValues = false;
  /** When the last key backup expires, in milliseconds since 1970. */
  #keysSavedUntil = 0;

  override read(line: string): SnapshotEntry | null {
    const entry = super.read(line);
    const value = entry?.values.at(-1);
    if (entry === null || value === undefined) return entry;
    this.#hasPersonalValues ||= rangeContains(PERSONAL_VALUES, entry.keyBytes);
    const backup = rangeContains(KEY_BACKUP_RECORDS, entry.keyBytes) ? decode(value, KEY_BACKUP) : null;
    if (backup !== null) this.#keysSavedUntil = Math.max(this.#keysSavedUntil, Date.parse(backup.expiresAt));
    return entry;
  }

  /** @throws HS-2029 if the snapshot is truncated. */
  summary({ environment }: Context): SavedSnapshot {
    if (!this.#hasPersonalValues || this.#keysSavedUntil > environment.clock.now()) return summaryOf(this);
    const shortfall = new HyperSyncError(
      codes.backupLacksDataKeys,
      'The snapshot cannot bring its personal data back, because the data keys have no current key backup.',
      { hint: 'Run hypersync personal-data keys save FILE --passphrase-file FILE now, and after each snapshot.' },
    );
    return { ...summaryOf(this), shortfall };
  }
}
