/**
 * @file Decides which of the issuer's key records to send to the cluster. Recording keys starts a new epoch, so minor
 * changes wait.
 */
import { EXPIRY_GRACE_MS, isClientKey, type KeyRecord } from '@hypersync/base/key-records';
import type { FullView } from './cluster-access.ts';

/** The most valid clients that one request adds. It is more than the cluster's record can hold. */
const MAX_NEW_CLIENTS = 1000;

/**
 * Returns the records that the cluster lacks and would keep.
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
  const wouldKeep = keptBy(
    view,
    relevant.filter(({ sha256 }) => !recorded.has(sha256)),
  );
  const changed = relevant.filter((key) => {
    const known = recorded.get(key.sha256);
    return known === undefined ? wouldKeep(key) : needsRecording(key, known);
  });
  // A member's certificate renewal starts no epoch by itself. It is recorded along with other changes, because the
  // record must name the member's CA before the former CA is retired.
  const isRenewed = (key: KeyRecord): boolean =>
    key.role === 'member' && !changed.includes(key) && key.issued > (recorded.get(key.sha256) ?? key).issued;
  return changed.length === 0 ? [] : [...changed, ...relevant.filter(isRenewed)];
}

const isValidClient = (key: KeyRecord): boolean => isClientKey(key) && !key.isRevoked;

/**
 * Returns a test of whether the cluster would keep one of the records that it lacks. Sending the others would make
 * every request grow with the number of clients. A revocation of a key that would otherwise work always passes.
 */
function keptBy({ keys, isFull }: FullView, lacking: readonly KeyRecord[]): (key: KeyRecord) => boolean {
  const earliest = isFull ? Math.min(...keys.filter(isValidClient).map(({ expires }) => expires)) : 0;
  const candidates = lacking.filter((key) => isValidClient(key) && key.expires > earliest);
  const clients = new Set(candidates.sort((a, b) => b.expires - a.expires).slice(0, MAX_NEW_CLIENTS));
  const retired = keys.filter(({ role }) => role === 'authority').map(({ authority }) => authority);
  const isSpent = ({ role, isRevoked, authority }: KeyRecord): boolean =>
    role === 'member' && isRevoked === true && retired.includes(authority);
  return (key) => (isValidClient(key) ? clients.has(key) : !(isFull && isSpent(key)));
}

/**
 * Whether a record is worth a new epoch. An early certificate renewal is not, so that a client cannot start one epoch
 * after another.
 */
function needsRecording(key: KeyRecord, recorded: KeyRecord): boolean {
  if (key.isRevoked !== recorded.isRevoked) return true;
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
