import { bytesEqual, codes, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import { isInContainer } from '@hypersync/base/steps';
import {
  decide,
  graceEnd,
  type Decision,
  type License,
  type LicenseAction,
  type LicenseKeySet,
} from '@hypersync/entitlement';
import { tierName, TIERS, type TierId } from '@hypersync/manifest';
import { parseAddress, parseSecret, readSecretFile, type Registry } from '@hypersync/registry-client';
import { fileMetadataStore } from '@hypersync/store';
import {
  memoryMetadataStore,
  OFFLINE_PERMIT,
  openTrustedCatalog,
  type AdditionalRules,
  type MetadataStore,
  type TrustAnchor,
  type TrustedCatalog,
  type VerifiedTierManifest,
} from '@hypersync/trust';
import type { Wanted } from '../command-line/request.ts';
import { anchorOf, checkInterrupted, type Context } from '../context.ts';
import { AFTER_TRIAL, downgradeAdvice, RENEW_OR_REPLACE, verifyWithAdvice } from '../diagnosis/license-advice.ts';
import { FREE_TIER, activeManifest, installedTier, licenseAction } from '../installed.ts';
import { selectRelease, type Selection } from '../releases/select.ts';
import { completeCommands } from '../suggest.ts';
import { knownAddress, openAtCurrentAddress, type OpenedCatalog } from './moved-registry.ts';
import { explainOutdatedBundle } from './outdated-bundle.ts';
import { closeRegistries, openRegistries, registryFor, type RegistryKind } from './registries.ts';
import {
  chooseLicense,
  describeReplacement,
  followLicense,
  sourceOf,
  type SessionLicense,
  type SuccessorSource,
} from './successors.ts';
import { refuseOldLicense } from './used-licenses.ts';
import { noteRefresh } from './revocations.ts';

/** A session with the vendor's registry: the verified catalog, the license decision and the source of artifacts. */
export interface Session {
  readonly registry: string;
  readonly catalog: TrustedCatalog;
  /** Where the trust metadata is kept. */
  readonly metadata: MetadataStore;
  /** The release that the offline bundle in use says it holds. */
  readonly bundled: number | null;
  readonly license: License | null;
  readonly decision: Decision;
  /** The token of `license`. It is a successor of the given or saved one, if the vendor has replaced that. */
  readonly token: string | null;
  /** Whether an installation saves the token, because it was given or is a successor. */
  readonly savesToken: boolean;
  /** Set if the license has been replaced by one for a lower tier. */
  readonly replaced?: SessionLicense['replaced'];
  readonly licenseKeys: LicenseKeySet;
  readonly artifacts: Registry;
  /** Throws HS-1310 if the installation has used a newer license. Call it again after taking the installation lock. */
  refuseOldLicense(): void;
  /** Writes the trust metadata that was buffered in memory because nothing was installed yet. */
  keepMetadata(): Promise<void>;
  close(): Promise<void>;
}

/** A session, and the release that it has selected. */
export interface Origin extends Session {
  readonly manifest: VerifiedTierManifest;
  /** Why this release is the one to install. */
  readonly selection: Selection;
  /** What the tier demands beyond its manifest, if the vendor publishes an evidence policy. */
  readonly additional?: AdditionalRules | undefined;
}

/** Receives each trust metadata file that is fetched, with its path in the TUF repository. */
export type Recorder = (path: string, bytes: Uint8Array) => void;

/**
 * Opens a session, and verifies the manifest of the wanted release and the evidence policy.
 * If `record` is set, this host's trust metadata and its choice of release are neither read nor updated.
 */
export async function openOrigin(
  context: Context,
  tier: TierId,
  action: LicenseAction,
  { record = null, wanted = {} }: { readonly record?: Recorder | null; readonly wanted?: Wanted } = {},
): Promise<Origin> {
  const { settings } = context;
  const session = await openSession(context, tier, action, record);
  try {
    const { catalog, license, bundled, metadata } = session;
    const offered =
      bundled === null ? null : await session.artifacts.metadata('metadata/timestamp.json', LIMITS.tufTimestampBytes);
    const isBundleOutdated = offered !== null && !bytesEqual(offered, catalog.files().get('timestamp.json') ?? offered);
    const selection = await selectRelease(context, {
      catalog,
      tier,
      license,
      wanted,
      bundled,
      isBundleOutdated,
      metadata: record === null ? metadata : null,
    });
    const { manifest } = selection;
    await refuseLaterRelease(context, session, selection);
    if (context.attempt !== undefined) Object.assign(context.attempt, { tier, release: manifest.manifest.release });
    const weaker = settings.allowWeakerEvidence === true ? 'allow' : 'refuse';
    const additional = await catalog.additionalRules?.(tier, { weaker });
    checkInterrupted(context);
    return { ...session, manifest, selection, additional };
  } catch (thrown) {
    await session.close();
    checkInterrupted(context);
    throw explainOutdatedBundle(thrown, settings.offline, tier);
  }
}

/** After its grace period or a downgrade, a license covers only the releases that it could have installed before. */
async function refuseLaterRelease(
  context: Context,
  { license, decision, replaced }: Session,
  selection: Selection,
): Promise<void> {
  if (license === null || (decision.state !== 'expired' && replaced === undefined)) return;
  const { manifest } = selection.manifest;
  const active = activeManifest(context);
  if (active?.tier === manifest.tier && active.release === manifest.release) return;
  const { issued } = (await selection.releases?.find(manifest.release)) ?? manifest;
  if (replaced !== undefined && Date.parse(issued) > replaced.at) {
    const message = `${describeReplacement(license, replaced.by)} ${tierName(manifest.tier)} release ${manifest.release} came out after that.`;
    const hint =
      active === null
        ? 'Pass --release NUMBER with the release that hypersync status shows on a member.'
        : `To repair the installed release, add --release ${active.release}. ${downgradeAdvice(context, replaced.by)}`;
    throw new HyperSyncError(codes.notEntitled, message, { hint, details: { successor: replaced.by.serial } });
  }
  if (decision.state === 'expired' && Date.parse(issued) > graceEnd(license))
    throw new HyperSyncError(
      codes.licenseExpired,
      `${decision.reason} Release ${manifest.release} came out after that.`,
    );
}

/**
 * Connects to the registry and verifies, in order: that a license is present if required; the TUF metadata; and that
 * the license is authentic and, after its successors have been followed, is not superseded and covers the tier. On a
 * host without an installation, a failure leaves nothing on disk.
 */
export async function openSession(
  context: Context,
  tier: TierId,
  action: LicenseAction,
  record: Recorder | null = null,
): Promise<Session> {
  const { environment, settings, report } = context;
  const anchor = anchorOf(context);
  // The free tier needs no license. Do not send one, so that an expired license cannot block it.
  const token = tier === FREE_TIER ? null : ((await readToken(context))?.trim() ?? null);
  decideOrRefuse(context, { license: null, tier, action, now: 0, latestSignedTime: 0, hasToken: token !== null });
  const address = settings.registry ?? anchor.registry;
  // The address is printed and recorded below, so one that contains credentials must be refused first.
  if (settings.offline === null || settings.registry !== null) parseAddress(address);
  const asked =
    settings.offline === null
      ? `Fetching the signed catalog from ${knownAddress(context, address)}`
      : `Reading the signed catalog from ${settings.offline}`;
  report.progress({ event: 'phase', phase: 'catalog', message: asked });
  const { metadata, flush } = record === null ? metadataStore(context) : temporaryMetadataStore();
  const { registries, catalog } = await openAtCurrentAddress(context, { address, metadata }, (at) =>
    openCatalog(context, { anchor, address: at, tier, token, metadata, record }),
  );
  try {
    if (record === null) await noteRefresh(context, catalog);
    const source = sourceOf(catalog);
    const { keys } = source;
    const used = token === null ? null : await useLicense(context, token, source, { tier, action });
    const license = used?.held.license ?? null;
    const checkLicense = (): void => {
      if (license !== null) refuseOldLicense(context, license, keys);
    };
    checkLicense();
    const { latestSignedTime } = catalog;
    const now = environment.clock.now();
    const question = { license: used?.deciding ?? null, tier, action, now, latestSignedTime, hasToken: false };
    const decision = decideOrRefuse(context, question);
    checkInterrupted(context);
    return {
      registry: registries.open.address,
      catalog,
      metadata,
      bundled: registries.bundled ?? null,
      license,
      decision,
      token: used?.held.token ?? null,
      savesToken: used !== null && (settings.license !== null || used.held.token !== token),
      replaced: used?.replaced,
      artifacts: registries.entitled,
      refuseOldLicense: checkLicense,
      licenseKeys: keys,
      keepMetadata: flush,
      close: () => closeRegistries(registries),
    };
  } catch (thrown) {
    await closeRegistries(registries);
    checkInterrupted(context);
    throw explainOutdatedBundle(thrown, settings.offline, tier);
  }
}

/** Verifies a token, follows its successors, and chooses the license of the session. */
async function useLicense(
  context: Context,
  token: string,
  source: SuccessorSource,
  { tier, action }: { readonly tier: TierId; readonly action: LicenseAction },
): Promise<SessionLicense> {
  const first = { token, license: await verifyWithAdvice(token, source.keys) };
  const line = await followLicense(context, first, source, context.store.readLicense());
  const used = await chooseLicense(context, line, tier, action);
  const { license } = line.at(-1) ?? first;
  if (license !== first.license)
    context.report.progress({ event: 'note', message: describeReplacement(first.license, license) });
  return used;
}

/**
 * Opens the registry and refreshes the TUF metadata. To save a round trip, the compiled-in URL is assumed to be a
 * HyperSync registry. If it has no metadata, its kind is detected, because the vendor may use a standard npm registry.
 */
async function openCatalog(
  context: Context,
  from: {
    readonly anchor: TrustAnchor;
    readonly address: string;
    readonly tier: TierId;
    readonly token: string | null;
    readonly metadata: MetadataStore;
    readonly record: Recorder | null;
  },
): Promise<OpenedCatalog> {
  const { environment, settings } = context;
  const { anchor, address, tier, token, metadata, record } = from;
  const assumed = settings.offline === null && settings.registry === null && settings.registryKind === 'auto';
  const attempt = async (kind: RegistryKind) => {
    const registries = await openRegistries(context, { address, token, kind, resume: record === null });
    try {
      const fetch = async (path: string, maxBytes: number) => {
        const bytes = await registryFor(path, registries).metadata(path, maxBytes);
        if (bytes !== null) record?.(path, bytes);
        return bytes;
      };
      // A permit from a registry would let it freeze this host for a year, so only a bundle is asked for one.
      const offlinePermit = settings.offline === null ? null : await fetch(OFFLINE_PERMIT, LIMITS.tufTimestampBytes);
      const options = { anchor, source: { fetch }, store: metadata, clock: environment.clock, offlinePermit };
      return { registries, catalog: await openTrustedCatalog(options) };
    } catch (thrown) {
      await closeRegistries(registries);
      checkInterrupted(context);
      throw explainOutdatedBundle(thrown, settings.offline, tier);
    }
  };
  if (!assumed) return attempt(settings.registryKind);
  try {
    return await attempt('hypersync');
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code !== codes.metadataMissing) throw thrown;
    return attempt('auto');
  }
}

