/** @file QM Imperium with all of its evidence, from a vendor's HSM through an object store to a host. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { expect, it, onTestFinished, vi } from 'vitest';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { startSeaweed } from '../../packages/delivery/object-store/test/servers.ts';
import { checkOutput } from '../../packages/delivery/publisher/test/output-schema.ts';
import {
  IDENTITY,
  ISSUER,
  startSigstoreServices,
} from '../../packages/delivery/publisher/test/sigstore/sigstore-services.ts';
import { makeToken, PIN } from '../../packages/delivery/publisher/test/signing/softhsm.ts';
import { copyInstaller, copyRuntime } from '../compat/harness/anchor.ts';
import { publisherInProcess, serveRegistryInProcess } from '../harness/in-process.ts';
import { IS_LONG } from '../strict.ts';
import { removeTree } from './harness/shared.ts';
import { run, Vendor, type Run } from './harness/vendor.ts';

const CHECKOUT = join(import.meta.dirname, '..', '..');

/** Every package gets its evidence in the same way, so only the scheduled run has all fourteen plugins. */
const ONLY_PLUGIN = IS_LONG ? null : 'gossip';
const PLUGINS = IS_LONG ? 14 : 1;

const EVIDENCE = {
  algorithm: 'ecdsa-p256-sha256',
  hsm: true,
  mlDsaKey: 'plugins-ml-dsa-1',
  timestamps: [{ time: expect.any(String), authority: expect.stringMatching(/^[0-9a-f]+$/) }],
  logEntries: [expect.objectContaining({ log: expect.stringContaining('127.0.0.1') })],
  identity: { issuer: ISSUER, identity: IDENTITY },
};

async function succeed(args: readonly string[], env: Record<string, string> = {}): Promise<Run> {
  const done = await run(process.execPath, args, env);
  expect(done.code, `${args.join(' ')}\n${done.stderr}`).toBe(0);
  return done;
}

/** Gives the vendor in a folder the shared vendor's builds and installer, with its own trust anchor. */
async function copyBuilds(folder: string): Promise<void> {
  const shared = await Vendor.create();
  await using _shared = { [Symbol.asyncDispose]: () => shared.close() };
  const [from, workspace] = [shared.path('vendor/builds'), join(folder, 'vendor')];
  const isWanted = (name: string): boolean =>
    ONLY_PLUGIN === null ? !name.startsWith('runtime-') : name.startsWith(`mechanism-${ONLY_PLUGIN}-`);
  const filter = (path: string): boolean => path === from || isWanted(basename(path));
  cpSync(from, join(workspace, 'builds'), { recursive: true, filter });
  copyRuntime(shared.path('vendor'), workspace);
  copyInstaller(shared.path('hyper-install'), workspace, folder);
}

/** Gives a workspace tiers that all have only this mechanism. */
function offerOnly(id: string, workspace: string): void {
  const standard = JSON.parse(readFileSync(join(CHECKOUT, 'manifests/tier-mapping.json'), 'utf8')) as object;
  const mapping = { ...standard, mechanisms: [{ id, firstTier: 'core' }] };
  mkdirSync(join(workspace, 'manifests'));
  writeFileSync(join(workspace, 'manifests/tier-mapping.json'), JSON.stringify(mapping));
}

/** Runs the vendor's services, publishes, and calls `use`. No service is running when it returns. */
async function withVendor(folder: string, use: () => Promise<void>): Promise<void> {
  const path = (name: string): string => join(folder, name);
  await using store = await startSeaweed();
  const sigstore = await startSigstoreServices();
  await using _sigstore = { [Symbol.asyncDispose]: () => sigstore.close() };
  const [token, port, location] = [makeToken(folder), await freePort(), store.newLocation()];
  writeFileSync(path('pass'), 'a passphrase for one test run\n');
  const env = { ...store.env, ...token.env, HYPERSYNC_PKCS11_PIN: PIN, HYPERSYNC_WORKSPACE: path('vendor') };
  const passphrase = ['--passphrase-file', path('pass')];
  // The PKCS#11 module reads the environment of the process.
  vi.stubEnv('SOFTHSM2_CONF', token.env.SOFTHSM2_CONF);
  onTestFinished(() => void vi.unstubAllEnvs());
  const publisher = async (...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await publisherInProcess([...args, ...passphrase], { clock: systemClock, env });
    expect(code, `${args.join(' ')}\n${stderr}`).toBe(0);
  };
  await publisher('init', '--vendor', 'Acme', '--registry', `http://127.0.0.1:${port}`, '--token', token.uri);
  await publisher(...sigstore.configure, ...sigstore.keyless);
  await publisher('tree', 'move', '--to', location);
  if (ONLY_PLUGIN !== null) offerOnly(ONLY_PLUGIN, path('vendor'));
  await copyBuilds(folder);
  await succeed([join(CHECKOUT, 'packages/delivery/publisher/src/main.ts'), 'publish', ...passphrase], env);
  await publisher('license', 'issue', '--customer', 'Globex', '--tier', 'QM Imperium', '--out', path('license.jwt'));
  await publisher('bundle', '--tier', 'QM Imperium', '--out', path('bundle.tgz'));
  rmSync(path('vendor'), { recursive: true });
  const flags = ['--tree', location, '--port', String(port), '--log-level', 'silent'];
  const stopRegistry = await serveRegistryInProcess(flags, { clock: systemClock, env: store.env });
  await using _registry = { [Symbol.asyncDispose]: stopRegistry };
  await use();
}

it('installs QM Imperium online and offline, and shows its evidence', { timeout: 600_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-evidence-'));
  using _folder = { [Symbol.dispose]: () => removeTree(folder) };
  const installer = (root: string, ...args: readonly string[]) =>
    succeed([join(folder, 'hyper-install/hyper-install.mjs'), ...args, '--root', join(folder, root)]);
  const tier = ['--tier', 'QM Imperium', '--license', join(folder, 'license.jwt')];
  await withVendor(folder, async () => {
    await installer('online', ...tier);
  });
  await installer('offline', ...tier, '--offline', join(folder, 'bundle.tgz'));

  for (const root of ['online', 'offline']) {
    const { json } = await installer(root, 'verify', '--output', 'json');
    checkOutput(json);
    expect(json.tier).toBe('qm-imperium');
    expect(json.plugins).toHaveLength(PLUGINS);
    for (const { additionalEvidence } of [json.runtime, ...json.plugins]) expect(additionalEvidence).toEqual(EVIDENCE);
  }
  const { stdout } = await installer('offline', 'verify');
  for (const text of ['in an HSM as stated', 'ml-dsa-87', ' timestamp ', ' log entry ', `${IDENTITY}, issued by`])
    expect(
      stdout.split('\n').filter((line) => line.includes(text)),
      text,
    ).toHaveLength(PLUGINS + 1);
});
