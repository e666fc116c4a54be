import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ownCheckout } from '../../packages/delivery/publisher/src/own-checkout.ts';
import { replaceIn } from '../../packages/delivery/publisher/test/mechanism-folder.ts';
import { serveCluster } from '../../packages/runtime/client/test/served-cluster.ts';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { serveRegistryInProcess } from '../harness/in-process.ts';
import { runToCompletion, type CompletedProcess } from '../harness/process.ts';
import { Vendor } from './harness/vendor.ts';

/** npm cannot reach the public registry here, so the checkout supplies the tools. */
const NODE_TYPES = ['--typeRoots', join(ownCheckout(), 'node_modules/@types')];
const TSC = join(ownCheckout(), 'node_modules/typescript/bin/tsc');

let vendor: Vendor;
let stopRegistry: () => Promise<void>;
let registry = '';
let mechanism = '';

/** Runs a program with an empty npm cache and no settings. The vendor's registry is the only one that npm knows. */
function runIn(cwd: string, program: string, ...args: string[]): Promise<CompletedProcess> {
  const env = {
    PATH: `${join(ownCheckout(), 'node_modules/.bin')}:${process.env['PATH']}`,
    HOME: vendor.path('home'),
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    npm_config_registry: `${registry}/no-public-packages/`,
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };
  return runToCompletion(program, args, { cwd, env });
}

async function succeedIn(cwd: string, program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runIn(cwd, program, ...args);
  expect(code, `${program} ${args.join(' ')}\n${stdout}${stderr}`).toBe(0);
  return stdout;
}

async function checkSources(folder: string): Promise<void> {
  await succeedIn(folder, 'npm', 'run', 'typecheck', '--', ...NODE_TYPES);
  await succeedIn(folder, 'npm', 'run', 'lint');
}

const installedIn = (folder: string): string[] => readdirSync(join(folder, 'node_modules/@hypersync'));

beforeAll(async () => {
  vendor = await Vendor.create();
  const port = String(await freePort());
  registry = `http://127.0.0.1:${port}`;
  const flags = ['--tree', vendor.path('vendor/tree'), '--port', port, '--origin', registry];
  stopRegistry = await serveRegistryInProcess(flags, { clock: systemClock, env: {} });
  mechanism = vendor.path('my-register');
  await vendor.publish('new', 'my-register', '--out', mechanism, '--registry', registry);
  await succeedIn(mechanism, 'npm', 'install');
});
afterAll(async () => {
  await stopRegistry();
  await vendor.close();
});

describe('a new mechanism', () => {
  it('gets its packages from the vendor’s registry alone', () => {
    expect(installedIn(mechanism)).toEqual(['base', 'consensus-kit', 'governance', 'interface', 'testkit']);
  });

  it('fails the compliance suite if it does not wait for a majority', async () => {
    const broken = vendor.path('broken');
    cpSync(mechanism, broken, { recursive: true });
    replaceIn(join(broken, 'src/replica.ts'), '!this.#members.hasMajority(answered)', 'answered.length < 1');
    const { code, stdout } = await runIn(broken, process.execPath, '--test', 'test/compliance.test.ts');
    expect(code).toBe(1);
    expect(stdout).toContain('linearizability');
    expect(stdout).toMatch(/HYPERSYNC_SEED=\d+ npm test/);
  });

  it('fails its tests with the source line if it uses Buffer on a message, and has no upgrade to test yet', async () => {
    const broken = vendor.path('buffer');
    cpSync(mechanism, broken, { recursive: true });
    replaceIn(join(broken, 'src/replica.ts'), 'decodeMessage(bytes)', 'decodeMessage(Buffer.from(bytes))');
    const line =
      readFileSync(join(broken, 'src/replica.ts'), 'utf8')
        .split('\n')
        .findIndex((text) => text.includes('Buffer')) + 1;
    const { code, stdout } = await runIn(broken, process.execPath, '--test', 'test/sandbox.test.ts');
    expect(code).toBe(1);
    expect(stdout).toMatch(new RegExp(`Buffer is not defined.*src/replica.ts:${line}\\b`));
    expect(stdout).toContain('no version is published');
  });

  it('is tested beside its published version', async () => {
    const folder = vendor.path('second');
    await vendor.publish('new', 'second', '--out', folder, '--registry', registry);
    cpSync(join(mechanism, 'node_modules'), join(folder, 'node_modules'), { recursive: true });
    await vendor.publish('build', folder);
    await vendor.publish('publish');
    for (const file of ['src/index.ts', 'src/index.ts', 'mechanism.yaml'])
      replaceIn(join(folder, file), 'resendMs', 'retryMs');
    await expect.poll(async () => (await fetch(`${registry}/@hypersync/mechanism-second`)).status).toBe(200);
    const { code, stdout } = await runIn(folder, process.execPath, '--test', '--test-name-pattern', 'previous build');
    expect([code, stdout]).toEqual([1, expect.stringContaining('rejects the previous setting "resendMs"')]);
  });

  it('has the types and the code of every entry point of the SDK', async () => {
    const specifiers = installedIn(mechanism).flatMap((id) => {
      const manifest = readFileSync(join(mechanism, 'node_modules/@hypersync', id, 'package.json'), 'utf8');
      const subpaths = Object.keys((JSON.parse(manifest) as { exports: object }).exports);
      return subpaths
        .filter((path) => !/^\.\/(package\.json|internal)/.test(path))
        .map((path) => join('@hypersync', id, path));
    });
    const imports = specifiers.map((specifier, index) => `export * as entry${index} from '${specifier}';\n`);
    await checkSources(mechanism);
    writeFileSync(join(mechanism, 'entries.ts'), imports.join(''));
    await succeedIn(
      mechanism,
      process.execPath,
      TSC,
      '--noEmit',
      '--strict',
      '--module',
      'nodenext',
      '--lib',
      'es2026,dom',
      'entries.ts',
    );
    await succeedIn(mechanism, process.execPath, 'entries.ts');
  });

  it('passes the type check and the linter if it starts from the keyed template', async () => {
    const keyed = vendor.path('my-map');
    await vendor.publish('new', 'my-map', '--keyed', '--out', keyed, '--registry', registry);
    cpSync(join(mechanism, 'node_modules'), join(keyed, 'node_modules'), { recursive: true });
    await checkSources(keyed);
  });

  it('builds to the same bytes with and without node_modules', async () => {
    const bare = vendor.path('bare');
    cpSync(mechanism, bare, { recursive: true, filter: (path) => basename(path) !== 'node_modules' });
    const { json } = await vendor.publish('build', mechanism, bare, '--output', 'json');
    expect(json.packages).toEqual([json.packages[1], json.packages[0]]);
  });
});