/**
 * Returns the license decision, or throws if it is a denial. `hasToken` suppresses the throw for the first check, which
 * runs before any network access and only detects a missing license.
 */
function decideOrRefuse(
  context: Context,
  question: {
    license: License | null;
    tier: TierId;
    action: LicenseAction;
    now: number;
    latestSignedTime: number;
    hasToken: boolean;
  },
): Decision {
  const decision = decide({ ...question, tiers: TIERS });
  const { license, tier, action } = question;
  const { code, reason, state } = decision;
  const isEndedTrial = license?.trial === true && (state === 'grace' || state === 'expired');
  if (question.hasToken || code === null)
    return isEndedTrial ? { ...decision, reason: `${reason} ${completeCommands(context, AFTER_TRIAL)}` } : decision;

  const available = TIERS.filter((other) => {
    const needed = action === 'install' && other !== tier ? licenseAction(context, other) : action;
    return decide({ ...question, tier: other, action: needed, tiers: TIERS }).allowed;
  });
  const isBelowInstalled =
    license !== null && code === codes.notEntitled && action === 'upgrade' && tier === installedTier(context);
  const isLapsedOnBareHost =
    (state === 'grace' || state === 'expired') && installedTier(context) === null && !isInContainer();
  const covers = decision.covers.map((slug) => tierName(slug as TierId));
  throw new HyperSyncError(code, `${reason} Available tiers: ${available.map(tierName).join(', ')}.`, {
    details: { tier, covers, state },
    ...(isBelowInstalled && {
      hint: `To keep ${tierName(tier)}, pass a license for it with --license FILE. ${downgradeAdvice(context, license)}`,
    }),
    ...(isLapsedOnBareHost && { hint: RENEW_OR_REPLACE }),
    ...(isEndedTrial && { hint: AFTER_TRIAL }),
  });
}

