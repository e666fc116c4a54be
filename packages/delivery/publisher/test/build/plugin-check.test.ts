// @module-tag slow
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { fromUtf8, toUtf8 } from '@hypersync/base';
import { PluginWorker } from '@hypersync/sandbox';
import { packArtifact } from '../../src/build/artifact.ts';
import { pluginModuleIn } from '../../src/build/tarball.ts';
import { storeBuild } from '../../src/builds.ts';
import { buildPackages, ownCheckout, publish, type StoredBuild } from '../../src/index.ts';
import { replaceIn } from '../mechanism-folder.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;

describe('the build of a mechanism from the template', () => {
  let folder = '';
  const notes: string[] = [];
  beforeAll(async () => {
    vendor = await vendorThat('built');
    folder = join(vendor.box, 'my map');
    await runCli(vendor, ['new', 'my-map', '--keyed', '--out', folder]);
    cpSync(join(folder, 'src/index.ts'), join(folder, 'src/template.ts'));
  });
  afterAll(() => vendor.remove());

  /** Builds the template with `top` in the first line, and `step` in the fifth, where each step begins. */
  async function build({ top = '', step = '', members = '' }): Promise<StoredBuild> {
    writeFileSync(
      join(folder, 'src/index.ts'),
      `import template from './template.ts'; ${top}
      export default { ...template, ${members} create(init, image) {
        const replica = template.create(init, image), step = replica.step.bind(replica);
        replica.step = (now, inputs) => {
          ${step}
          return step(now, inputs);
        };
        return replica;
      } };`,
    );
    const workspace = { ...vendor.workspace, onProgress: ({ detail }: { detail: string }) => void notes.push(detail) };
    return (await buildPackages(workspace, { source: ownCheckout(), only: [folder] }))[0]!;
  }

  function install(name: string, code: string): void {
    mkdirSync(join(folder, 'node_modules', name), { recursive: true });
    const manifest = { name, version: '1.0.0', license: 'MIT', type: 'module', main: 'main.js' };
    writeFileSync(join(folder, 'node_modules', name, 'package.json'), JSON.stringify(manifest));
    writeFileSync(join(folder, 'node_modules', name, 'main.js'), code);
  }

  it.each([
    ['for (const input of inputs) if (input.t === "message") Buffer.from(input.bytes);', 'Buffer is not defined'],
    ['console.log(now);', 'console is not defined'],
    ['inputs = structuredClone(inputs);', 'structuredClone is not defined'],
    ['now = Date.now() * 1000;', 'Date is not defined'],
    ['if (inputs.length > 0) throw new Error("to do");', 'to do'],
  ])('names the file and line of %s', async (step, words) => {
    const message = expect.stringContaining(`"${words}" at ${join(folder, 'src/index.ts')}:5.`);
    await expect(build({ step })).rejects.toMatchObject({ code: 'HS-2099', message });
  });

  it.each(['Buffer', 'Date', 'Math.random', 'setTimeout', 'console'])(
    'finds %s in code that the check does not reach',
    async (name) => {
      const message = `${join(folder, 'src/index.ts')}:5 uses ${name}, which the sandbox does not have.`;
      await expect(build({ step: `if (inputs.length > 99999) now = ${name}(now);` })).rejects.toMatchObject({
        message,
      });
    },
  );

  it('finds such a global behind a cast of globalThis', async () => {
    const step = 'if (inputs.length > 99999) now = (globalThis as any).Buffer.from(now);';
    await expect(build({ step })).rejects.toThrow(/index\.ts:5 uses (globalThis\.)?Buffer/);
  });

  it('accepts such a name for a variable, in a comment, and after a test for it', async () => {
    const top =
      "const process = (x) => x; /* Buffer */ const log = typeof console === 'object' ? console.log : process;";
    await expect(build({ top, step: 'log(process(now));' })).resolves.toMatchObject({ mechanism: 'my-map' });
  });

  it.each([
    [
      'generates code when it is loaded',
      "const root = Function('return this')();\nexport const use = () => root;",
      'HS-1708',
    ],
    [
      'imports a module of Node.js',
      "import { createRequire } from 'module';\nexport const use = createRequire;",
      'HS-1708',
    ],
  ])('names the file and line of a library that %s', async (_, code, error) => {
    install('library', `// A library.\n${code}\n`);
    const message = expect.stringContaining(`${join(folder, 'node_modules/library/main.js')}:2`);
    const building = build({ top: "import { use } from 'library';", step: 'inputs.forEach(use);' });
    await expect(building).rejects.toMatchObject({ code: error, message });
  });

  it('names both the line of a library that reads the clock and the line that calls it', async () => {
    install('library', 'export function stamp() {\n  return Date.now();\n}\n');
    await expect(build({ top: "import { stamp } from 'library';", step: 'now = stamp();' })).rejects.toThrow(
      `${join(folder, 'node_modules/library/main.js')}:2, called from ${join(folder, 'src/index.ts')}:5.`,
    );
  });

  it('says to install a library that is missing', async () => {
    await expect(build({ top: "import 'absent';" })).rejects.toMatchObject({
      code: 'HS-1708',
      message: expect.stringContaining(`absent (at ${join(folder, 'src/index.ts')}:1)`),
      hint: expect.stringContaining('npm install'),
    });
  });

  it('refuses a plugin without heritage', async () => {
    await expect(build({ members: 'heritage: undefined,' })).rejects.toThrow(/has no heritage.*index\.ts/);
  });

  it('accepts the text "import ("', async () => {
    const step = "/** Handles an import (from a backup). */ if (!/^imp.rt .x.$/.test('import (x)')) throw new Error();";
    const code = fromUtf8(pluginModuleIn((await build({ step })).tarball));
    expect(code).toContain('import (x)');
  });

  it('notes a feature version that does not exist', async () => {
    const top = 'const capabilities = { ...template.descriptor.capabilities, maxFeatureVersion: 99 };';
    await build({ top, members: 'descriptor: { ...template.descriptor, capabilities },' });
    expect(notes).toContainEqual(expect.stringMatching(/maxFeatureVersion 99.*formats/));
  });
});

