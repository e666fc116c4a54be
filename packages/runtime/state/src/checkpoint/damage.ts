import { codes, HyperSyncError } from '@hypersync/base';

/** A part of the stored state that failed its check. */
export type Damage =
  | { readonly kind: 'blob'; readonly hash: string; readonly error: HyperSyncError }
  | { readonly kind: 'index' | 'root'; readonly error: HyperSyncError };

/** Receives reports of damage to the stored state. */
export interface DamageListener {
  /** Called with each finding before its error is thrown. It must not throw or read the state. */
  onDamage: (damage: Damage) => void;
}

const HINT =
  'Ask another member, or try again. The node repairs the file if a peer has it; hypersync status shows the progress or the steps to take.';

/** @param offset Where the damage was noticed; 0 if that is not known. */
function corruptFile(file: string, offset: number, what: string): HyperSyncError {
  const where = offset === 0 ? '' : ` near byte ${offset}`;
  const message = `The file ${file} in the data directory is corrupt${where}: ${what}.`;
  return new HyperSyncError(codes.storageCorrupt, message, { details: { file, offset }, hint: HINT });
}

/** Reports a missing or corrupt blob, and returns the error to throw. */
export function damagedBlob(listener: DamageListener, hash: string, offset: number, what: string): HyperSyncError {
  const error = corruptFile(`state/${hash}`, offset, what);
  listener.onDamage({ kind: 'blob', hash, error });
  return error;
}

/** Reports a key index that cannot be trusted, and returns the error to throw. */
export function damagedIndex(listener: DamageListener, what: string): HyperSyncError {
  const error = corruptFile('state/index.sqlite', 0, what);
  listener.onDamage({ kind: 'index', error });
  return error;
}

/** Reports that the file which names the latest checkpoint is not as it was written. */
export function damagedRoot(listener: DamageListener, what: string): void {
  const error = corruptFile('state/checkpoint', 0, what);
  listener.onDamage({ kind: 'root', error });
}

/** Returns the error for damaged blobs that no other member can provide. */
export function unrepairableError(hashes: readonly string[]): HyperSyncError {
  const [first] = hashes;
  const more = hashes.length > 1 ? `, and so are ${hashes.length - 1} more` : '';
  const what = first === undefined ? 'A file in state/' : `The file state/${first}`;
  const message = `${what} in the data directory is missing or corrupt${more}. No other member can provide it.`;
  return new HyperSyncError(codes.storageCorrupt, message, {
    details: { files: hashes.map((hash) => `state/${hash}`) },
    hint: 'If a copy of the data directory has a file of that name, put it back; the name is the SHA-256 of the right content. Otherwise stop the node, move its data directory aside, start it empty, and run hypersync snapshot restore with your latest backup. Revisions and fencing tokens then continue from those of the backup.',
  });
}

/** Whether an error comes from {@link unrepairableError}. */
export function isUnrepairable({ code, details }: HyperSyncError): boolean {
  return code === codes.storageCorrupt && 'files' in details;
}
