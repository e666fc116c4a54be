import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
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
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildable } from '../../packages/delivery/publisher/src/builds.ts';
import { linkInstallation } from './harness/installation.ts';
import { run, Vendor } from './harness/vendor.ts';
import { versionsOf } from './harness/versions.ts';

const RAFT = versionsOf('raft');
const CHECKOUT = fileURLToPath(new URL('../..', import.meta.url));
const CORE = ['crdt', 'gossip', 'merkle-tree', 'simple-bft', 'vector-clock'];
const ALL = buildable(CHECKOUT).filter((id) => id !== 'runtime');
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
  it.concurrent('--tier CORE without a license installs five plugins', async () => {
    expect(await vendor.install('core', '--tier', 'CORE')).toMatchObject({ code: 0, json: { tier: 'core' } });
    expect(plugins('core')).toEqual(CORE);
  });

  it.concurrent('--tier PRO with a PRO license installs nine', async () => {
    expect(await vendor.install('pro', '--tier', 'PRO', '--license', pro)).toMatchObject({
      code: 0,
      json: { tier: 'pro' },
    });
    expect(plugins('pro')).toEqual(PRO);
  });

  // Tests that change an installation repeatedly use this one, because the self-test of Basic is short.
  it.concurrent('--tier Basic with a PRO license installs seven', async () => {
    expect(await vendor.install('basic', '--tier', 'Basic', '--license', pro)).toMatchObject({ code: 0 });
    expect(plugins('basic')).toEqual([...CORE, 'quorum', 'raft'].sort());
  });

  it.concurrent('--tier "QM Imperium" with its license installs fourteen, and all of them decide', async () => {
    const { json } = await linkInstallation(vendor.path('imperium'));
    const decided = ALL.map((mechanism) => ({ mechanism, ok: true }));
    expect(json).toMatchObject({ tier: 'qm-imperium', selfTest: { runtime: { mechanisms: decided } } });
    expect(plugins('imperium')).toEqual(ALL);
  });

  it('verify names for each plugin the keys, manifest version and evidence that admitted it', async () => {
    const { code, json } = await vendor.install('pro', 'verify');
    expect(code).toBe(0);
    expect(json.manifest).toMatchObject({ role: 'tier-pro', roleVersion: 1 });
    expect(json.plugins.map((plugin: { id: string }) => plugin.id).sort()).toEqual(PRO);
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

describe.concurrent('a developer with an installation and an empty folder', () => {
  const project = (name: string, ...files: readonly (readonly [name: string, text: string])[]): string => {
    const folder = vendor.path(name);
    mkdirSync(folder);
    const typeRoots = [join(CHECKOUT, 'node_modules/@types')];
    const strict = { module: 'nodenext', lib: ['es2024'], strict: true, noEmit: true, types: ['node'], typeRoots };
    const own = [
      ['package.json', '{ "type": "module" }'],
      ['tsconfig.json', JSON.stringify({ compilerOptions: strict })],
    ] as const;
    for (const [file, text] of [...own, ...files]) writeFileSync(join(folder, file), text);
    return folder;
  };
  /** As in the guide: npm would remember the generation behind `current`, which does not stay for ever. */
  const npmInstall = (folder: string, what: string) =>
    run('sh', ['-c', 'cd "$0" && npm install --offline --no-audit --no-fund $(npm pack "$1")', folder, what]);
  const typeCheck = (folder: string) =>
    run(process.execPath, [join(CHECKOUT, 'node_modules/typescript/bin/tsc'), '-p', folder]);

  it('runs and type-checks the first program of the guide on a demo cluster', async () => {
    const guide = readFileSync(join(CHECKOUT, 'packages/docs/tutorials/first-application.md'), 'utf8');
    const [, program = ''] = /```js\n(\/\/ first\.js\n.*?)```/s.exec(guide) ?? [];
    const folder = project('first program', ['first.js', program], ['typed.ts', program]);
    expect(await npmInstall(folder, vendor.path('pro/current/runtime'))).toMatchObject({ code: 0 });
    expect(await typeCheck(folder)).toMatchObject({ code: 0, stdout: '' });

    const runtime = vendor.path('pro/current/runtime/runtime.mjs');
    const demo = spawn(process.execPath, [runtime, 'demo', '--output', 'json'], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const [line] = (await once(createInterface({ input: demo.stdout }), 'line')) as [string];
    const { client } = JSON.parse(line) as { client: { addresses: readonly string[]; folder: string } };
    const ran = await run(process.execPath, [join(folder, 'first.js'), client.addresses[0]!, client.folder]);
    demo.kill('SIGINT');
    await once(demo, 'exit');
    expect(ran).toMatchObject({ code: 0, stdout: 'read blue\nchanged to red\n', stderr: '' });
  });

  it('runs an embedded cluster, and imports the library exports of a plugin', async () => {
    const program = `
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
    const folder = project('own cluster', ['own.ts', program]);
    for (const what of ['runtime', 'plugins/tendermint'])
      expect(await npmInstall(folder, vendor.path('imperium/current', what))).toMatchObject({ code: 0 });
    expect(await typeCheck(folder)).toMatchObject({ code: 0, stdout: '' });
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
    const env = { PATH: '/usr/bin:/bin', XDG_CACHE_HOME: vendor.path('cache') };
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
  it('validate passes after each step', async () => {
    const before = readlinkSync(vendor.path('basic', 'current'));
    await vendor.publish('build', 'raft', '--version', RAFT.next);
    await vendor.publish('publish');
    const upgraded = await vendor.install('basic', 'upgrade');
    expect(upgraded.code).toBe(0);
    expect(upgraded.json.changes.filter((change: { action: string }) => change.action !== 'keep')).toMatchObject([
      { id: 'raft', from: RAFT.current, to: RAFT.next },
    ]);
    expect((await vendor.install('basic', 'validate')).code).toBe(0);
    expect((await vendor.install('basic', 'rollback')).code).toBe(0);
    expect(readlinkSync(vendor.path('basic', 'current'))).toBe(before);
    expect((await vendor.install('basic', 'validate')).code).toBe(0);
  });

  it('a second run has nothing to do', async () => {
    expect(await vendor.install('core', '--tier', 'core')).toMatchObject({ code: 0 });
    expect(await vendor.install('core', '--tier', 'core')).toMatchObject({ code: 0, json: { changed: false } });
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
  it('an offline bundle installs, verifies and validates all of PRO without contacting the registry', async () => {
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
