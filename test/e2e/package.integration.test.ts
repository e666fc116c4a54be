import { execFile, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { checkoutRevision, REVISION_FILE } from '../../packages/delivery/publisher/src/build/source-revision.ts';
import { findSdkSources } from '../../packages/delivery/publisher/src/build/sdk-sources.ts';
import { buildable } from '../../packages/delivery/publisher/src/builds.ts';
import { ownCheckout } from '../../packages/delivery/publisher/src/own-checkout.ts';
import { copyCheckout, makeRepository, SYSTEM } from '../harness/fresh-clone.ts';
import { BackgroundProcess } from '../harness/process.ts';
import { IS_LONG } from '../strict.ts';
import { removeTree } from './harness/shared.ts';
import { copyTree, Vendor } from './harness/vendor.ts';
import { installNodeWrapper } from './node-wrapper.ts';

const CHECKOUT = ownCheckout();
const NPM_TIMEOUT_MS = 600_000;
const OTHER_ARCH = process.arch === 'x64' ? 'arm64' : 'x64';
/** npm installs no Node.js for the other architecture, so a wrapper can take its place. */
const PLATFORM = `linux-${IS_LONG ? process.arch : OTHER_ARCH}`;

let box = '';
let clone = '';
let tarball = '';
let port = '';
const at = (...parts: string[]): string => join(box, ...parts);
const installed = (program: string): string => at('tools', 'node_modules', '.bin', program);

async function run(program: string, args: readonly string[], cwd = box): Promise<string> {
  return (await promisify(execFile)(program, args, { cwd, env: SYSTEM, maxBuffer: 2 ** 24 })).stdout;
}

const npm = (...args: string[]) => run('npm', [...args, '--no-audit', '--no-fund', '--prefer-offline']);
const VENDOR = ['-w', 'vendor', '--passphrase-file', 'passphrase'];
const publisher = (...args: string[]) => run(installed('hyper-publish'), [...args, ...VENDOR]);

/** Copies the checkout's node_modules, by hard links if possible, and without the caches that other tests write to. */
async function copyDependencies(folder: string): Promise<void> {
  const [from, to] = [join(CHECKOUT, 'node_modules'), join(folder, 'node_modules')];
  const names = readdirSync(from).filter((name) => name !== '.cache' && !name.startsWith('.vite'));
  mkdirSync(to);
  const flags = statSync(from).dev === statSync(to).dev ? '-al' : '-a';
  await run('cp', [flags, ...names, to], from);
}

/** Copies the workspace that the checkout's own publisher built and published, its passphrase and its installer. */
async function copyVendorOfCheckout(): Promise<void> {
  const vendor = await Vendor.create();
  copyTree(vendor.folder, at('from-checkout'));
  await vendor.close();
  renameSync(at('from-checkout/vendor'), at('vendor'));
  writeFileSync(at('passphrase'), readFileSync(at('from-checkout/pass')), { mode: 0o600 });
  rmSync(at('from-checkout/pass'));
}

/** Starts a registry and waits for its first line. It stops at the end of the test. */
async function serve([program = '', ...args]: readonly string[]): Promise<ChildProcess> {
  const server = new BackgroundProcess(program, args, { cwd: box, env: SYSTEM, stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => server.stop());
  expect(await server.firstLine()).toContain('Serving');
  return server.child;
}

/** Each server gets a new port, because another test file can take one that has been free for a while. */
async function serveInstalled(): Promise<ChildProcess> {
  port = String(await freePort());
  return serve([
    installed('hyper-registry'),
    'serve',
    '--tree',
    'vendor/tree',
    '--port',
    port,
    '--origin',
    `http://127.0.0.1:${port}`,
  ]);
}

const healthStatus = (): Promise<number | null> =>
  fetch(`http://127.0.0.1:${port}/-/health`).then(
    ({ status }) => status,
    () => null,
  );

const deploymentFile = (name: string): string =>
  readFileSync(at('tools/node_modules/hypersync-workspace/deployment/registry', name), 'utf8');

/** Returns a unit's command, with its paths moved into the box. */
function commandOf(unit: string): string[] {
  const [, line = ''] = /^ExecStart=(.*)$/m.exec(deploymentFile(unit)) ?? [];
  return line
    .replace('$OPTIONS', `--port ${port}`)
    .split(' ')
    .map((word) =>
      word
        .replace('/opt/hypersync', at('tools'))
        .replace('/var/lib/hypersync-vendor', at('vendor'))
        .replace(/^\$\{CREDENTIALS_DIRECTORY\}/, box),
    );
}

describe('the npm package', () => {
  beforeAll(async () => {
    box = mkdtempSync(join(tmpdir(), 'hypersync package '));
    port = String(await freePort());
    // The temporary directory may be in memory, where hard links to the checkout are impossible.
    clone = mkdtempSync('/var/tmp/hypersync clone ');
    await copyCheckout(clone);
    if (IS_LONG) await makeRepository(clone);
    // Packing installs the dependencies if they are missing. Only the scheduled run waits for that.
    if (!IS_LONG) await copyDependencies(clone);
    tarball = at((await run('npm', ['pack', '--silent', '--pack-destination', box], clone)).trim());
    await npm('install', '--prefix', at('tools'), '--ignore-scripts', tarball);
    if (!IS_LONG) installNodeWrapper(at('tools'), PLATFORM, process.execPath);
    await run('chmod', ['-R', 'a-w', at('tools')]);
    await copyVendorOfCheckout();
  }, NPM_TIMEOUT_MS);
  afterAll(() => [box, clone].forEach(removeTree));

  it('creates a workspace', async () => {
    const workspace = ['-w', 'new', '--passphrase-file', 'passphrase'];
    await run(installed('hyper-publish'), [
      'init',
      '--vendor',
      'Acme',
      '--registry',
      `http://127.0.0.1:${port}`,
      ...workspace,
    ]);
    expect(JSON.parse(readFileSync(at('new/vendor.json'), 'utf8'))).toMatchObject({ vendor: 'Acme' });
  });

  it('has the notices of its programs, and the revision that it was packed from', () => {
    const root = at('tools/node_modules/hypersync-workspace');
    expect(readFileSync(join(root, 'deployment/dist/THIRD-PARTY-NOTICES'), 'utf8')).toMatch(/^fastify [^]*^tar /m);
    expect(JSON.parse(readFileSync(join(root, REVISION_FILE), 'utf8'))).toEqual(checkoutRevision(clone));
    expect(deploymentFile('publish.yaml')).toContain('workflow_dispatch');
  });

  it('builds the same packages and installer as the checkout', async () => {
    // A build is skipped if it differs from the published one.
    const { packages, skipped } = JSON.parse(await publisher('build', '--output', 'json'));
    expect([packages.length, skipped]).toEqual([buildable(CHECKOUT).length + findSdkSources(CHECKOUT).length, []]);
    await publisher('installer', '--out', 'dist');
    expect(await run('diff', ['-r', 'dist', 'from-checkout'])).toBe('');
  });

  it('creates a mechanism whose tests pass with the system’s npm and Node.js', async () => {
    await serveInstalled();
    await publisher('new', 'my-register', '--registry', `http://127.0.0.1:${port}`);
    await run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline'], at('my-register'));
    // sdk.test.ts runs the suite with all of its seeds.
    const seed = IS_LONG ? [] : ['HYPERSYNC_SEED=1'];
    const path = `PATH=${SYSTEM.PATH}:${at('tools/node_modules/.bin')}`;
    expect(await run('env', [path, ...seed, 'npm', 'test'], at('my-register'))).toContain(
      'keeps its guarantee under faults',
    );
  });

  it('serves that mechanism, which the single-file installer installs and the runtime runs', async () => {
    await publisher('build', './my-register');
    await publisher('publish');
    const file = (await publisher('installer', '--out', 'dist', '--platform', PLATFORM)).trim();
    await serveInstalled();
    const flags = ['--tier', 'CORE', '--root', at('host'), '--registry', `http://127.0.0.1:${port}`];
    await run('env', [`XDG_CACHE_HOME=${at('cache')}`, file, ...flags]);
    const args = ['run', '--mechanism', 'my-register', '--nodes', '3', '--propose', 'hello'];
    expect(await run(at('host/bin/hypersync'), args)).toContain('hello');
  });

  it('passes on exit codes, and leaves no server behind when it is killed', async () => {
    await expect(publisher('build', '--no-such-flag')).rejects.toMatchObject({ code: 64 });
    const stopped = await serveInstalled();
    expect(await healthStatus()).toBe(200);
    stopped.kill('SIGTERM');
    expect(await once(stopped, 'exit')).toEqual([0, null]);
    (await serveInstalled()).kill('SIGKILL');
    await expect.poll(healthStatus).toBeNull();
  });

  it('runs the commands of the systemd units', async () => {
    const [node = '', ...renew] = commandOf('hyper-publish-renew.service');
    expect(await run(node, renew)).toContain('Nothing to do');
    port = String(await freePort());
    await serve(commandOf('hyper-registry.service'));
    expect(await healthStatus()).toBe(200);
  });

  it('serves from the unpacked tarball alone, as the container does', async () => {
    mkdirSync(at('image'));
    await run('tar', ['-xzf', tarball, '-C', at('image')]);
    const [, entry = ''] =
      /^ENTRYPOINT \["node", "\/opt\/hypersync\/(.*)"\]$/m.exec(deploymentFile('Containerfile')) ?? [];
    port = String(await freePort());
    await serve([process.execPath, at('image', entry), 'serve', '--tree', 'vendor/tree', '--port', port]);
    expect(await healthStatus()).toBe(200);
  });

  it('has written nothing into its own installation', async () => {
    expect(await run('find', ['tools', '-newer', 'passphrase'])).toBe('');
  });

  const installations = [
    ['globally', 'bin', () => ['--global', tarball]],
    ['from a git URL', 'node_modules/.bin', () => [`git+file://${clone}`]],
  ] as const;

  // For a git URL, npm installs all development dependencies again, so only the scheduled run tries it.
  it.each(IS_LONG ? installations : installations.slice(0, 1))(
    'installs %s',
    async (name, bin, args) => {
      await npm('install', '--prefix', at(name), ...args());
      const built = await run(at(name, bin, 'hyper-publish'), ['build', 'raft', ...VENDOR]);
      expect(built).toContain('@hypersync/mechanism-raft');
      expect(await run(at(name, bin, 'hyper-registry'), ['verify', '--tree', 'vendor/tree'])).toContain('no problems');
    },
    NPM_TIMEOUT_MS,
  );
});
