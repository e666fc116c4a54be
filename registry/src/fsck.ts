import { createHash, createPublicKey, verify, type KeyObject } from 'node:crypto';
import { codes, errorFrom, isHyperSyncError, LIMITS, sha512Hex, type Clock, type JsonObject } from '@hypersync/base';
import {
  demandedBundles,
  downloadParts,
  downloadPath,
  packumentPath,
  yankOf,
  type ArtifactEntry,
  type TierManifest,
} from '@hypersync/manifest';
import { verifyEvidence, type TrustedCatalog } from '@hypersync/trust';
import { expiriesOf, type Expiry } from './tree/expiry.ts';
import { readInstallerParts, readInstallScript } from './tree/install-script.ts';
import { openSignedState } from './tree/signed-state.ts';
import { baseOf, bundlePath, bundlePaths, JOURNAL_PATH, readFileOf, tarballPath } from './tree/tree-files.ts';
import { readTree, type Package, type Tree } from './tree/tree.ts';
import { listTree } from './tree/tree-listing.ts';

/** A problem that fsck found. `path` is relative to the tree. */
export interface Fault {
  readonly kind:
    | 'refused'
    | 'missing'
    | 'changed'
    | 'unsigned'
    | 'contradiction'
    | 'stale'
    | 'orphan'
    | 'strange'
    | 'unfinished';
  readonly path: string;
  readonly message: string;
}

/** The result of {@link fsck}. */
export interface FsckReport {
  readonly schemaVersion: 1;
  readonly kind: 'fsck';
  readonly tree: string;
  readonly ok: boolean;
  readonly checked: {
    readonly packages: number;
    readonly versions: number;
    readonly tiers: number;
    readonly files: number;
    readonly bytes: number;
  };
  readonly faults: readonly Fault[];
  /** When each TUF role expires, soonest first. Metadata that is only about to expire is not a fault. */
  readonly expiries: readonly Expiry[];
}

/**
 * Checks the integrity of a registry tree: the server's own files, each tarball against its packument, each npm
 * signature against the served keys, all TUF metadata including expiry, and each tier manifest against the packages. It
 * also reports unreferenced files. Problems in the tree are returned instead of thrown.
 */
export async function fsck(directory: string, clock: Clock): Promise<FsckReport> {
  const faults: Fault[] = [];
  const fault = (kind: Fault['kind'], path: string, message: string): void => void faults.push({ kind, path, message });
  const counts = { packages: 0, versions: 0, tiers: 0 };

  const listing = await listTree(directory);
  for (const path of listing.strange)
    fault('strange', path, 'is not a regular file or directory, so the server ignores it');
  if (listing.files.has(JOURNAL_PATH)) {
    fault(
      'unfinished',
      JOURNAL_PATH,
      'a publication is in progress or was interrupted; run hyper-publish publish to complete it',
    );
  }
  const tree = await attempt(
    () => readTree(directory, null),
    (message) => fault('refused', '.', message),
  );
  if (tree !== null) {
    const known = new Set<string>(['registry.json', 'access.json', 'version-access.json', 'keys/npm-keys.json']);
    for (const tier of tree.views.keys()) known.add(`views/${tier}.json`);
    for (const path of tree.installScript?.downloads.flatMap(({ platform }) => downloadParts(platform)) ?? [])
      known.add(path);
    await checkPackages(tree, fault, known, counts);
    await checkSigned(tree, clock, fault, counts);
    for (const path of listing.files.keys()) {
      const isCheckedElsewhere = path.startsWith('.publish/') || path.startsWith('tuf/');
      if (!isCheckedElsewhere && !known.has(path)) fault('orphan', path, 'nothing references this file');
    }
  }
  const bytes = [...listing.files.values()].reduce((sum, size) => sum + size, 0);
  return {
    schemaVersion: 1,
    kind: 'fsck',
    tree: directory,
    ok: faults.length === 0,
    checked: { ...counts, files: listing.files.size, bytes },
    faults,
    expiries: expiriesOf(tree?.roles ?? [], clock.now()),
  };
}

