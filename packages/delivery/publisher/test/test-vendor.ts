import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fixedClock } from '@hypersync/base';
import { loadCatalog } from '@hypersync/manifest';
import { secretOf, type Secret } from '@hypersync/registry-client';
import {
  memoryMetadataStore,
  openTrustedCatalog,
  type MetadataStore,
  type TrustAnchor,
  type TrustedCatalog,
} from '@hypersync/trust';
import { madeOnce } from '../../../../test/e2e/harness/shared.ts';
import {
  buildPackages,
  initWorkspace,
  openWorkspace,
  publish,
  type StoredBuild,
  type Workspace,
} from '../src/index.ts';
import { readBounded } from '../src/durable-files.ts';
import { ownCheckout } from '../src/own-checkout.ts';
import { anchorFrom } from '../src/publication/self-check.ts';
import { toyPlugin } from './toy-plugin.ts';

export const CORE = ['crdt', 'gossip', 'merkle-tree', 'simple-bft', 'vector-clock'];
/** Every mechanism in the catalog, so that all tiers are complete. */
export const ALL = loadCatalog(join(ownCheckout(), 'manifests')).mechanisms.map(({ id }) => id);
export const NOW = Date.parse('2030-01-01T00:00:00Z');

/** A vendor in a temporary folder, with a small checkout to build from. */
export interface VendorBox {
  readonly box: string;
  readonly checkout: string;
  readonly workspace: Workspace;
  readonly passphrase: Secret;
  readonly clock: ReturnType<typeof fixedClock>;
  build(version?: string, only?: readonly string[]): Promise<readonly StoredBuild[]>;
  /** A customer whose installer was built when root `rootVersion` was the newest. */
  client(options?: { store?: MetadataStore; rootVersion?: number; anchor?: TrustAnchor }): Promise<TrustedCatalog>;
  addMechanism(id: string, text?: string): void;
  remove(): void;
}

const PASSPHRASE = secretOf('correct horse battery');

/** A new vendor with nothing built. */
export async function makeVendorBox(mechanisms: readonly string[] = CORE): Promise<VendorBox> {
  const box = mkdtempSync(join(tmpdir(), 'hyper publish '));
  const write = writerIn(join(box, 'checkout'));
  write('LICENSE', 'license\n');
  for (const id of mechanisms) writeMechanism(write, id, '');
  const entries = { runtime: 'src/main.ts' };
  const hypersync = {
    kind: 'runtime',
    capabilities: ['release-index', 'updater'],
    entries,
    selfContained: [],
    interfaceRange: '^1.0.0',
  };
  const cli = { name: '@hypersync/cli', version: '0.1.0', type: 'module', hypersync };
  write('packages/cli/package.json', JSON.stringify(cli));
  write('packages/cli/src/anchor.ts', 'export const anchor = null;\n');
  write('packages/cli/src/main.ts', "import { anchor } from './anchor.ts';\nconsole.log(anchor);\n");
  const clock = fixedClock(NOW);
  const facts = { vendor: 'Acme', registry: 'https://registry.acme.example' };
  await initWorkspace({ directory: join(box, 'vendor'), ...facts, passphrase: PASSPHRASE, clock });
  return openBox(box);
}

type Template = 'built' | 'published' | 'built every tier' | 'published every tier';

/** Creates a separate vendor for one test by copying a template that is built once per run. */
export function vendorThat(has: Template): Promise<VendorBox> {
  return copyOfTemplate(has, async () => {
    const vendor = await makeVendorBox(has.endsWith('every tier') ? ALL : CORE);
    await vendor.build();
    if (has.startsWith('published')) await publish(vendor.workspace, vendor.passphrase);
    return vendor;
  });
}

/** Returns a copy of the vendor that `make` returns. Only the first caller with this name in a run calls `make`. */
export async function copyOfTemplate(name: string, make: () => Promise<VendorBox>): Promise<VendorBox> {
  const options = { recursive: true, preserveTimestamps: true };
  const template = await madeOnce(`publisher ${name}`, async (folder) => {
    const vendor = await make();
    cpSync(vendor.box, folder, options);
    vendor.remove();
  });
  const box = mkdtempSync(join(tmpdir(), 'hyper publish '));
  cpSync(template, box, options);
  return openBox(box);
}

/** Replaces the build of a published mechanism with other content, as `build` did in release 0.1.0. */
export async function overwriteBuild(vendor: VendorBox, id: string): Promise<void> {
  const other = await vendorThat('built');
  other.addMechanism(id, 'plugin.changed = 1;\n');
  await other.build(undefined, [id]);
  for (const name of [`mechanism-${id}-1.0.0.tgz`, `mechanism-${id}-1.0.0.json`])
    cpSync(join(other.workspace.paths.builds, name), join(vendor.workspace.paths.builds, name));
  other.remove();
}

function writerIn(folder: string) {
  return (path: string, text: string): void => {
    mkdirSync(join(folder, path, '..'), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
}

function writeMechanism(write: ReturnType<typeof writerIn>, id: string, text: string): void {
  const packageDir = `packages/mechanisms/${id}`;
  const manifest = { name: `@hypersync/mechanism-${id}`, version: '1.0.0', license: 'Apache-2.0', type: 'module' };
  write(`${packageDir}/package.json`, JSON.stringify(manifest));
  write(`${packageDir}/README.md`, `# ${id}\n`);
  write(`${packageDir}/src/index.ts`, `${toyPlugin(id)}${text}`);
}

function openBox(box: string): VendorBox {
  const checkout = join(box, 'checkout');
  const clock = fixedClock(NOW);
  const workspace = openWorkspace({ directory: join(box, 'vendor'), clock });
  return {
    box,
    checkout,
    workspace,
    passphrase: PASSPHRASE,
    clock,
    addMechanism: (id, text = '') => writeMechanism(writerIn(checkout), id, text),
    build: (version, only) =>
      buildPackages(workspace, {
        source: checkout,
        ...(version === undefined ? {} : { version }),
        ...(only === undefined ? {} : { only }),
      }),
    client: ({ store, rootVersion, anchor } = {}) =>
      openTrustedCatalog({
        anchor: anchor ?? anchorFrom(workspace.paths.tree, workspace, rootVersion ?? 1, 0),
        source: { fetch: async (path, maxBytes) => readBounded(join(workspace.paths.tree, 'tuf', path), maxBytes) },
        store: store ?? memoryMetadataStore(),
        clock,
      }),
    remove: () => rmSync(box, { recursive: true, force: true }),
  };
}

/** Every file of a folder with its text, for "nothing changed" checks. */
export function readTree(directory: string, skip: (path: string) => boolean = () => false): Map<string, string> {
  const files = new Map<string, string>();
  const { readdirSync, readFileSync } = process.getBuiltinModule('node:fs');
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name).slice(directory.length + 1);
    if (!skip(path)) files.set(path, readFileSync(join(directory, path), 'latin1'));
  }
  return files;
}