/** Reads the license from `--license`, falling back to the one saved in the installation. */
async function readToken({ settings, store }: Context): Promise<string | null> {
  const { license } = settings;
  if (license === null) return store.readLicense();
  return ('file' in license ? await readSecretFile(license.file) : parseSecret(license.text, license.source)).reveal();
}

/** An in-memory store for building offline bundles, which must start from the anchor and not affect this host. */
function temporaryMetadataStore(): { metadata: MetadataStore; readonly flush: () => Promise<void> } {
  return { metadata: memoryMetadataStore(), flush: async () => {} };
}

/**
 * Returns the trust metadata store. Until something is installed, writes are buffered so that a failure leaves no
 * files.
 */
function metadataStore({ environment, store }: Context): {
  metadata: MetadataStore;
  readonly flush: () => Promise<void>;
} {
  const { fs } = environment;
  const disk = fileMetadataStore(`${store.root}/trust`, fs);
  if (store.state().current !== null) return { metadata: disk, flush: async () => {} };
  const held = new Map<string, Uint8Array | null>();
  return {
    metadata: {
      read: async (name) => (held.has(name) ? (held.get(name) ?? null) : disk.read(name)),
      write: async (name, bytes) => void held.set(name, bytes.slice()),
      remove: async (name) => void held.set(name, null),
    },
    flush: async () => {
      const kept = [...held].flatMap(([name, bytes]) => (bytes === null ? [] : [[name, bytes] as const]));
      await disk.writeAll(new Map(kept));
      for (const [name, bytes] of held) if (bytes === null) await disk.remove(name);
      held.clear();
    },
  };
}
