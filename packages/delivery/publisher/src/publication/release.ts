import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  canonicalJsonBytes,
  fromUtf8,
  LIMITS,
  sha512Hex,
  toUtf8,
  type JsonObject,
  type JsonValue,
} from '@hypersync/base';
import {
  EVIDENCE_TARGET,
  FULL_LICENSE_KEYS_TARGET,
  RELEASE_LINES_FIELD,
  SIGSTORE_ROOT_TARGET,
  SINGLE_RELEASE_LINE,
  type FileDigest,
  type SignerPolicy,
  type TierId,
} from '@hypersync/manifest';
import type { MetaFile } from '@tufjs/models';
import type { CatalogState } from '../tree/catalog-state.ts';
import { readBounded } from '../durable-files.ts';
import type { KeyRecord, KeyRole, Keyring } from '../keyring.ts';
import type { Signer } from '../signer.ts';
import { manifestBytes, tiersOf } from '../releases/draft.ts';
import { stableRelease } from '../releases/history.ts';
import { indexFiles } from '../releases/index-files.ts';
import { releaseLinesOf } from '../releases/release-lines/ancestry.ts';
import {
  delegationsTo,
  indexDigestsIn,
  isFutureDated,
  listedManifests,
  metaOf,
  needsRenewal,
  signDocument,
  snapshotDocument,
  successorDigestIn,
  targetsDocument,
  timestampDocument,
  type IndexDigests,
  type TufHeads,
} from '../tree/tuf-author.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { VendorFacts, Workspace } from '../workspace.ts';

/** The length of a raw Ed25519 public key, with which its SubjectPublicKeyInfo ends. */
const ED25519_KEY_BYTES = 32;

/** The state from which {@link signMetadata} derives the metadata, and the keys that sign it. */
export interface ReleaseRequest {
  readonly workspace: Workspace;
  readonly keyring: Keyring;
  readonly heads: TufHeads;
  readonly state: CatalogState;
  /** The files that the state needs and the tree does not have yet. */
  readonly artifacts: readonly TreeFile[];
  readonly now: number;
  /** Roles to re-sign even if unchanged, with any outgoing keys that must sign in addition to the active ones. */
  readonly resign: ReadonlyMap<KeyRole, readonly Signer[]>;
  /** If true, only renews expiry dates. Published content is kept even if the catalog or this program has changed. */
  readonly isMetadataRenewal: boolean;
  /** The successors of licenses. By default, the published ones stay. */
  readonly successors?: { readonly digest: FileDigest | undefined; readonly files: readonly TreeFile[] } | undefined;
}

/**
 * Derives signed TUF metadata and the release indexes from the state. A role gets a new version only if it changed, is
 * expiring or is in `resign`.
 * @returns The new files, with the timestamp last. It is empty if nothing changed.
 */
export async function signMetadata(request: ReleaseRequest): Promise<readonly TreeFile[]> {
  const { workspace, heads, state, artifacts, isMetadataRenewal } = request;
  const manifests = (isMetadataRenewal ? null : stableRelease(state))?.manifests ?? listedManifests(heads);
  const tiers = tiersOf({ manifests });
  const files: TreeFile[] = [...(request.successors?.files ?? [])];
  const meta: Record<string, MetaFile> = { ...heads.snapshot?.meta };
  for (const tier of tiers) {
    const bytes = manifestBytes({ tree: workspace.paths.tree, artifacts }, tier, manifests[tier]?.sha512 ?? '');
    await addTier(request, tier, bytes, files, meta);
  }
  const indexes = isMetadataRenewal ? indexDigestsIn(heads.snapshot) : await addIndexes(request, tiers, files);
  await addTargets(request, state, tiers, files, meta);
  await addOnline(request, files, meta, indexes);
  return files;
}

async function addIndexes(request: ReleaseRequest, tiers: readonly TierId[], files: TreeFile[]): Promise<IndexDigests> {
  const { workspace, heads, state, keyring, resign } = request;
  const digests: Partial<Record<TierId, FileDigest>> = {};
  for (const tier of tiers) {
    const role = `tier-${tier}` as KeyRole;
    const made = await indexFiles({
      tree: workspace.paths.tree,
      state,
      tier,
      version: (heads.snapshot?.version ?? 0) + 1,
      published: resign.has(role) ? undefined : indexDigestsIn(heads.snapshot)[tier],
      signers: () => [...keyring.signersOf(role), ...(resign.get(role) ?? [])],
    });
    digests[tier] = made.digest;
    files.push(...made.files);
  }
  return digests;
}

