import { codes, HyperSyncError, isHyperSyncError, LIMITS, sha512Hex, type ErrorCode } from '@hypersync/base';
import { demandedBundles, yankOf, type ArtifactEntry, type BundleKind, type LockedArtifact } from '@hypersync/manifest';
import { bundleName, type GenerationArtifact, type WriteSession } from '@hypersync/store';
import {
  verifyArtifact,
  verifyEvidence,
  type AdditionalBundles,
  type AdmittedEvidence,
  type ArtifactRules,
  type OfflineContents,
  type VerifiedArtifact,
} from '@hypersync/trust';
import { isFileFailure, isVerificationFailure } from '../error-kinds.ts';
import { checkInterrupted, type Context } from '../context.ts';
import type { Origin } from '../sources/origin.ts';
import { entriesOf, type Change } from '../planning/plan.ts';
import { unpackArtifact } from '../sources/unpack.ts';

/** One artifact of the new generation, with the signature bundles to store in the generation's metadata. */
export interface Obtained {
  readonly id: string;
  readonly content: GenerationArtifact;
  readonly bundle: Uint8Array;
  readonly additionalBundles: AdditionalBundles;
  readonly locked: LockedArtifact;
}

/**
 * Downloads artifacts in parallel, verifying and staging each one as it arrives. Artifacts that are already installed
 * are verified again against their stored signature bundles.
 */
export async function obtainArtifacts(
  context: Context,
  origin: Origin,
  changes: readonly Change[],
  { base, stage }: { readonly base: number | null; readonly stage: WriteSession['stage'] },
): Promise<readonly Obtained[]> {
  const { manifest } = origin.manifest;
  const entries = entriesOf(manifest);
  const wanted = changes.flatMap(({ id, action }) => {
    const entry = entries.get(id);
    return entry === undefined || action === 'remove' ? [] : [{ id, entry, keep: action === 'keep' }];
  });
  return checkAll(context, wanted, async ({ id, entry, keep }, hasFailed): Promise<Obtained> => {
    if (keep) {
      const { evidence, ...bundles } = await verifyKept(context, origin, base, entry);
      return {
        id,
        content: { artifact: { entry, evidence }, files: null },
        ...bundles,
        locked: lockedAs(entry, evidence),
      };
    }
    const { artifact, files, additionalBundles } = await fetchArtifact(context, origin, entry);
    // After a failure, only verify. Staging could otherwise still be writing when the lock is released.
    if (!hasFailed()) await stage(artifact, files);
    const { bundle, evidence } = artifact;
    return { id, content: { artifact, files }, bundle, additionalBundles, locked: lockedAs(entry, evidence) };
  });
}

/** Downloads every artifact of a release and verifies it as an installation would. Returns the original bytes. */
export async function fetchRelease(context: Context, origin: Origin): Promise<OfflineContents['artifacts']> {
  const { manifest } = origin.manifest;
  const { revocations } = origin.catalog;
  // A registry does not serve a quarantined plugin, and an installation leaves it out.
  const plugins = manifest.plugins.filter(
    ({ name, version }) => yankOf(revocations, name, version)?.level !== 'quarantine',
  );
  const wanted = [manifest.runtime, ...plugins].map((entry) => ({ entry }));
  return checkAll(context, wanted, async ({ entry }) => {
    const { artifact, additionalBundles } = await fetchArtifact(context, origin, entry);
    return { entry, tarball: artifact.tarball, bundle: artifact.bundle, additionalBundles };
  });
}

function rulesOf({ catalog, manifest, additional }: Origin): ArtifactRules {
  const { policy, revocations } = catalog;
  return { policy, revocations, evidence: manifest.manifest.evidence, additional };
}

/**
 * Runs `obtain` for all artifacts with bounded concurrency. It continues after an artifact fails, so that one error can
 * list every problem (attack N04).
 */
async function checkAll<T extends { readonly entry: ArtifactEntry }, R>(
  context: Context,
  wanted: readonly T[],
  obtain: (one: T, hasFailed: () => boolean) => Promise<R>,
): Promise<readonly R[]> {
  const failures: Failure[] = [];
  const obtained: R[] = [];
  let failed = false;
  await inParallel(LIMITS.downloadParallel, wanted, async (one, index) => {
    checkInterrupted(context);
    try {
      obtained[index] = await obtain(one, () => failed);
    } catch (thrown) {
      failed = true;
      if (!isHyperSyncError(thrown) || FATAL_CODES.has(thrown.code)) throw thrown;
      failures.push({ entry: one.entry, error: thrown });
    }
  });
  if (failures.length > 0) throw combineFailures(failures, wanted.length);
  return obtained;
}

interface Failure {
  readonly entry: ArtifactEntry;
  readonly error: HyperSyncError;
}

/** Errors that are not specific to one artifact. They abort the run, because every other artifact would fail too. */
const FATAL_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  codes.noSpace,
  codes.interrupted,
  codes.fileUnwritable,
  codes.registryUnreachable,
  codes.registryTimeout,
  codes.registryTlsFailed,
  codes.proxyRejected,
  codes.registryUnauthorized,
  codes.diskError,
]);

