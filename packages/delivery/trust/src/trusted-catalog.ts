import { codes, HyperSyncError, LIMITS, sha512Hex, type Clock } from '@hypersync/base';
import {
  EVIDENCE_TARGET,
  parseRevocationList,
  parseSignerPolicy,
  parseTierManifest,
  tierName,
  TIERS,
  type RevocationList,
  type SignerPolicy,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import type { Metadata, Root, Targets } from '@tufjs/models';
import type { AdditionalRules } from './additional-bundles.ts';
import type { TrustAnchor } from './anchor.ts';
import { loadTargets, runWorkflow, type Accepted, type TrustedState } from './client-workflow.ts';
import { refreshedRules, storedRules, type TopTargets, type WeakerEvidence } from './evidence/tier-rules.ts';
import { readHighWaterMarks, writeHighWaterMarks, type HighWaterMarks } from './high-water-marks.ts';
import type { MetadataSource, MetadataStore } from './metadata-store.ts';
import { checkPermittedManifest, permittedFetcher, verifyPermit, type OfflinePermit } from './offline-permit.ts';
import { withTrustError } from './trust-error.ts';
import { replayRoots, rootsBefore } from './root-chain.ts';
import { storedFetcher, remoteFetcher, type MetadataFetcher } from './metadata-fetcher.ts';
import { checkSignatures, listingOf, malformed, parseRole, type RoleKind } from './tuf-documents.ts';

declare const verifiedManifest: unique symbol;

/** A tier manifest that has been verified from the trust anchor. */
export interface VerifiedTierManifest {
  readonly [verifiedManifest]: true;
  readonly manifest: TierManifest;
  readonly bytes: Uint8Array;
  readonly sha512: string;
  /** The delegated TUF role that signed the manifest. `roleVersion` and `rootVersion` are the versions in effect. */
  readonly role: string;
  readonly roleVersion: number;
  readonly rootVersion: number;
}

/** A consistent, verified snapshot of the vendor's signed catalog. */
export interface TrustedCatalog {
  readonly rootVersion: number;
  readonly policy: SignerPolicy;
  readonly revocations: RevocationList;
  /** The verified bytes of `license-keys.json`, for `@hypersync/entitlement` to parse. */
  readonly licenseKeys: Uint8Array;
  /** The latest signed time in accepted metadata, in ms, or 0. The system clock should not be earlier than this. */
  readonly latestSignedTime: number;
  /** The published tiers, lowest first. */
  readonly tiers: readonly TierId[];
  /**
   * Fetches and verifies a tier's manifest. `options.floor` is the license's minimum release number; it applies in
   * addition to the anchor's minimum and the highest release that this host has accepted.
   * @throws HS-1209 if the tier is not published, HS-1219 if the release is too old, or another HS-12xx code.
   */
  tierManifest(tier: TierId, options?: { readonly floor?: number }): Promise<VerifiedTierManifest>;
  /**
   * Fetches and verifies `evidence.json`, and returns what a tier demands beyond its manifest. Returns undefined if the
   * vendor has never published the file, or if a stored catalog does not include it.
   * @throws HS-1221 if the policy is not trusted, HS-1222 if it drops a demand, or another HS-12xx code.
   */
  additionalRules?(tier: TierId, options?: { readonly weaker?: WeakerEvidence }): Promise<AdditionalRules | undefined>;
  /**
   * Fetches and verifies a further file of the `targets` role. Returns null if the role does not list it. The file is
   * neither stored nor part of `files()`.
   */
  target?(name: string, maxBytes: number): Promise<Uint8Array | null>;
  /**
   * Returns all metadata and target files loaded so far, by local name. A generation stores them for later
   * verification.
   */
  files(): ReadonlyMap<string, Uint8Array>;
  /** Returns when each role that is loaded so far expires. An offline permit's expiry replaces all of them. */
  expiries(): readonly RoleExpiry[];
}

/** The time at which a role's signed metadata expires. */
export interface RoleExpiry {
  readonly role: string;
  readonly expires: string;
}

/** Refreshes and verifies the catalog from the trust anchor, rejects rollbacks, and stores the result. */
export async function openTrustedCatalog(options: {
  anchor: TrustAnchor;
  source: MetadataSource;
  store: MetadataStore;
  clock: Clock;
  /** The unverified permit of the offline bundle that `source` reads. It must never come from a registry. */
  offlinePermit?: Uint8Array | null;
}): Promise<TrustedCatalog> {
  const { anchor, store, offlinePermit = null } = options;
  const now = options.clock.now();
  const remote = remoteFetcher(options.source, store);
  const chain = await replayRoots(anchor, remote.nextRoot);
  const storedMarks = await readHighWaterMarks(store);
  if (chain.root.signed.version < storedMarks.rootVersion) {
    throw new HyperSyncError(
      codes.rootRollback,
      `The newest available root is version ${chain.root.signed.version}, but this host has already accepted version ${storedMarks.rootVersion}.`,
    );
  }
  const before = await resetAfterKeyRotation(chain.root, storedMarks, store);
  // Setting the clock back must not make expired metadata valid again (attacks T17, L04).
  const present = Math.max(now, before.signedTime);
  const loadAccepted = (): Promise<Accepted> => acceptedBefore(chain.root, store);
  const permit = offlinePermit === null ? null : verifyPermit(chain.root, offlinePermit, present);
  const fetcher = permit === null ? remote : permittedFetcher(remote, permit, loadAccepted);
  const reference = permit === null ? present : Date.parse(permit.issued);
  const state = await runWorkflow(chain, fetcher, loadAccepted, reference);
  const signedTime = Math.max(before.signedTime, signedTimeOf(state));
  let marks: HighWaterMarks = {
    ...before,
    rootVersion: chain.root.signed.version,
    onlineKeys: onlineKeysOf(chain.root),
    signedTime,
  };
  await writeHighWaterMarks(store, marks);
  return catalogOf({
    anchor,
    state,
    fetcher,
    reference,
    permit,
    signedTime,
    marks: () => marks,
    additionalRules: (targets, tier, weaker) => refreshedRules({ anchor, targets, store }, tier, weaker),
    recordRelease: async (tier, release, keys) => {
      marks = { ...marks, releases: { ...marks.releases, [tier]: { release, keys } } };
      await writeHighWaterMarks(store, marks);
    },
  });
}

/** Verifies a catalog from stored files, such as a generation's. It checks every signature but not expiry. */
export async function openStoredCatalog(options: {
  anchor: TrustAnchor;
  files: ReadonlyMap<string, Uint8Array>;
  /** The host's trust metadata, which records the ML-DSA anchor keys that it has accepted. */
  store?: Pick<MetadataStore, 'read'>;
}): Promise<TrustedCatalog> {
  const { anchor, files, store } = options;
  const fetcher = storedFetcher(files);
  const chain = await replayRoots(anchor, fetcher.nextRoot);
  const state = await runWorkflow(chain, fetcher, async () => ({ timestamp: null, snapshot: null }), null);
  const signedTime = signedTimeOf(state);
  return catalogOf({
    anchor,
    state,
    fetcher,
    reference: null,
    permit: null,
    signedTime,
    marks: () => null,
    // Older installers do not store the file, even if the catalog lists it.
    additionalRules: async (targets, tier) =>
      files.has(EVIDENCE_TARGET) ? storedRules({ anchor, targets, store }, tier) : undefined,
    recordRelease: async () => {},
  });
}

interface CatalogDeps {
  readonly anchor: TrustAnchor;
  readonly state: TrustedState;
  readonly fetcher: MetadataFetcher;
  readonly reference: number | null;
  readonly permit: OfflinePermit | null;
  readonly signedTime: number;
  readonly marks: () => HighWaterMarks | null;
  readonly additionalRules: (
    targets: TopTargets,
    tier: TierId,
    weaker: WeakerEvidence,
  ) => Promise<AdditionalRules | undefined>;
  readonly recordRelease: (tier: TierId, release: number, keys: readonly string[]) => Promise<void>;
}

async function catalogOf(deps: CatalogDeps): Promise<TrustedCatalog> {
  const { state, fetcher, signedTime } = deps;
  const { targets, files } = state;
  for (const [name, bytes] of await rootsBefore(state.chain, (version) => fetcher.earlierRoot(version))) {
    await fetcher.keep(name, bytes);
    files.set(name, bytes);
  }
  const top: TopTargets = {
    has: (name) => Object.hasOwn(targets.signed.targets, name),
    load: (name, maxBytes) => loadTarget(targets, name, name, maxBytes, fetcher, files),
  };
  const [policy, licenseKeys, revocations] = await Promise.all([
    top.load('policy.json', LIMITS.policyBytes),
    top.load('license-keys.json', LIMITS.policyBytes),
    top.load('revocations.json', LIMITS.manifestBytes),
  ]);
  const roles = targets.signed.delegations?.roles ?? {};
  return {
    rootVersion: state.chain.root.signed.version,
    policy: withTrustError(codes.malformedMetadata, 'policy.json', () => parseSignerPolicy(policy, 'policy.json')),
    revocations: withTrustError(codes.malformedMetadata, 'revocations.json', () =>
      parseRevocationList(revocations, 'revocations.json'),
    ),
    licenseKeys,
    latestSignedTime: signedTime,
    tiers: TIERS.filter((tier) => Object.hasOwn(roles, `tier-${tier}`)),
    tierManifest: (tier, options) => loadTierManifest(deps, tier, options?.floor ?? 0),
    additionalRules: (tier, options) => deps.additionalRules(top, tier, options?.weaker ?? 'refuse'),
    target: async (name, maxBytes) =>
      top.has(name) ? loadTarget(targets, name, name, maxBytes, { ...fetcher, keep: async () => {} }, new Map()) : null,
    files: () => new Map(files),
    expiries: () => expiriesOf(deps),
  };
}

function expiriesOf({ state, permit }: CatalogDeps): readonly RoleExpiry[] {
  if (permit !== null) return [{ role: 'offline-permit', expires: permit.expires }];
  const { chain, targets, snapshot, timestamp, files } = state;
  const tiers = [...files]
    .filter(([name]) => name.startsWith('tier-'))
    .map(([name, bytes]) => [name.replace(/\.json$/, ''), parseRole('targets', bytes, name)] as const);
  const roles = [...Object.entries({ root: chain.root, targets, snapshot, timestamp }), ...tiers];
  return roles.map(([role, { signed }]) => ({ role, expires: signed.expires }));
}

async function loadTierManifest(deps: CatalogDeps, tier: TierId, floor: number): Promise<VerifiedTierManifest> {
  const { state, fetcher, reference } = deps;
  const role = `tier-${tier}`;
  const roles = state.targets.signed.delegations?.roles ?? {};
  const delegation = Object.hasOwn(roles, role) ? roles[role] : undefined;
  if (delegation === undefined) {
    const published = TIERS.filter((known) => Object.hasOwn(roles, `tier-${known}`)).map(tierName);
    throw new HyperSyncError(codes.tierNotPublished, `The vendor does not publish the tier ${tierName(tier)}.`, {
      hint: `Published tiers: ${published.join(', ') || 'none'}.`,
      details: { tier, published },
    });
  }
  const document = await loadTargets(state.targets, state.snapshot, role, fetcher, reference, state.files);
  const path = `${tier}/manifest.json`;
  const foreignTargets = Object.keys(document.signed.targets).filter((listed) => listed !== path);
  if (foreignTargets.length > 0)
    throw malformed(`${role}.json`, `lists ${foreignTargets[0]}, but may list only ${path}`);
  if (document.signed.delegations !== undefined) throw malformed(`${role}.json`, 'must not delegate to other roles');
  const bytes = await loadTarget(document, path, `${tier}.manifest.json`, LIMITS.manifestBytes, fetcher, state.files);
  const manifest = withTrustError(codes.malformedMetadata, path, () => parseTierManifest(bytes, path));
  if (manifest.tier !== tier) throw malformed(path, `is the manifest of ${manifest.tier}`);
  const sha512 = sha512Hex(bytes);
  if (deps.permit !== null) checkPermittedManifest(deps.permit, tier, sha512);
  const storedMarks = deps.marks()?.releases[tier];
  const known = storedMarks !== undefined && sameKeys(storedMarks.keys, delegation.keyIDs) ? storedMarks.release : 0;
  checkFloor(manifest, Math.max(deps.anchor.floor, floor, known));
  if (manifest.release > known) await deps.recordRelease(tier, manifest.release, delegation.keyIDs);
  return brandManifest({
    manifest,
    bytes,
    sha512,
    role,
    roleVersion: document.signed.version,
    rootVersion: state.chain.root.signed.version,
  });
}

/** Rejects an old but validly signed release, even on a host that has no record of a newer one (attack T33). */
function checkFloor(manifest: TierManifest, floor: number): void {
  if (manifest.release >= floor) return;
  throw new HyperSyncError(
    codes.releaseTooOld,
    `The manifest of ${tierName(manifest.tier)} is release ${manifest.release}, but release ${floor} or newer is required.`,
    {
      details: { tier: manifest.tier, release: manifest.release, floor },
    },
  );
}

/** Fetches a target by its consistent-snapshot name (TUF 5.7). */
async function loadTarget(
  role: Metadata<Targets>,
  path: string,
  localName: string,
  maxBytes: number,
  fetcher: MetadataFetcher,
  files: Map<string, Uint8Array>,
): Promise<Uint8Array> {
  const target = Object.hasOwn(role.signed.targets, path) ? role.signed.targets[path] : undefined;
  if (target === undefined)
    throw new HyperSyncError(codes.metadataMismatch, `No signed role lists the target ${path}.`);
  const listing = listingOf(target, path);
  const cut = path.lastIndexOf('/') + 1;
  const consistent = `targets/${path.slice(0, cut)}${listing.sha512}.${path.slice(cut)}`;
  const bytes = await fetcher.listed({ localName, path: consistent, listing, maxBytes });
  await fetcher.keep(localName, bytes);
  files.set(localName, bytes);
  return bytes;
}

/**
 * Discards the stored timestamp and snapshot after an online key rotation, to recover from a fast-forward attack (TUF
 * 5.3.11, attack T16).
 */
async function resetAfterKeyRotation(
  root: Metadata<Root>,
  marks: HighWaterMarks,
  store: MetadataStore,
): Promise<HighWaterMarks> {
  if (marks.onlineKeys.length === 0 || sameKeys(marks.onlineKeys, onlineKeysOf(root))) return marks;
  await store.remove('timestamp.json');
  await store.remove('snapshot.json');
  return { ...marks, signedTime: 0 };
}

/**
 * Loads the stored timestamp and snapshot if they verify against the current root, even if they have expired (attack
 * T18).
 */
async function acceptedBefore(root: Metadata<Root>, store: MetadataStore): Promise<Accepted> {
  const [timestamp, snapshot] = [await storedRole(root, 'timestamp', store), await storedRole(root, 'snapshot', store)];
  return { timestamp, snapshot: snapshot?.document ?? null };
}

async function storedRole<K extends Exclude<RoleKind, 'root'>>(root: Metadata<Root>, kind: K, store: MetadataStore) {
  const bytes = await store.read(`${kind}.json`);
  if (bytes === null) return null;
  try {
    const document = parseRole(kind, bytes, `the stored ${kind}.json`);
    checkSignatures(root, kind, document, `the stored ${kind}.json`);
    return { document, bytes };
  } catch {
    return null;
  }
}

function onlineKeysOf(root: Metadata<Root>): readonly string[] {
  const { timestamp, snapshot } = root.signed.roles;
  return [...new Set([...(timestamp?.keyIDs ?? []), ...(snapshot?.keyIDs ?? [])])].sort();
}

function sameKeys(a: readonly string[], b: readonly string[]): boolean {
  return [...a].sort().join() === [...b].sort().join();
}

/**
 * Returns the timestamp's `issued` time, capped at its expiry so that a compromised key cannot push it further ahead.
 */
function signedTimeOf(state: TrustedState): number {
  const { unrecognizedFields, expires } = state.timestamp.signed;
  const issued = unrecognizedFields['issued'];
  const time = typeof issued === 'string' ? Date.parse(issued) : Number.NaN;
  return Number.isSafeInteger(time) && time > 0 ? Math.min(time, Date.parse(expires)) : 0;
}

function brandManifest(value: Omit<VerifiedTierManifest, typeof verifiedManifest>): VerifiedTierManifest {
  return Object.freeze(value) as VerifiedTierManifest;
}
