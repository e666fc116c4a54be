import { readFileSync } from 'node:fs';
import { codes, HyperSyncError, LIMITS, parseJson, sha512Hex } from '@hypersync/base';
import { count, isObject, record } from '@hypersync/base/shape';
import { BUNDLE_KINDS, yankOf, type ArtifactEntry } from '@hypersync/manifest';
import type { VerifiedPlugin } from '@hypersync/store';
import { openStoredCatalog, requireAnchor, storedManifest, verifyBundles, type TrustAnchor } from '@hypersync/trust';
import { PLUGIN_FILES } from './admission.ts';
import { admitGeneration, SANDBOX_FILES, sandboxCodeOf, type Host } from './host.ts';

/**
 * A release of the tier CORE in one file. `files` holds, in base64, the metadata under the names that a generation
 * uses, and the bundles and files of each package below that package's name.
 */
interface CarriedRelease {
  readonly release: number;
  readonly files: Readonly<Record<string, string>>;
}

const CARRIED_RELEASE = record<CarriedRelease>({
  release: count,
  files: (value): value is CarriedRelease['files'] =>
    isObject(value) && Object.values(value).every((text) => typeof text === 'string'),
});

const REINSTALL = 'Install @hypersync/testing again.';

/**
 * Opens the release that `@hypersync/testing` carries. It is verified from the trust anchor as a generation is, so its
 * metadata does not expire.
 *
 * @throws HS-12xx or HS-2003 if verification fails.
 */
export async function openCarriedRelease(path: string, anchor: TrustAnchor | null): Promise<Host> {
  const carried: unknown = parseJson(readFileSync(path), { maxBytes: LIMITS.tarballBytes, maxDepth: 4, source: path });
  if (!CARRIED_RELEASE(carried))
    throw new HyperSyncError(codes.pluginModified, `${path} is not a release.`, { hint: REINSTALL });
  const files = new Map(Object.entries(carried.files).map(([name, text]) => [name, Buffer.from(text, 'base64')]));
  const catalog = await openStoredCatalog({ anchor: requireAnchor(anchor), files });
  const { manifest } = await storedManifest(catalog, files, { tier: 'core', release: carried.release });
  const { policy, revocations, licenseKeys, latestSignedTime } = catalog;
  const additional = await catalog.additionalRules?.('core');
  const rules = { policy, revocations, evidence: manifest.evidence, additional };

  function verify(entry: ArtifactEntry, names: readonly string[]): Omit<VerifiedPlugin, 'entry'> {
    const read = (name: string): Uint8Array => files.get(`${entry.name}/${name}`) ?? new Uint8Array();
    const bundles = Object.fromEntries(BUNDLE_KINDS.map((kind) => [kind, files.get(`${entry.name}/bundle.${kind}`)]));
    const proven = verifyBundles(entry, read('bundle'), rules, bundles);
    for (const name of names) {
      if (sha512Hex(read(name)) === entry.files.find((file) => file.path === name)?.sha512) continue;
      const message = `${name} of ${entry.name} in ${path} does not match the digest in the signed manifest.`;
      throw new HyperSyncError(codes.pluginModified, message, { hint: REINSTALL });
    }
    return { ...proven, files: new Map(names.map((name) => [name, read(name)])) };
  }

  const plugins = manifest.plugins
    .filter(({ name, version }) => yankOf(revocations, name, version)?.level !== 'quarantine')
    .map((entry) => [entry.mechanism.id, { entry, ...verify(entry, PLUGIN_FILES) }] as const);
  const runtimeFiles = verify(manifest.runtime, Object.values(SANDBOX_FILES)).files;
  return admitGeneration(
    { id: 1, manifest, plugins: new Map(plugins), license: null, licenseKeys, latestSignedTime },
    sandboxCodeOf({ manifest, runtimeFiles }),
  );
}