describe('a published vendor', () => {
  /** Stores its values in a way that the first version cannot read. */
  const NEW_RECORD = `plugin.create = (init, image) => {
    const values = [...image].filter(([key]) => key !== '0');
    const node = create(init, new Map(values));
    const persist = [{ token: 0, sync: false, writes: [{ op: 'put', key: '0', value: Uint8Array.of(1) }] }];
    return { ...node, step: (now, inputs) => ((fx) => ({ ...fx, persist: [...persist, ...fx.persist] }))(node.step(now, inputs)) };
  };\n`;

  beforeEach(async () => void (vendor = await vendorThat('published')));
  afterEach(() => {
    vi.restoreAllMocks();
    vendor.remove();
  });

  /** Stores a build as a released publisher did, without a check and its record. */
  async function storeUnchecked(version: string, text: string): Promise<void> {
    const { checked: _, ...built } = (await vendor.build(version, ['gossip']))[0]!;
    const module = toUtf8(fromUtf8(pluginModuleIn(built.tarball)) + text);
    const files = new Map([
      ['package.json', toUtf8(JSON.stringify(built.manifest))],
      ['descriptor.json', toUtf8('{}')],
      ['plugin.mjs', module],
    ]);
    storeBuild(vendor.workspace, { ...built, ...(await packArtifact(built, files)) });
  }

  it('pays for no check of code that has passed, even under a new version', async () => {
    const open = vi.spyOn(PluginWorker.prototype, 'open');
    await vendor.build('1.0.1', ['gossip']);
    await publish(vendor.workspace, vendor.passphrase);
    // Only the descriptor is read.
    expect(open).toHaveBeenCalledTimes(1);
  });

  it('can publish a build without a record only if it passes then', async () => {
    await storeUnchecked('1.0.1', 'console.log(1);\n');
    await expect(publish(vendor.workspace, vendor.passphrase)).rejects.toMatchObject({ code: 'HS-2008' });
    await storeUnchecked('1.0.1', '// Nothing is wrong.\n');
    await expect(publish(vendor.workspace, vendor.passphrase)).resolves.toMatchObject({ written: true });
  });

  it.each([
    ['a release', []],
    ['a hotfix', ['gossip@1.1.0']],
  ])('cannot publish %s that the previous version cannot run beside', async (_, only) => {
    vendor.addMechanism('gossip', NEW_RECORD);
    await vendor.build('1.1.0', ['gossip']);
    await expect(publish(vendor.workspace, vendor.passphrase, { only })).rejects.toMatchObject({
      code: 'HS-2099',
      message: expect.stringMatching(/from gossip@1\.0\.0 to gossip@1\.1\.0.*in the rollback of "n1"/),
    });
  });

  it('cannot let a channel skip the version between two that cannot run together', async () => {
    await runSigning(vendor, 'channel', 'set', 'lts', '1');
    for (const [version, min, max] of [
      ['1.1.0', 1, 2],
      ['1.2.0', 2, 2],
    ] as const) {
      vendor.addMechanism(
        'gossip',
        `descriptor.formats = { min: ${min}, max: ${max} };\ndescriptor.capabilities.maxFeatureVersion = 5;\n`,
      );
      await vendor.build(version, ['gossip']);
      await publish(vendor.workspace, vendor.passphrase);
    }
    const moved = await runSigning(vendor, 'channel', 'set', 'lts', '3');
    expect(moved.code).not.toBe(0);
    expect(JSON.stringify(moved)).toMatch(/from gossip@1\.0\.0 to gossip@1\.2\.0.*no format in common/);
  });

  it("cannot publish code that fails with one tier's settings, whether the code or the settings come first", async () => {
    const failsWith = (value: number) =>
      `plugin.create = (init, image) => (init.config.deltaMs === ${value} && console.log(), create(init, image));\n`;
    vendor.addMechanism('simple-bft', failsWith(100));
    await expect(vendor.build('1.1.0', ['simple-bft'])).rejects.toThrow('console is not defined');

    vendor.addMechanism('simple-bft', failsWith(101));
    await vendor.build('1.1.0', ['simple-bft']);
    await publish(vendor.workspace, vendor.passphrase);
    await runCli(vendor, ['tiers', 'export']);
    replaceIn(join(vendor.workspace.directory, 'manifests/tier-overrides.yaml'), 'deltaMs: 100', 'deltaMs: 101');
    await expect(publish(vendor.workspace, vendor.passphrase)).rejects.toThrow('console is not defined');
  });

  it('can replace a version that it has blocked with one that cannot run beside it', async () => {
    vendor.addMechanism('gossip', NEW_RECORD);
    await vendor.build('1.1.0', ['gossip']);
    await runSigning(vendor, 'yank', 'gossip@1.0.0', '--level', 'block', '--reason', 'loses writes');
    const { plan } = await publish(vendor.workspace, vendor.passphrase);
    expect(JSON.stringify(plan)).toContain('could not upgrade from gossip@1.0.0');
  });
});