const APPLICATION = `
import { HyperSyncError } from '@hypersync/base';
import { connect, type Found } from '@hypersync/client';

declare const process: { readonly argv: readonly string[] };

const client = connect({ addresses: process.argv.slice(2), insecure: true });
await client.propose('color', 'blue');
const { value }: Found = await client.read('color');
// @ts-expect-error A value is not a number, which shows that the types are not any.
const wrong: number | undefined = value;
const refusal = await client.propose('k'.repeat(5000), 'blue').catch((error: unknown) => error);
console.log(value?.text(), refusal instanceof HyperSyncError);
client.close();
`;

it('an application talks to a cluster with the client package, without the runtime', async () => {
  const folder = vendor.path('application');
  mkdirSync(folder);
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'main.ts'), APPLICATION);
  await succeedIn(folder, 'npm', 'install', '@hypersync/client', `--@hypersync:registry=${registry}`);
  expect(installedIn(folder)).toEqual(['base', 'client', 'interface']);
  await succeedIn(folder, process.execPath, TSC, '--strict', '--module', 'nodenext', '--noEmit', 'main.ts');
  await using cluster = await serveCluster('raft', 3);
  expect(await succeedIn(folder, process.execPath, 'main.ts', ...cluster.addresses)).toBe('blue true\n');
});

const COMMONJS_TEST = `
import testing = require('@hypersync/testing');

async function main(): Promise<void> {
  const cluster: testing.TestCluster = await testing.startTestCluster();
  // @ts-expect-error The members are names, which shows that the types are not any.
  const wrong: readonly number[] = cluster.members;
  await cluster.connect().kv.put('color', 'blue');
  await cluster.stop();
  // Node.js lists a closed handle until the end of the event loop's turn.
  await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
  console.log(process.getActiveResourcesInfo().filter((name) => /TCP|Worker|Port/.test(name)));
}
void main();
`;

describe('the test package', () => {
  let folder = '';
  beforeAll(async () => {
    folder = vendor.path('tested');
    mkdirSync(folder);
    writeFileSync(join(folder, 'package.json'), '{}');
    const flags = ['--save-dev', '--ignore-scripts', `--@hypersync:registry=${registry}`];
    await succeedIn(folder, 'npm', 'install', '@hypersync/testing', ...flags);
  });

  it('runs the tests of the guide without a license or an installation', async () => {
    expect(installedIn(folder)).toEqual(['runtime', 'testing']);
    const guide = readFileSync(join(ownCheckout(), 'packages/docs/applications/testing.md'), 'utf8');
    for (const [, name = '', code = ''] of guide.matchAll(/```js\n\/\/ (\S+)\n([^]*?)```/g))
      writeFileSync(join(folder, name), code);
    const output = await succeedIn(folder, process.execPath, '--test', '--test-reporter=tap', '--test-concurrency=1');
    expect(output).toContain('# pass 3');
  });

  it('works from CommonJS with its types, and leaves no handle open', async () => {
    writeFileSync(join(folder, 'main.cts'), COMMONJS_TEST);
    await succeedIn(
      folder,
      process.execPath,
      TSC,
      '--strict',
      '--module',
      'node16',
      '--types',
      'node',
      ...NODE_TYPES,
      'main.cts',
    );
    expect(await succeedIn(folder, process.execPath, 'main.cjs')).toBe('[]\n');
  });

  it.each([
    ['@hypersync/mechanism-simple-bft/plugin.mjs', 'HS-2003'],
    ['@hypersync/runtime/worker.mjs', 'HS-2003'],
    ['@hypersync/mechanism-simple-bft/bundle', 'HS-12'],
    ['policy.json', 'HS-12'],
  ])('refuses its release if %s was modified', async (name, code) => {
    const path = join(folder, 'node_modules/@hypersync/testing/release.json');
    const original = readFileSync(path, 'utf8');
    onTestFinished(() => writeFileSync(path, original));
    const release = JSON.parse(original) as { files: Record<string, string> };
    release.files[name] = btoa(`${atob(release.files[name]!)} `);
    writeFileSync(path, JSON.stringify(release));
    const program =
      "require('@hypersync/testing').startTestCluster().then((one) => one.stop(), (e) => console.log(e.code))";
    expect(await succeedIn(folder, process.execPath, '-e', program)).toContain(code);
  });
});
