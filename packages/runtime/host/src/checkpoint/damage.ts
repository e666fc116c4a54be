import type { HyperSyncError } from '@hypersync/base';
import { corruptionError } from '../storage/storage-error.ts';

/** A part of the stored state that failed its check. */
export type Damage =
  | { readonly kind: 'blob'; readonly hash: string; readonly error: HyperSyncError }
  | { readonly kind: 'index'; readonly error: HyperSyncError };

export interface DamageListener {
  /** Called with each finding before its error is thrown, whoever made the read. It must not throw or read the state. */
  onDamage: (damage: Damage) => void;
}

const HINT =
  'The node repairs the file by itself, and `hypersync status` shows the progress. Ask another member meanwhile.';

/** Reports a missing or corrupt blob, and returns the error to throw. */
export function damagedBlob(listener: DamageListener, hash: string, offset: number, what: string): HyperSyncError {
  const error = corruptionError(`The file state/${hash} in the data directory`, offset, what, HINT);
  listener.onDamage({ kind: 'blob', hash, error });
  return error;
}

/** Reports a key index that cannot be trusted, and returns the error to throw. */
export function damagedIndex(listener: DamageListener, what: string): HyperSyncError {
  const error = corruptionError('The file state/index.sqlite in the data directory', 0, what, HINT);
  listener.onDamage({ kind: 'index', error });
  return error;
}
