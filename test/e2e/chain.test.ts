import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildable } from '../../packages/delivery/publisher/src/builds.ts';
import { BackgroundProcess } from '../harness/process.ts';
import { linkInstallation } from './harness/installation.ts';
import { NODE_FLAGS, SHORT_SELF_TEST } from './harness/node-flags.ts';
import { run, Vendor } from './harness/vendor.ts';
import { versionsOf } from './harness/versions.ts';

const RAFT = versionsOf('raft');
const CHECKOUT = fileURLToPath(new URL('../..', import.meta.url));
const CORE = ['crdt', 'gossip', 'merkle-tree', 'simple-bft', 'vector-clock'];
const ALL = buildable(CHECKOUT).filter((id) => id !== 'runtime');
const BASIC = [...CORE, 'quorum', 'raft'].sort();
const PRO = [...CORE, 'paxos', 'proof-of-stake', 'quorum', 'raft'].sort();

let vendor: Vendor;
let pro = '';
beforeAll(async () => {
  vendor = await Vendor.create();
  [pro] = await Promise.all([vendor.license('PRO'), vendor.serve()]);
});
afterAll(async () => vendor.close());

const plugins = (root: string): string[] => readdirSync(vendor.path(root, 'current/plugins')).sort();

describe('with the vendor’s installer bundle', () => {
  it.concurrent('--tier CORE without a license installs five plugins, and a second run has nothing to do', async () => {
    expect(await vendor.install('core', '--tier', 'CORE')).toMatchObject({ code: 0, json: { tier: 'core' } });
    expect(plugins('core')).toEqual(CORE);
    expect(await vendor.install('core', '--tier', 'core')).toMatchObject({ code: 0, json: { changed: false } });
  });

  it.concurrent('--tier Basic with a PRO license installs seven', async () => {
    expect(await vendor.install('basic', '--tier', 'Basic', '--license', pro)).toMatchObject({ code: 0 });
    expect(plugins('basic')).toEqual(BASIC);
  });

  it.concurrent('--tier "QM Imperium" with its license installs fourteen, and all of them decide', async () => {
    const { json } = await linkInstallation(vendor.path('imperium'));
    const decided = ALL.map((mechanism) => ({ mechanism, ok: true }));
    expect(json).toMatchObject({ tier: 'qm-imperium', selfTest: { runtime: { mechanisms: decided } } });
    expect(plugins('imperium')).toEqual(ALL);
  });

  it('verify names for each plugin the keys, manifest version and evidence that admitted it', async () => {
    const { code, json } = await vendor.install('imperium', 'verify');
    expect(code).toBe(0);
    expect(json.manifest).toMatchObject({ role: 'tier-qm-imperium', roleVersion: 1 });
    expect(json.plugins.map((plugin: { id: string }) => plugin.id).sort()).toEqual(ALL);
    for (const plugin of json.plugins) {
      expect(plugin.evidence).toMatchObject({ keys: ['plugins-1'], mode: 'public-key' });
      expect(plugin.evidence.provenance).toMatchObject({ builder: expect.any(String), source: expect.any(String) });
    }
  });

  it('--tier Advanced with a PRO license exits 77 and says which tiers the license covers', async () => {
    const refused = await vendor.install('advanced', '--tier', 'Advanced', '--license', pro);
    expect(refused).toMatchObject({
      code: 77,
      json: { error: { code: 'HS-1301', details: { covers: ['CORE', 'Basic', 'PRO'] } } },
    });
  });

  it('reports an unsupported Node.js version before it loads modules that need a newer one', async () => {
    const bundle = vendor.path('hyper-install/hyper-install.mjs');
    const old = 'Object.defineProperty(process,"versions",{value:{node:"18.19.0"}})';
    const refused = await run(process.execPath, ['--import', `data:text/javascript,${old}`, bundle, '--tier', 'CORE']);
    expect(refused).toMatchObject({ code: 78, stdout: '', stderr: expect.stringContaining('is version 18.19.0') });
    expect(readFileSync(bundle, 'utf8')).not.toMatch(/^import |getBuiltinModule/m);
  });

  it('an unknown tier is an error that names the seven', async () => {
    const refused = await vendor.install('advanced', '--tier', 'platinum');
    expect(refused.code).toBe(64);
    for (const tier of ['CORE', 'Basic', 'PRO', 'Advanced', 'QM Venture', 'QM Campaign', 'QM Imperium']) {
      expect(JSON.stringify(refused.json)).toContain(tier);
    }
  });
});

const EMBEDDED_CLUSTER = `
import { LightClient } from '@hypersync/mechanism-tendermint/light-client';
import { MultiSignatureManager } from '@hypersync/runtime/governance';
import { anchor, openHost, startCluster } from '@hypersync/runtime/host';

const host = await openHost({ root: process.argv[2] ?? '', anchor });
const cluster = await startCluster({ host, mechanism: 'raft', nodes: 3 });
await cluster.propose({ key: 'color', value: 'red' });
const { values } = await cluster.read('color');
console.log(Buffer.from(values[0] ?? []).toString(), typeof LightClient, typeof MultiSignatureManager);
await cluster.stop();
host.close();
`;