type Report = (kind: Fault['kind'], path: string, message: string) => void;

/** Runs a check. If the check throws, the error goes to `failed`, which records a fault, and the result is null. */
async function attempt<T>(
  action: () => Promise<T>,
  failed: (message: string, code: string) => void,
): Promise<T | null> {
  try {
    return await action();
  } catch (thrown) {
    const error = errorFrom(thrown);
    failed(error.message, error.code);
    return null;
  }
}

async function checkPackages(
  tree: Tree,
  fault: Report,
  known: Set<string>,
  counts: { packages: number; versions: number },
): Promise<void> {
  const keys = npmKeysOf(tree, fault);
  for (const pkg of tree.packages.values()) {
    counts.packages++;
    for (const path of [packumentPath(pkg.name), ...pkg.stored.pages]) known.add(path);
    for (const [version, sha512] of pkg.versions) {
      counts.versions++;
      addVersion(known, pkg.name, version);
      await checkVersion(tree, pkg, version, sha512, keys, fault);
    }
    // A yanked version may be absent from the packument, but existing lock files still need its files.
    for (const yank of tree.revocations.yanked.filter((one) => one.package === pkg.name)) {
      addVersion(known, pkg.name, yank.version);
    }
  }
  for (const [tier, view] of tree.views) {
    for (const [name, versions] of view) {
      const pkg = tree.packages.get(name);
      for (const version of versions) {
        if (pkg?.versions.has(version) === true || yankOf(tree.revocations, name, version) !== null) continue;
        fault('contradiction', `views/${tier}.json`, `lists ${name}@${version}, which is not published`);
      }
    }
  }
}

function addVersion(known: Set<string>, name: string, version: string): void {
  for (const path of [tarballPath(name, version), ...bundlePaths(name, version)]) known.add(path);
}

async function checkVersion(
  tree: Tree,
  pkg: Package,
  version: string,
  sha512: string,
  keys: ReadonlyMap<string, KeyObject>,
  fault: Report,
): Promise<void> {
  const { name } = pkg;
  const path = tarballPath(name, version);
  const tarball = await readOrFault(tree, path, LIMITS.tarballBytes, fault);
  const dist = ((pkg.packument['versions'] as JsonObject)[version] as JsonObject)['dist'] as JsonObject;
  if (tarball !== null) {
    if (sha512Hex(tarball) !== sha512) fault('changed', path, 'its SHA-512 does not match the packument');
    const sha1 = dist['shasum'];
    if (sha1 !== undefined && sha1 !== createHash('sha1').update(tarball).digest('hex')) {
      fault('contradiction', packumentPath(name), `the shasum of ${version} does not match the tarball`);
    }
  }
  await readOrFault(tree, bundlePath(name, version), LIMITS.bundleBytes, fault);
  const address = `${tree.info.origin}/${name}/-/${baseOf(name)}-${version}.tgz`;
  if (dist['tarball'] !== address)
    fault('contradiction', packumentPath(name), `the tarball URL of ${version} is not ${address}`);
  if ('attestations' in dist)
    fault('contradiction', packumentPath(name), `dist.attestations of ${version} would make npm audit fail`);
  const problem = signatureProblem(`${name}@${version}:${dist['integrity'] as string}`, dist['signatures'], keys);
  if (problem !== null) fault('unsigned', packumentPath(name), `${version}: ${problem}`);
}

async function readOrFault(tree: Tree, path: string, maxBytes: number, fault: Report): Promise<Uint8Array | null> {
  const bytes = await attempt(
    () => readFileOf(tree.directory, path, maxBytes),
    (message) => fault('strange', path, message),
  );
  if (bytes === null) fault('missing', path, 'is missing or unreadable');
  return bytes;
}

