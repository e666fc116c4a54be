/**
 * @file Publishes `@hypersync/testing`. Its code is the library `testing` of the runtime, on which it depends. It adds
 * what npm cannot supply: the signed metadata and the plugins of the tier CORE. Those exist only once a release has
 * been signed, so this package is not built with the others.
 */
import { toUtf8, type JsonObject } from '@hypersync/base';
import { OLDEST_NODE } from '@hypersync/base/old-node';
import type { Secret } from '@hypersync/registry-client';
import { packArtifact } from '../build/artifact.ts';
import { NOTICE_RULE, NOTICES_FILE } from '../build/notices.ts';
import { checkoutRevision } from '../build/source-revision.ts';
import { ownCheckout } from '../own-checkout.ts';
import { SBOM_FILE, softwareBillOfMaterials } from '../build/sbom.ts';
import { fileIn } from '../build/tarball.ts';
import { storeBuild, type StoredBuild } from '../builds.ts';
import { deferralOf } from '../ceremony/deferral.ts';
import { artifactOf, isYanked, readState, withArtifact, type CatalogState } from '../tree/catalog-state.ts';
import { RUNTIME } from '../tree/tier-contents.ts';
import type { Workspace } from '../workspace.ts';
import { changeCatalog, type ChangeOptions, type ChangeResult } from './change-catalog.ts';
import { readRelease, type VerifiedRelease } from './read-release.ts';
import { signVersion, unsignedVersion } from './sign-build.ts';

const NAME = '@hypersync/testing';
const LIBRARY = `${RUNTIME}/testing`;
const DESCRIPTION = 'A HyperSync cluster for the tests of an application, and a check of its state machine.';

const CODE = {
  'index.mjs': `import { testingWith } from '${LIBRARY}';

export const { checkStateMachine, startTestCluster } = testingWith(import.meta.dirname + '/release.json', globalThis);
`,
  'index.cjs': `// Jest replaces require with one that cannot load ES modules, so this asks for the loader of Node.js itself.
const { createRequire } = require('node:vm').runInThisContext('process').getBuiltinModule('node:module');
const { testingWith } = createRequire(__filename)('${LIBRARY}');

Object.assign(exports, testingWith(__dirname + '/release.json', globalThis));
`,
  'index.d.ts': `export * from '${LIBRARY}';\n`,
  'index.d.cts': `import type * as testing from '${LIBRARY}' with { 'resolution-mode': 'import' };

export type * from '${LIBRARY}' with { 'resolution-mode': 'import' };
export declare const checkStateMachine: typeof testing.checkStateMachine;
export declare const startTestCluster: typeof testing.startTestCluster;
`,
  'README.md': `# ${NAME}\n\n${DESCRIPTION} See "Testing an application" in the manual.\n`,
};

/**
 * Publishes the test package for the runtime of the newest release, with that runtime's version. Returns null if there
 * is nothing to publish. After a ceremony or an interruption, the next publication makes up for it.
 */
export async function publishTestPackage(
  workspace: Workspace,
  passphrase: Secret | null,
  options: ChangeOptions,
): Promise<ChangeResult | null> {
  if (options.dryRun === true || deferralOf(workspace) !== undefined) return null;
  const due = releaseWithoutPackage(readState(workspace.paths.tree, workspace.vendor));
  if (due === null) return null;
  const build = await buildTestPackage(await readRelease(workspace, 'core', { release: String(due) }));
  workspace.onProgress({ step: 'sign', detail: `${NAME}@${build.version}, which carries CORE of release ${due}` });
  return changeCatalog(workspace, passphrase, { ...options, onPlan: () => {} }, async (state, { keyring, now }) => {
    // Another publisher may have taken the lock in between.
    if (state.packages[NAME]?.[build.version] !== undefined) return { state, artifacts: [], isRoutine: true };
    const { artifact, files } = await signVersion(unsignedVersion(build, null, now), build, workspace, keyring);
    // The package becomes stable together with its runtime.
    const { stage, channels = [] } = artifactOf(state, RUNTIME, build.version);
    // Revoking a key signs only those versions again whose builds the workspace has.
    storeBuild(workspace, build);
    const next = withArtifact(state, { ...artifact, stage, ...(stage !== 'stable' && { channels }) });
    return { state: next, artifacts: files, isRoutine: true, onlyPackument: NAME };
  });
}

