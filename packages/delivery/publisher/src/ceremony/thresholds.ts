import type { Key, Metadata, Root, Targets } from '@tufjs/models';
import type { Ceremony } from './ceremony-file.ts';
import type { OfflineRole } from './deferral.ts';

/** The signatures that one version of the root demands of a proposed document. Keys are given by TUF key ID. */
export interface Threshold {
  readonly role: OfflineRole;
  readonly rootVersion: number;
  readonly threshold: number;
  readonly signed: readonly string[];
  readonly unsigned: readonly string[];
}

/** Lists the thresholds that the proposed documents must meet, and counts only the signatures that verify. */
export function thresholdsOf({ current, proposed }: Ceremony): readonly Threshold[] {
  const { root, targets } = proposed;
  const thresholds: Threshold[] = [];
  if (root !== undefined) thresholds.push(count('root', current.root.signed, root), count('root', root.signed, root));
  if (targets === undefined) return thresholds;
  thresholds.push(count('targets', (root ?? current.root).signed, targets));
  if (root === undefined) return thresholds;
  // A retiring key signs too, for clients that still have the old root. The document has no signature entry for a
  // revoked key, and the old threshold is then left out.
  const old = count('targets', current.root.signed, targets);
  return old.unsigned.every((id) => id in targets.signatures) ? [...thresholds, old] : thresholds;
}

/** Whether enough keys have signed. */
export function isMet({ signed, threshold }: Threshold): boolean {
  return signed.length >= threshold;
}

/** Describes the progress towards a threshold, and names the keys that have yet to sign. */
export function formatThreshold({ role, rootVersion, threshold, signed, unsigned }: Threshold): string {
  const waiting = signed.length < threshold ? `; not signed: ${unsigned.map((id) => id.slice(0, 16)).join(', ')}` : '';
  return `${role} keys of root ${rootVersion}: ${signed.length} of ${threshold} signatures${waiting}`;
}

function count(role: OfflineRole, root: Root, document: Metadata<Root | Targets>): Threshold {
  const { keyIDs = [], threshold = 1 } = root.roles[role] ?? {};
  const signed = keyIDs.filter((id) => hasSigned(root.keys[id], document));
  return { role, rootVersion: root.version, threshold, signed, unsigned: keyIDs.filter((id) => !signed.includes(id)) };
}

function hasSigned(key: Key | undefined, document: Metadata<Root | Targets>): boolean {
  try {
    key?.verifySignature(document);
    return key !== undefined;
  } catch {
    // The library reports a missing or invalid signature by throwing. A signature that cannot be verified does not
    // count.
    return false;
  }
}
