/** @file Compares a workspace's key list with the keys that signed metadata lists. */
import { parseLicenseKeys } from '@hypersync/entitlement';
import { parseSignerPolicy, type SignedEvidence } from '@hypersync/manifest';
import type { Key, Root, Targets } from '@tufjs/models';
import { policyIn } from '../additional-evidence/sign-policy.ts';
import { algorithmOf, isTufRole, type KeyRecord, type KeyRole, type KeyState } from '../keyring.ts';

/** A public key as signed metadata lists it. */
export interface PublishedKey {
  readonly spki: string;
  /** The key's ID in the workspace. It is absent for TUF keys, because TUF metadata has other IDs. */
  readonly id?: string;
  readonly revoked?: boolean;
}

/** The keys of each role, oldest first. A role is absent if the metadata does not say. */
export type PublishedKeys = ReadonlyMap<KeyRole, readonly PublishedKey[]>;

/** The signed documents that list keys. Only the root is required. */
export interface KeyListings {
  readonly root: Root;
  readonly targets?: Targets | undefined;
  readonly policy?: Uint8Array | undefined;
  readonly licenseKeys?: Uint8Array | undefined;
  readonly evidence?: SignedEvidence | undefined;
}

const ED25519_PREFIX = Buffer.from('302a300506032b6570032100', 'hex');
const ed25519Spki = (point: Uint8Array): string => Buffer.concat([ED25519_PREFIX, point]).toString('base64');

/** Collects the keys of each role from the signed documents. */
export function publishedKeys({ root, targets, policy, licenseKeys, evidence }: KeyListings): PublishedKeys {
  const keys = new Map<KeyRole, readonly PublishedKey[]>();
  const addRoles = (roles: Record<string, { keyIDs: string[] }>, byId: Record<string, Key>): void => {
    for (const [role, { keyIDs }] of Object.entries(roles)) {
      const points = keyIDs.map((id) => Buffer.from(byId[id]?.keyVal['public'] ?? '', 'hex'));
      keys.set(
        role as KeyRole,
        points.map((point) => ({ spki: ed25519Spki(point) })),
      );
    }
  };
  addRoles(root.roles, root.keys);
  addRoles(targets?.delegations?.roles ?? {}, targets?.delegations?.keys ?? {});
  if (policy !== undefined) keys.set('plugins', parseSignerPolicy(policy, 'policy.json').keys);
  if (licenseKeys !== undefined) {
    const listed = parseLicenseKeys(licenseKeys, 'license-keys.json').keys;
    keys.set(
      'licenses',
      listed.map(({ kid, x }) => ({ id: kid, spki: ed25519Spki(Buffer.from(x, 'base64url')) })),
    );
  }
  if (evidence !== undefined) {
    keys.set(
      'root-ml-dsa',
      evidence.anchors.map(({ key }) => ({ spki: key })),
    );
    keys.set('plugins-ml-dsa', policyIn(evidence).mlDsaKeys);
  }
  return keys;
}

/** Lists the roles that have an active key which is not published, as when the key list is newer than the metadata. */
export function rolesAhead(records: readonly KeyRecord[], published: PublishedKeys): readonly KeyRole[] {
  const isKnown = ({ spki }: PublishedKey): boolean => records.some((record) => record.spki === spki);
  return [...published].flatMap(([role, keys]) => {
    const active = records.filter((record) => record.role === role && record.state === 'active');
    const isAhead = keys.every(isKnown) && active.some((record) => !keys.some(({ spki }) => spki === record.spki));
    return isAhead ? [role] : [];
  });
}

/**
 * Brings a key list up to date: adds the public halves of unknown keys, and retires or revokes the keys that they have
 * replaced. No key ever returns to use. Unchanged records keep their identity.
 */
export function withPublishedKeys(records: readonly KeyRecord[], published: PublishedKeys, now: number): KeyRecord[] {
  const time = new Date(now).toISOString();
  const ahead = rolesAhead(records, published);
  let next = [...records];
  for (const [role, keys] of published) {
    if (ahead.includes(role)) continue;
    const unknown = keys.filter(({ spki }) => !records.some((record) => record.spki === spki));
    const stateOf = (key: PublishedKey | undefined): KeyState => {
      if (key === undefined || key.revoked === true) return 'revoked';
      return isTufRole(role) || key === keys.at(-1) ? 'active' : 'accepted';
    };
    next = next.map((record) => {
      if (record.role !== role || record.state === 'revoked') return record;
      const state = stateOf(keys.find(({ spki }) => spki === record.spki));
      return state === 'active' || state === record.state
        ? record
        : { ...record, state, retired: record.retired ?? time };
    });
    for (const key of unknown) {
      const state = stateOf(key);
      const record = { role, algorithm: algorithmOf(role), spki: key.spki, created: time, state };
      next.push({ ...record, id: key.id ?? unusedId(role, next), retired: state === 'active' ? null : time });
    }
  }
  return next;
}

/** Returns the first ID of the form `<role>-<number>` that no record has. */
export function unusedId(role: KeyRole, records: readonly KeyRecord[]): string {
  const used = new Set(records.map(({ id }) => id));
  let number = 1;
  while (used.has(`${role}-${number}`)) number++;
  return `${role}-${number}`;
}