/** Combines failures into one error. Its code is that of the first trust failure, or else of the first failure. */
function combineFailures(failures: readonly Failure[], wanted: number): HyperSyncError {
  const byName = failures.toSorted((a, b) => (a.entry.name < b.entry.name ? -1 : 1));
  const [{ error }] = [byName.find((one) => isVerificationFailure(one.error)) ?? byName[0]] as [Failure];
  if (failures.length === 1) return error;
  const lines = byName.map((one) => `${one.error.code} ${one.error.message}`);
  return new HyperSyncError(error.code, [`${lines.length} of ${wanted} artifacts failed:`, ...lines].join('\n  '), {
    hint: error.hint,
    cause: error,
    details: {
      ...error.details,
      problems: byName.map(({ entry, error: { code, message } }) => ({
        name: entry.name,
        version: entry.version,
        code,
        message,
      })),
    },
  });
}

async function fetchArtifact(
  { report }: Context,
  origin: Origin,
  entry: ArtifactEntry,
): Promise<{
  readonly artifact: VerifiedArtifact;
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly additionalBundles: AdditionalBundles;
}> {
  const { name, version } = entry;
  const { size, sha512 } = entry.tarball;
  const [tarball, bundle, additionalBundles] = await Promise.all([
    origin.artifacts.tarball({ name, version, size, sha512 }, (progress) =>
      report.progress({ event: 'download', ...progress }),
    ),
    fetchBundle(origin, entry),
    fetchAdditionalBundles(origin, entry),
  ]);
  const artifact = verifyArtifact({ entry, tarball, bundle, additionalBundles }, rulesOf(origin));
  const files = unpackArtifact(tarball, entry);
  report.progress({ event: 'verified', name, version });
  return { artifact, files, additionalBundles };
}

function lockedAs({ name, version, tarball }: ArtifactEntry, evidence: AdmittedEvidence): LockedArtifact {
  return { name, version, sha512: tarball.sha512, evidence };
}

function fetchBundle(origin: Origin, { name, version, bundle }: ArtifactEntry): Promise<Uint8Array> {
  return origin.artifacts.bundle({ name, version, size: bundle.size });
}

function fetchAdditionalBundles(origin: Origin, { name, version }: ArtifactEntry): Promise<AdditionalBundles> {
  return collectDemanded(
    origin,
    async (kind) => (await origin.artifacts.additionalBundle?.({ name, version, kind })) ?? null,
  );
}

/** Reads each additional bundle that the tier demands. A missing one is left out, and verification then refuses it. */
async function collectDemanded(
  { additional }: Origin,
  read: (kind: BundleKind) => Promise<Uint8Array | null>,
): Promise<AdditionalBundles> {
  const kinds = additional === undefined ? [] : demandedBundles(additional.demand);
  const found = await Promise.all(kinds.map(async (kind) => [kind, await read(kind)] as const));
  return Object.fromEntries(found.filter(([, bytes]) => bytes !== null));
}

/** Verifies an installed artifact against its stored bundles. Fetches those that are missing or invalid. */
async function verifyKept(
  context: Context,
  origin: Origin,
  base: number | null,
  entry: ArtifactEntry,
): Promise<Pick<Obtained, 'bundle' | 'additionalBundles'> & { readonly evidence: AdmittedEvidence }> {
  const kept = keptBundle(context, base, bundleName(entry));
  const bundle = kept !== null && sha512Hex(kept) === entry.bundle.sha512 ? kept : await fetchBundle(origin, entry);
  const verifyWith = (additionalBundles: AdditionalBundles) => {
    const evidence = verifyEvidence(entry, bundle, rulesOf(origin), additionalBundles);
    return { evidence, bundle, additionalBundles };
  };
  try {
    return verifyWith(
      await collectDemanded(origin, async (kind) => keptBundle(context, base, bundleName(entry, kind))),
    );
  } catch (thrown) {
    // The manifest lists no digest of an additional bundle, so only verification shows that the vendor has replaced it.
    if (!isVerificationFailure(thrown)) throw thrown;
    return verifyWith(await fetchAdditionalBundles(origin, entry));
  }
}

/** Reads a stored signature bundle. Returns null if it is missing or unreadable, so that the caller downloads it. */
function keptBundle({ environment, store }: Context, base: number | null, name: string): Uint8Array | null {
  if (base === null) return null;
  try {
    return environment.fs.readFile(`${store.root}/generations/${base}/metadata/${name}`, LIMITS.bundleBytes);
  } catch (thrown) {
    if (!isFileFailure(thrown)) throw thrown;
    return null;
  }
}

/**
 * Runs `work` on up to `width` items at a time. It rejects on the first failure and starts no more items; the caller's
 * `close` cancels those in flight.
 */
async function inParallel<T>(
  width: number,
  items: readonly T[],
  work: (item: T, index: number) => Promise<void>,
): Promise<void> {
  let next = 0;
  let failed = false;
  const worker = async (): Promise<void> => {
    while (next < items.length && !failed) {
      const index = next++;
      try {
        await work(items[index] as T, index);
      } catch (thrown) {
        failed = true;
        throw thrown;
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(width, items.length) }, worker));
}