describe('a developer with an installation and an empty folder', () => {
  let folder = '';
  const guide = readFileSync(join(CHECKOUT, 'packages/docs/tutorials/first-application.md'), 'utf8');
  const [, first = ''] = /```js\n(\/\/ first\.js\n.*?)```/s.exec(guide) ?? [];

  it('installs the runtime and a plugin with npm, and gets their types', async () => {
    folder = vendor.path('project');
    mkdirSync(folder);
    const typeRoots = [join(CHECKOUT, 'node_modules/@types')];
    const strict = { module: 'nodenext', lib: ['es2026'], strict: true, noEmit: true, types: ['node'], typeRoots };
    const files = {
      'package.json': '{ "type": "module" }',
      'tsconfig.json': JSON.stringify({ compilerOptions: strict }),
      'first.js': first,
      'typed.ts': first,
      'own.ts': EMBEDDED_CLUSTER,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    // As in the guide: npm would remember the generation behind `current`, which does not stay for ever.
    const install = 'cd "$0" && npm install --offline --no-audit --no-fund $(npm pack "$@")';
    const packages = ['runtime', 'plugins/tendermint'].map((path) => vendor.path('imperium/current', path));
    expect(await run('sh', ['-c', install, folder, ...packages])).toMatchObject({ code: 0 });
    const tsc = join(CHECKOUT, 'node_modules/typescript/bin/tsc');
    expect(await run(process.execPath, [tsc, '-p', folder])).toMatchObject({ code: 0, stdout: '' });
  });

  it('runs the first program of the guide on a demo cluster, which leaves nothing behind', async () => {
    const runtime = vendor.path('imperium/current/runtime/runtime.mjs');
    const args = [...NODE_FLAGS, runtime, 'demo', '--nodes', '3', '--output', 'json'];
    await using demo = new BackgroundProcess(process.execPath, args);
    const shown = JSON.parse(await demo.firstLine());
    checkOutput(shown);
    expect(shown).toMatchObject({ kind: 'demo', mechanism: 'raft', value: 'world' });
    const ran = await run(process.execPath, [join(folder, 'first.js'), shown.client.addresses[0], shown.client.folder]);
    expect(ran).toMatchObject({ code: 0, stdout: 'read blue\nchanged to red\n', stderr: '' });

    // As when its terminal is closed.
    demo.child.kill('SIGHUP');
    expect(await demo.exited).toEqual({ code: 0, signal: null });
    expect(existsSync(shown.folder)).toBe(false);
    for (const { pid } of shown.nodes) expect(() => process.kill(pid, 0)).toThrow('ESRCH');
  });

  it('runs an embedded cluster, and imports the library exports of a plugin', async () => {
    const ran = await run(process.execPath, [join(folder, 'own.ts'), vendor.path('imperium')]);
    expect(ran).toMatchObject({ code: 0, stdout: 'red function function\n', stderr: '' });
  });
});

it.concurrent('a package has the same bytes whether it is built alone or with all others', async () => {
  const tarball = (): string => {
    const name = readdirSync(vendor.path('vendor/builds')).find((file) => /tendermint.*\.tgz$/.test(file))!;
    return readFileSync(vendor.path('vendor/builds', name), 'base64');
  };
  const together = tarball();
  await vendor.publish('build', 'tendermint');
  expect(tarball() === together).toBe(true);
});

describe.concurrent('the single-executable installer', () => {
  it('installs and validates on a host without Node.js, and includes Node.js in the installation', async () => {
    await vendor.publish('installer', '--platform', 'linux-x64', '--out', vendor.folder);
    const file = vendor.path('hyper-install-linux-x64');
    const env = { PATH: '/usr/bin:/bin', XDG_CACHE_HOME: vendor.path('cache'), ...SHORT_SELF_TEST };
    const root = vendor.path('one file');
    expect(await run(file, ['--tier', 'CORE', '--root', root, '--output', 'json'], env)).toMatchObject({
      code: 0,
      json: { tier: 'core' },
    });
    expect(await run(file, ['validate', '--root', root, '--output', 'json'], env)).toMatchObject({ code: 0 });
    // A cache may be emptied, and a service must not look into that of root.
    rmSync(env.XDG_CACHE_HOME, { recursive: true });
    const hypersync = join(root, 'bin/hypersync');
    expect(await run(hypersync, ['list', '--output', 'json'], env)).toMatchObject({ code: 0 });
  });
});

describe('one changed byte', () => {
  /** Replaces a file, read-only folders or not, and gives back how to undo it. */
  function flip(file: string): () => void {
    const [real, folder] = [realpathSync(file), join(realpathSync(file), '..')];
    const genuine = readFileSync(real);
    const { mode } = statSync(folder);
    const put = (bytes: Uint8Array): void => {
      chmodSync(folder, 0o755);
      writeFileSync(`${real}.put`, bytes);
      renameSync(`${real}.put`, real);
      chmodSync(folder, mode);
    };
    const changed = Buffer.from(genuine);
    changed[changed.length >> 1] = (changed[changed.length >> 1] ?? 0) ^ 1;
    put(changed);
    return () => put(genuine);
  }

  it.each([
    ['a plugin', 'current/plugins/raft/plugin.mjs'],
    ['a plugin’s SBOM', 'current/plugins/crdt/sbom.cdx.json'],
    ['the runtime', 'current/runtime/prelude.mjs'],
    ['the lock file', 'current/lock.json'],
    ['the tier manifest', 'current/manifest.json'],
    ['the metadata', 'current/metadata/timestamp.json'],
    ['a bundle', `current/metadata/mechanism-raft-${RAFT.current}.sigstore.json`],
  ])('in %s: verify and the host refuse with exit 80', async (_name, file) => {
    const undo = flip(vendor.path('basic', file));
    try {
      expect((await vendor.install('basic', 'verify')).code).toBe(80);
      const host = await vendor.runtime('basic', 'run', '--mechanism', 'raft', '--propose', 'x');
      expect(host.code).toBe(80);
      expect(host.json.error.code).toMatch(/^HS-1[25]\d\d$|^HS-20\d\d$/);
    } finally {
      undo();
    }
    expect((await vendor.install('basic', 'verify')).code).toBe(0);
  });

  it('is repaired by the next installation', async () => {
    flip(vendor.path('basic', 'current/plugins/raft/plugin.mjs'));
    expect((await vendor.install('basic', 'verify')).code).toBe(80);
    expect((await vendor.install('basic', '--tier', 'Basic')).code).toBe(0);
    expect((await vendor.install('basic', 'verify')).code).toBe(0);
  });
});

describe('upgrade and rollback', () => {
  it('an upgrade changes only the new plugin, and validate passes after its rollback', async () => {
    const before = readlinkSync(vendor.path('basic', 'current'));
    await vendor.publish('build', 'raft', '--version', RAFT.next);
    await vendor.publish('publish');
    const upgraded = await vendor.install('basic', 'upgrade');
    expect(upgraded.code).toBe(0);
    expect(upgraded.json.changes.filter((change: { action: string }) => change.action !== 'keep')).toMatchObject([
      { id: 'raft', from: RAFT.current, to: RAFT.next },
    ]);
    expect((await vendor.install('basic', 'rollback')).code).toBe(0);
    expect(readlinkSync(vendor.path('basic', 'current'))).toBe(before);
    expect((await vendor.install('basic', 'validate')).code).toBe(0);
  });

  it('a quarantined version is neither served nor loaded any more', async () => {
    await vendor.publish(
      'yank',
      `raft@${RAFT.next}`,
      '--level',
      'quarantine',
      '--reason',
      'loses writes',
      '--use',
      RAFT.current,
    );
    const url = `${vendor.address}/@hypersync/mechanism-raft/-/mechanism-raft-${RAFT.next}.tgz`;
    const headers = { authorization: `Bearer ${readFileSync(pro, 'utf8').trim()}` };
    expect((await fetch(url, { headers })).status).toBe(410);
    expect(await (await fetch(url, { headers })).text()).toContain('loses writes');
    expect((await vendor.install('basic', 'upgrade')).code).toBe(0);
    expect(
      (await vendor.install('basic', 'verify')).json.plugins.find((plugin: { id: string }) => plugin.id === 'raft')
        .version,
    ).toBe(RAFT.current);
  });
});

describe('without a network', () => {
  it('an offline bundle installs and validates PRO without contacting the registry', async () => {
    const file = vendor.path('pro.tgz');
    const made = await vendor.install('carrier', 'bundle', '--tier', 'PRO', '--license', pro, '--out', file);
    expect(made).toMatchObject({ code: 0, json: { kind: 'bundle', tier: 'pro', artifacts: 10 } });
    const alone = await vendor.withoutNetwork(async () => [
      (await vendor.install('isolated', '--tier', 'PRO', '--license', pro, '--offline', file)).code,
      (await vendor.install('isolated', 'validate')).code,
    ]);
    expect(alone).toEqual({ result: [0, 0], knocks: 0 });
    expect(plugins('isolated')).toEqual(PRO);
    // That the door is there at all.
    const asking = await vendor.withoutNetwork(() => vendor.install('other', '--tier', 'CORE'));
    expect(asking.result.code).toBe(69);
    expect(asking.knocks).toBeGreaterThan(0);
  });
});
