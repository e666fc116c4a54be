import { codes, HyperSyncError, isHyperSyncError, LIMITS, type Clock } from '@hypersync/base';
import {
  EVIDENCE_TARGET,
  FULL_LICENSE_KEYS_TARGET,
  parseRevocationList,
  parseSignerPolicy,
  TIERS,
  type ReleaseLines,
  type RevocationList,
  type SignerPolicy,
  type TierId,
} from '@hypersync/manifest';
import type { Metadata, Root } from '@tufjs/models';
import type { AdditionalRules } from './additional-bundles.ts';
import { anchorForStored, type TrustAnchor } from './anchor.ts';
import { runWorkflow, type Accepted, type TrustedState } from './client-workflow.ts';
import { refreshedRules, storedRules, type TopTargets, type WeakerEvidence } from './evidence/tier-rules.ts';
import { readHighWaterMarks, sameKeys, writeHighWaterMarks, type HighWaterMarks } from './high-water-marks.ts';
import type { MetadataSource, MetadataStore } from './metadata-store.ts';
import { permittedFetcher, verifyPermit } from './offline-permit.ts';
import {
  loadTarget,
  loadTierManifest,
  loadTierRole,
  type TierDeps,
  type VerifiedTierManifest,
} from './tiers/tier-manifest.ts';
import { releaseLinesIn, loadReleases, type TierReleases } from './tiers/tier-releases.ts';
import { sealedSuccessors, type SealedSuccessors } from './successors.ts';
import { withTrustError } from './trust-error.ts';
import { replayRoots, rootsBefore } from './root-chain.ts';
import { storedFetcher, remoteFetcher } from './metadata-fetcher.ts';
import { checkSignatures, parseRole, type RoleKind } from './tuf-documents.ts';

export type { VerifiedTierManifest };

/** A consistent, verified snapshot of the vendor's signed catalog. */
export interface TrustedCatalog {
  readonly rootVersion: number;
  readonly policy: SignerPolicy;
  readonly revocations: RevocationList;
  /** The verified license keys and revoked licenses, for `@hypersync/entitlement` to parse. */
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
   * Fetches and verifies a tier's channels and releases. Returns null if the vendor publishes no index. Floors apply to
   * the vendor's highest release, so that the current metadata can vouch for an older one.
   * @throws HS-1209 if the tier is not published, HS-1219 if the metadata is too old, or another HS-12xx code.
   */
  releases?(tier: TierId, options?: { readonly floor?: number }): Promise<TierReleases | null>;
  /** Returns the release lines in a tier's role. A source can withhold the release index, but not the role. */
  lineage?(tier: TierId): Promise<ReleaseLines>;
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
  /** The sealed successors of replaced licenses. */
  readonly successors: SealedSuccessors;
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
    floor: anchor.floor,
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
  const chain = await replayRoots(anchorForStored(anchor, files), fetcher.nextRoot);
  const state = await runWorkflow(chain, fetcher, async () => ({ timestamp: null, snapshot: null }), null);
  const signedTime = signedTimeOf(state);
  return catalogOf({
    floor: anchor.floor,
    state,
    fetcher,
    reference: null,
    permit: null,
    signedTime,
    marks: () => null,
    // Older installers do not store these two files, even if the catalog lists them.
    lacksFullLicenseKeys: !files.has(FULL_LICENSE_KEYS_TARGET),
    additionalRules: async (targets, tier) =>
      files.has(EVIDENCE_TARGET) ? storedRules({ anchor, targets, store }, tier) : undefined,
    recordRelease: async () => {},
  });
}

interface CatalogDeps extends TierDeps {
  readonly signedTime: number;
  readonly lacksFullLicenseKeys?: boolean;
  readonly additionalRules: (
    targets: TopTargets,
    tier: TierId,
    weaker: WeakerEvidence,
  ) => Promise<AdditionalRules | undefined>;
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
    licenseKeys:
      top.has(FULL_LICENSE_KEYS_TARGET) && deps.lacksFullLicenseKeys !== true
        ? await top.load(FULL_LICENSE_KEYS_TARGET, LIMITS.tufTargetsBytes)
        : licenseKeys,
    latestSignedTime: signedTime,
    tiers: TIERS.filter((tier) => Object.hasOwn(roles, `tier-${tier}`)),
    tierManifest: (tier, options) => loadTierManifest(deps, tier, options?.floor ?? 0),
    releases: (tier, options) => loadReleases(deps, tier, options?.floor ?? 0),
    lineage: async (tier) => releaseLinesIn(await loadTierRole(deps, tier)),
    additionalRules: (tier, options) => deps.additionalRules(top, tier, options?.weaker ?? 'refuse'),
    target: async (name, maxBytes) =>
      top.has(name) ? loadTarget(targets, name, name, maxBytes, { ...fetcher, keep: async () => {} }, new Map()) : null,
    successors: sealedSuccessors(state, fetcher),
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
  } catch (thrown) {
    // The file is damaged, or is signed by keys that the root has replaced.
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

function onlineKeysOf(root: Metadata<Root>): readonly string[] {
  const { timestamp, snapshot } = root.signed.roles;
  return [...new Set([...(timestamp?.keyIDs ?? []), ...(snapshot?.keyIDs ?? [])])].sort();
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