/** Checks every npm signature, because npm fails on the first one whose key it cannot find. */
function signatureProblem(signed: string, signatures: unknown, keys: ReadonlyMap<string, KeyObject>): string | null {
  if (!Array.isArray(signatures) || signatures.length === 0) return 'has no registry signature';
  for (const { keyid, sig } of signatures as { keyid?: unknown; sig?: unknown }[]) {
    const key = keys.get(String(keyid));
    if (key === undefined) return `is signed by ${String(keyid)}, which keys/npm-keys.json does not list`;
    if (typeof sig !== 'string' || !verify('sha256', Buffer.from(signed), key, Buffer.from(sig, 'base64'))) {
      return 'its registry signature does not verify';
    }
  }
  return null;
}

function npmKeysOf(tree: Tree, fault: Report): ReadonlyMap<string, KeyObject> {
  const keys = new Map<string, KeyObject>();
  if (tree.npmKeys === null) fault('missing', 'keys/npm-keys.json', 'is missing');
  else {
    try {
      const { keys: listed } = JSON.parse(Buffer.from(tree.npmKeys).toString()) as {
        keys: { keyid: string; key: string }[];
      };
      for (const { keyid, key } of listed)
        keys.set(keyid, createPublicKey({ key: Buffer.from(key, 'base64'), format: 'der', type: 'spki' }));
    } catch (error) {
      fault('changed', 'keys/npm-keys.json', `is not a valid key list: ${(error as Error).message}`);
    }
  }
  return keys;
}

/** Verifies the TUF metadata as a client would now, and checks every tier manifest against the packages. */
async function checkSigned(tree: Tree, clock: Clock, fault: Report, counts: { tiers: number }): Promise<void> {
  const open = (expiryClock: Clock | null): Promise<TrustedCatalog> =>
    openSignedState(tree.directory, tree.info, expiryClock);
  let catalog = await attempt(
    () => open(clock),
    (message, code) => fault(code === codes.metadataExpired ? 'stale' : 'refused', 'tuf/metadata', message),
  );
  // Expired metadata can still be checked without the clock. If that fails too, the fault is already recorded.
  catalog ??= await attempt(
    () => open(null),
    () => undefined,
  );
  if (catalog !== null) await checkInstallers(tree, catalog, fault);
  await attempt(tree.successors.loadAll, (message) => fault('refused', 'tuf/targets', message));
  for (const tier of catalog?.tiers ?? []) {
    const verified = await attempt(
      () => (catalog as TrustedCatalog).tierManifest(tier),
      (message) => fault('refused', `tuf/targets/${tier}`, message),
    );
    if (verified === null) continue;
    counts.tiers++;
    if (verified.manifest.release > tree.info.release) {
      fault(
        'contradiction',
        'registry.json',
        `release ${tree.info.release} is older than release ${verified.manifest.release} in the manifest of ${tier}`,
      );
    }
    for (const entry of [verified.manifest.runtime, ...verified.manifest.plugins])
      await checkEntry(tree, tier, entry, fault);
    await checkAdditionalBundles(tree, catalog as TrustedCatalog, verified.manifest, fault);
    await attempt(
      () => checkReleases(tree, catalog as TrustedCatalog, verified.manifest, fault),
      (message) => fault('refused', `tuf/targets/${tier}`, message),
    );
  }
}

/** Checks `install.sh`, and each single-file installer against the digest in it. */
async function checkInstallers(tree: Tree, catalog: TrustedCatalog, fault: Report): Promise<void> {
  const listed = await attempt(
    () => readInstallScript(catalog),
    (message) => fault('refused', 'tuf/targets', `install.sh: ${message}`),
  );
  for (const download of listed?.downloads ?? []) {
    const parts = await attempt(
      () => readInstallerParts(tree.directory, download),
      (message) => fault('changed', 'installers', message),
    );
    if (parts !== 'absent') continue;
    const path = downloadPath(download);
    const bytes = await readOrFault(tree, path, LIMITS.storedFileBytes, fault);
    if (bytes !== null && sha512Hex(bytes) !== download.sha512)
      fault('changed', path, 'its SHA-512 does not match the one in install.sh');
  }
}

