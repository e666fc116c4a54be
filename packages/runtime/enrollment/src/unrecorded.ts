/**
 * @file Decides which of the issuer's key records to send to the cluster. Recording keys starts a new epoch, so minor
 * changes wait.
 */
import { EXPIRY_GRACE_MS, isClientKey, type KeyRecord } from '@hypersync/base/key-records';
import type { FullView } from './cluster-access.ts';

/**
 * Returns the records that the cluster lacks.
 * @param joining The signing keys of the hosts that may still become members.
 */
export function unrecordedKeys(
  own: readonly KeyRecord[],
  view: FullView,
  joining: readonly string[],
  now: number,
): readonly KeyRecord[] {
  const isMember = ({ name, signingKey }: KeyRecord): boolean =>
    view.members.some(({ id, publicKey }) => id === name && publicKey === signingKey);
  // Release 0.4.0 records only a member's name with a key. Which key belongs to the present member shows at its next
  // certificate renewal.
  const isUndecided = ({ name, signingKey }: KeyRecord): boolean =>
    signingKey === undefined
      ? view.members.some(({ id }) => id === name) && !own.some((key) => key.name === name && isMember(key))
      : joining.includes(signingKey);
  const decided = own.filter((key) => key.role !== 'member' || key.isRevoked || !isUndecided(key));
  const relevant = decided.filter((key) => isMember(key) || key.expires + EXPIRY_GRACE_MS > now);

  const recorded = new Map(view.keys.map((key) => [key.sha256, key]));
  const changed = relevant.filter((key) => needsRecording(key, recorded.get(key.sha256)));
  // A member's certificate renewal starts no epoch by itself. It is recorded along with other changes, because the
  // record must name the member's CA before the former CA is retired.
  const isRenewed = (key: KeyRecord): boolean =>
    key.role === 'member' && !changed.includes(key) && key.issued > recorded.get(key.sha256)!.issued;
  return changed.length === 0 ? [] : [...changed, ...relevant.filter(isRenewed)];
}

/**
 * Whether a record is worth a new epoch. An early certificate renewal is not, so that a client cannot start one epoch
 * after another.
 */
function needsRecording(key: KeyRecord, recorded: KeyRecord | undefined): boolean {
  if (recorded === undefined || key.isRevoked !== recorded.isRevoked) return true;
  if (key.role === 'issuer') return key.issued > recorded.issued;
  if (!isClientKey(key) || key.issued <= recorded.issued) return false;
  const wasDue = recorded.issued === 0 || 3 * (key.issued - recorded.issued) >= recorded.expires - recorded.issued;
  return wasDue || key.authority !== recorded.authority;
}

/**
 * Whether the founders' first keys can stay unrecorded for now. They wait until all are known, so that one epoch
 * records them. A single member's key can wait too, because that member cannot be removed.
 */
export function canWait(unrecorded: readonly KeyRecord[], { keys, members }: FullView): boolean {
  const holders = new Set(unrecorded.map(({ signingKey }) => signingKey));
  const present = members.filter(({ publicKey }) => holders.has(publicKey)).length;
  return keys.length === 0 && present === unrecorded.length && (present === 1 || present < members.length);
}