async function addTier(
  request: ReleaseRequest,
  slug: string,
  bytes: Uint8Array,
  files: TreeFile[],
  meta: Record<string, MetaFile>,
): Promise<void> {
  const { heads, keyring, now, resign } = request;
  const role = `tier-${slug}` as KeyRole;
  const old = heads.tiers.get(slug);
  const listed = old?.targets[`${slug}/manifest.json`]?.hashes['sha512'];
  const published = old?.unrecognizedFields[RELEASE_LINES_FIELD] ?? SINGLE_RELEASE_LINE;
  const releaseLines = request.isMetadataRenewal ? published : releaseLinesOf(request.state);
  const same =
    old !== undefined && listed === sha512Hex(bytes) && isDeepStrictEqual(releaseLines, published) && !resign.has(role);
  if (same && !isRenewed(role, old, request)) return;
  const version = (old?.version ?? 0) + 1;
  const document = targetsDocument(version, new Map([[`${slug}/manifest.json`, bytes]]), 'tier', now);
  if (!isDeepStrictEqual(releaseLines, SINGLE_RELEASE_LINE))
    Object.assign(document.unrecognizedFields, { [RELEASE_LINES_FIELD]: releaseLines });
  const signed = await signDocument(document, [...keyring.signersOf(role), ...(resign.get(role) ?? [])]);
  files.push({ path: `tuf/metadata/${version}.${role}.json`, bytes: signed });
  meta[`${role}.json`] = metaOf(version, signed);
}

async function addTargets(
  request: ReleaseRequest,
  state: CatalogState,
  slugs: readonly string[],
  files: TreeFile[],
  meta: Record<string, MetaFile>,
): Promise<void> {
  const { heads, keyring, now, resign, isMetadataRenewal } = request;
  const top = new Map(
    [...topTargets(request, state)].map(([name, bytes]) => [name, asPublished(request, name, bytes)]),
  );
  const delegations = delegationsTo(slugs, keyring.records);
  const old = heads.targets;
  const same =
    old !== null &&
    !resign.has('targets') &&
    (isMetadataRenewal ||
      ([...top].every(([path, bytes]) => old.targets[path]?.hashes['sha512'] === sha512Hex(bytes)) &&
        Object.keys(old.targets).every((path) => top.has(path)) &&
        JSON.stringify(old.delegations?.toJSON()) === JSON.stringify(delegations.toJSON())));
  if (same && !isRenewed('targets', old, request)) return;
  const version = (old?.version ?? 0) + 1;
  const document = targetsDocument(version, top, 'targets', now, delegations);
  const signed = await signDocument(document, [...keyring.signersOf('targets'), ...(resign.get('targets') ?? [])]);
  for (const [path, bytes] of top) files.push({ path: `tuf/targets/${sha512Hex(bytes)}.${path}`, bytes });
  files.push({ path: `tuf/metadata/${version}.targets.json`, bytes: signed });
  meta['targets.json'] = metaOf(version, signed);
}

/**
 * Returns the published bytes of a target if they have the same content. Storing the state sorts its keys, and a mere
 * change of order must not call for the offline keys.
 */
function asPublished({ workspace, heads }: ReleaseRequest, name: string, bytes: Uint8Array): Uint8Array {
  const listed = heads.targets?.targets[name]?.hashes['sha512'];
  if (listed === undefined || listed === sha512Hex(bytes)) return bytes;
  const published = readBounded(
    join(workspace.paths.tree, 'tuf', 'targets', `${listed}.${name}`),
    LIMITS.tufTargetsBytes,
  );
  if (published === null || sha512Hex(published) !== listed) return bytes;
  return isDeepStrictEqual(JSON.parse(fromUtf8(published)), JSON.parse(fromUtf8(bytes))) ? published : bytes;
}

async function addOnline(
  request: ReleaseRequest,
  files: TreeFile[],
  meta: Record<string, MetaFile>,
  indexes: IndexDigests,
): Promise<void> {
  const { workspace, heads, keyring, now, resign } = request;
  const oldSnapshot = heads.snapshot;
  let snapshotMeta = heads.timestamp?.snapshotMeta;
  const renewSnapshot = oldSnapshot === null || needsRenewal(oldSnapshot, 'snapshot', now) || resign.has('snapshot');
  const published = successorDigestIn(oldSnapshot);
  const successors = request.successors === undefined ? published : request.successors.digest;
  if (files.length > 0 || renewSnapshot || successors?.sha512 !== published?.sha512) {
    const version = (oldSnapshot?.version ?? 0) + 1;
    const signers = [...keyring.signersOf('snapshot'), ...(resign.get('snapshot') ?? [])];
    const bytes = await signDocument(snapshotDocument(version, meta, now, indexes, successors), signers);
    files.push({ path: `tuf/metadata/${version}.snapshot.json`, bytes });
    snapshotMeta = metaOf(version, bytes);
  }
  const old = heads.timestamp;
  const isFromFastClock = old !== null && !resign.has('timestamp') && isFutureDated(old, now);
  if (isFromFastClock) {
    const detail =
      'the last timestamp is dated in the future; to recover hosts that accepted it, run hyper-publish keys rotate --role timestamp';
    workspace.onProgress({ step: 'note', detail });
  }
  const renew = old === null || isFromFastClock || needsRenewal(old, 'timestamp', now) || resign.has('timestamp');
  if ((files.length === 0 && !renew) || snapshotMeta === undefined) return;
  const signers = [...keyring.signersOf('timestamp'), ...(resign.get('timestamp') ?? [])];
  const bytes = await signDocument(timestampDocument((old?.version ?? 0) + 1, snapshotMeta, now), signers);
  files.push({ path: 'tuf/metadata/timestamp.json', bytes });
}