/** Returns the number of the newest release, if its runtime still needs a test package. */
function releaseWithoutPackage(state: CatalogState): number | null {
  const release = state.releases?.at(-1);
  const [version] = release?.packages[RUNTIME] ?? [];
  if (release?.manifests.core === undefined || release.retired || version === undefined) return null;
  // The package belongs to the SDK, which a vendor need not publish.
  if (state.packages['@hypersync/client'] === undefined || state.packages[NAME]?.[version] !== undefined) return null;
  const hasLibrary = artifactOf(state, RUNTIME, version).entry.files.some(({ path }) => path === 'testing.mjs');
  return hasLibrary && !isYanked(state, RUNTIME, version) ? release.number : null;
}

async function buildTestPackage(release: VerifiedRelease): Promise<StoredBuild> {
  const { version, interfaceRange } = release.manifest.manifest.runtime;
  const runtime = release.artifacts.find(({ entry }) => entry.name === RUNTIME)!.tarball;
  const subject = { name: NAME, version, description: DESCRIPTION, license: 'Apache-2.0' };
  const manifest = {
    ...subject,
    type: 'module',
    engines: { node: `>=${OLDEST_NODE}` },
    main: './index.cjs',
    types: './index.d.ts',
    exports: {
      '.': {
        import: { types: './index.d.ts', default: './index.mjs' },
        default: { types: './index.d.cts', default: './index.cjs' },
      },
      './package.json': './package.json',
    },
    // The release holds the sandbox of exactly this runtime.
    dependencies: { [RUNTIME]: version },
  };
  const texts = {
    ...CODE,
    'package.json': `${JSON.stringify(manifest, null, 2)}\n`,
    'release.json': JSON.stringify(carried(release)),
    [SBOM_FILE]: softwareBillOfMaterials(subject, []),
  };
  const files = new Map(Object.entries(texts).map(([path, text]) => [path, toUtf8(text)]));
  files.set('LICENSE', fileIn(runtime, 'LICENSE'));
  // The package carries code of the runtime and of the plugins.
  const { manifest: tier } = release.manifest;
  const notices = [tier.runtime, ...tier.plugins]
    .filter((entry) => entry.files.some(({ path }) => path === NOTICES_FILE))
    .flatMap(({ name }) => release.artifacts.filter(({ entry }) => entry.name === name))
    .map(({ tarball }) => fileIn(tarball, NOTICES_FILE).toString());
  if (notices.length > 0) files.set(NOTICES_FILE, toUtf8(notices.join(NOTICE_RULE)));
  const built = await packArtifact({ kind: 'library', ...subject, mechanism: null, interface: interfaceRange }, files);
  return { ...built, sources: [checkoutRevision(ownCheckout())] };
}

/** Returns the file that `openCarriedRelease` of the runtime verifies. */
function carried({ catalog, manifest, artifacts }: VerifiedRelease): JsonObject {
  const files = artifacts.flatMap(({ entry: { name }, tarball, bundle, additionalBundles = {} }) => {
    const paths = name === RUNTIME ? ['worker.mjs', 'prelude.mjs'] : ['plugin.mjs', 'descriptor.json'];
    return [
      [`${name}/bundle`, bundle] as const,
      ...Object.entries(additionalBundles).map(([kind, bytes]) => [`${name}/bundle.${kind}`, bytes] as const),
      ...paths.map((path) => [`${name}/${path}`, fileIn(tarball, path)] as const),
    ];
  });
  const encoded = [...catalog.files(), ...files].map(([name, bytes]) => [name, Buffer.from(bytes).toString('base64')]);
  return { release: manifest.manifest.release, files: Object.fromEntries(encoded) as JsonObject };
}