/** Verifies the other releases of a tier that hosts can install. A package is checked once for the tier. */
async function checkReleases(tree: Tree, catalog: TrustedCatalog, stable: TierManifest, fault: Report): Promise<void> {
  const releases = await catalog.releases?.(stable.tier);
  if (releases == null) return;
  const checked = new Set([stable.runtime, ...stable.plugins].map(({ bundle }) => bundle.sha512));
  for (const release of await releases.all()) {
    if (release.state !== 'available') continue;
    await releases.notes(release);
    const { runtime, plugins } = (await releases.manifest(release)).manifest;
    for (const entry of [runtime, ...plugins]) {
      if (!checked.has(entry.bundle.sha512)) await checkEntry(tree, stable.tier, entry, fault);
      checked.add(entry.bundle.sha512);
    }
  }
}

/** Verifies the additional bundles that a tier demands, as its hosts do. */
async function checkAdditionalBundles(
  tree: Tree,
  catalog: TrustedCatalog,
  { tier, runtime, plugins, evidence }: TierManifest,
  fault: Report,
): Promise<void> {
  const additional = await attempt(
    async () => catalog.additionalRules?.(tier),
    (message) => fault('refused', 'tuf/targets', `for ${tier}: ${message}`),
  );
  if (additional === null || additional === undefined) return;
  const { policy, revocations } = catalog;
  for (const entry of [runtime, ...plugins]) {
    const { name, version } = entry;
    const main = tree.bundles.get(bundlePath(name, version));
    // `checkEntry` and `checkVersion` report a main bundle that is changed or missing.
    if (main === undefined || sha512Hex(main) !== entry.bundle.sha512) continue;
    if (yankOf(revocations, name, version)?.level === 'quarantine') continue;
    for (const kind of demandedBundles(additional.demand)) {
      const path = bundlePath(name, version, kind);
      const bytes = tree.bundles.get(path);
      if (bytes === undefined) {
        fault('missing', path, `is missing, but ${tier} demands it`);
        continue;
      }
      const others = kind === 'ml-dsa' ? { timestamp: false, log: false, keyless: false } : { mlDsa: false };
      const demand = { ...additional.demand, ...others };
      const rules = { policy, revocations, evidence, additional: { ...additional, demand } };
      await attempt(
        async () => verifyEvidence(entry, main, rules, { [kind]: bytes }),
        (message) => fault('unsigned', path, `for ${tier}: ${message}`),
      );
    }
  }
}

/**
 * Checks that an artifact in a signed manifest exists with the listed digests. Otherwise the tier cannot be installed.
 */
async function checkEntry(tree: Tree, tier: string, entry: ArtifactEntry, fault: Report): Promise<void> {
  const { name, version } = entry;
  const pkg = tree.packages.get(name);
  const published = pkg?.versions.get(version);
  if (published === undefined && yankOf(tree.revocations, name, version) === null) {
    fault('missing', packumentPath(name), `the manifest of ${tier} lists ${version}, which is not published`);
    return;
  }
  if (published !== undefined && published !== entry.tarball.sha512) {
    fault('contradiction', packumentPath(name), `the manifest of ${tier} lists a different digest for ${version}`);
  }
  const bundle = await readFileOf(tree.directory, bundlePath(name, version), LIMITS.bundleBytes).catch(
    (error: unknown) => {
      if (isHyperSyncError(error)) return null;
      throw error;
    },
  );
  if (bundle !== null && sha512Hex(bundle) !== entry.bundle.sha512) {
    fault('changed', bundlePath(name, version), `does not match the digest in the manifest of ${tier}`);
  }
}