/**
 * Decides whether to re-sign unchanged metadata that is due for renewal. If its keys are offline and it has not expired
 * yet, it prints a reminder instead of blocking the publication.
 */
export function isRenewed(
  role: KeyRole,
  document: { readonly expires: string },
  { workspace, keyring, now }: Pick<ReleaseRequest, 'workspace' | 'keyring' | 'now'>,
): boolean {
  if (!needsRenewal(document, role, now)) return false;
  const missing = keyring.missingOf(role);
  if (missing.length === 0 || Date.parse(document.expires) <= now) return true;
  const detail = `${role} expires on ${document.expires.slice(0, 10)}: mount ${missing.join(' and ')}, then publish again, or finish a ceremony that renews it`;
  workspace.onProgress({ step: 'note', detail });
  return false;
}

function topTargets(request: ReleaseRequest, state: CatalogState): ReadonlyMap<string, Uint8Array> {
  const { workspace, keyring } = request;
  const revocations = { schemaVersion: 1, kind: 'revocations', yanked: state.yanked };
  const { evidence } = state;
  const emptyRoot = {
    mediaType: 'application/vnd.dev.sigstore.trustedroot+json;version=0.1',
    tlogs: [],
    certificateAuthorities: [],
    ctlogs: [],
    timestampAuthorities: [],
  };
  return new Map([
    ...licenseKeyTargets(request, state.revokedSerials),
    ['policy.json', json(signerPolicy(workspace, keyring.records, Object.keys(state.packages)))],
    ['revocations.json', json(revocations)],
    [SIGSTORE_ROOT_TARGET, toUtf8(evidence?.trustedRoot ?? JSON.stringify(emptyRoot))],
    ...Object.entries(state.targets ?? {}).map(([name, text]) => [name, toUtf8(text)] as const),
    // The state is stored as canonical JSON, so only that form has the same bytes before and after it is read back.
    ...(evidence === undefined
      ? []
      : [[EVIDENCE_TARGET, canonicalJsonBytes(evidence.signed as unknown as JsonValue)] as const]),
  ]);
}

/**
 * Builds `license-keys.json`. Releases up to 0.5.0 limit its size, so if the revocations do not all fit, it keeps the
 * first ones, and a second file has all.
 */
function licenseKeyTargets({ workspace, keyring }: ReleaseRequest, revoked: readonly string[]): [string, Uint8Array][] {
  const encode = (serials: readonly string[]): Uint8Array => json(licenseKeys(workspace, keyring.records, serials));
  const full = encode(revoked);
  if (full.length <= LIMITS.policyBytes) return [['license-keys.json', full]];
  let room = LIMITS.policyBytes - encode([]).length;
  // Each entry also takes two quotes and a comma.
  const fitting = revoked.filter((serial) => (room -= serial.length + 3) >= 0);
  return [
    ['license-keys.json', encode(fitting)],
    [FULL_LICENSE_KEYS_TARGET, full],
  ];
}

/** Builds the signer policy, with one rule per published package. Retired keys stay allowed unless they are revoked. */
export function signerPolicy(
  vendor: VendorFacts,
  records: readonly KeyRecord[],
  packages: readonly string[],
): SignerPolicy {
  const signing = records.filter((record) => record.role === 'plugins');
  const usable = signing.filter((record) => record.state !== 'revoked').map((record) => record.id);
  return {
    schemaVersion: 1,
    kind: 'signer-policy',
    keys: signing.map(({ id, spki, state }) => ({
      id,
      algorithm: 'ecdsa-p256-sha256',
      spki,
      revoked: state === 'revoked',
    })),
    rules: packages.toSorted().map((name) => ({
      package: name,
      mode: 'public-key',
      keys: usable,
      builder: vendor.builder,
      source: vendor.source,
    })),
  };
}

/** Builds `license-keys.json` from the license keys that are not revoked. */
export function licenseKeys(
  vendor: VendorFacts,
  records: readonly KeyRecord[],
  revokedSerials: readonly string[],
): JsonObject {
  const keys = records
    .filter((record) => record.role === 'licenses' && record.state !== 'revoked')
    .map(({ id, spki }) => ({
      kid: id,
      kty: 'OKP',
      crv: 'Ed25519',
      x: Buffer.from(spki, 'base64').subarray(-ED25519_KEY_BYTES).toString('base64url'),
    }));
  return { schemaVersion: 1, kind: 'license-keys', vendor: vendor.vendor, keys, revokedSerials };
}

function json(value: unknown): Uint8Array {
  return toUtf8(JSON.stringify(value));
}
