import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildPlugin, buildRuntime } from '../../src/build/artifact.ts';
import { bundle } from '../../src/build/bundle.ts';
import { withSandbox } from '../../src/build/plugin-sandbox.ts';
import { packTarball } from '../../src/build/tarball.ts';
import { toyPlugin } from '../toy-plugin.ts';

let box = '';
const checkouts: string[] = [];

/** A minimal checkout: one plugin that uses a shared package, and a runtime with an anchor and a lazy chunk. */
function makeCheckout(folder: string): string {
  const write = (path: string, text: string): void => {
    mkdirSync(join(folder, path, '..'), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
  write('LICENSE', 'license text\n');
  write(
    'node_modules/kit/package.json',
    '{"name":"kit","version":"2.0.0","license":"MIT","type":"module","exports":"./index.js"}',
  );
  write('node_modules/kit/index.js', 'export const kit = (x) => x + 1;\nexport const unused = 7;\n');
  write(
    'plugin/package.json',
    '{"name":"@hypersync/mechanism-toy","version":"1.0.0","license":"Apache-2.0","type":"module"}',
  );
  write('plugin/README.md', '# toy\n');
  write('plugin/src/index.ts', `import { kit } from 'kit';\n${toyPlugin('toy')}plugin.kit = kit;\n`);
  write(
    'cli/package.json',
    '{"name":"@hypersync/cli","version":"0.3.0","type":"module","hypersync":{"kind":"runtime","entries":{"runtime":"src/main.ts","worker":"src/worker.ts"}}}',
  );
  write('cli/README.md', '# cli\n');
  write('cli/src/anchor.ts', 'export const anchor: { vendor: string } | null = null;\n');
  write('cli/src/offer.ts', 'export const offer = (): { tiers: string[] } => ({ tiers: [] });\n');
  write(
    'cli/src/main.ts',
    "import { anchor } from './anchor.ts';\nimport { offer } from './offer.ts';\nconsole.log(anchor?.vendor, offer().tiers);\nconst { late } = await import('./late.ts');\nlate();\n",
  );
  write(
    'cli/src/late.ts',
    "import { readFileSync } from 'node:fs';\nexport const late = (): number => readFileSync('/dev/null').length;\n",
  );
  write('cli/src/worker.ts', 'postMessage(1);\n');
  return folder;
}

beforeAll(() => {
  box = mkdtempSync(join(tmpdir(), 'hypersync-build-'));
  checkouts.push(makeCheckout(join(box, 'one')));
  cpSync(join(box, 'one'), join(box, 'another place'), { recursive: true });
  checkouts.push(join(box, 'another place'));
});
afterAll(() => rmSync(box, { recursive: true, force: true }));

const [FIRST, SECOND] = [0, 1].map((index) => () => checkouts[index] ?? '') as [() => string, () => string];
const plugin = (checkout: string, version?: string) =>
  withSandbox((sandbox) =>
    buildPlugin({
      checkout,
      directory: join(checkout, 'plugin'),
      sandbox,
      settings: null,
      ...(version === undefined ? {} : { version }),
    }),
  );
const runtime = (checkout: string) =>
  buildRuntime({
    checkout,
    directory: join(checkout, 'cli'),
    name: '@hypersync/runtime',
    interfaceRange: '^1.0.0',
    anchor: '{"vendor":"Acme"}',
    offer: '{"tiers":["Gold"]}',
  });

/** Reads a tarball's files with an implementation independent of the writer. */
function untar(bytes: Uint8Array): Map<string, { text: string; mode: string; mtime: string; uid: string }> {
  const raw = gunzipSync(bytes);
  const files = new Map<string, { text: string; mode: string; mtime: string; uid: string }>();
  const field = (at: number, from: number, length: number): string =>
    raw
      .toString('latin1', at + from, at + from + length)
      .replace(/\0.*$/s, '')
      .trim();
  for (let at = 0; raw[at] !== 0;) {
    const size = Number.parseInt(field(at, 124, 12), 8);
    files.set(field(at, 0, 100), {
      text: raw.toString('utf8', at + 512, at + 512 + size),
      mode: field(at, 100, 8),
      uid: field(at, 108, 8),
      mtime: field(at, 136, 12),
    });
    at += 512 + Math.ceil(size / 512) * 512;
  }
  return files;
}

describe('a plugin', () => {
  it('is reproducible from different checkout paths', async () => {
    expect((await plugin(FIRST())).sha512).toBe((await plugin(SECOND())).sha512);
  });

  it('is one self-contained file plus metadata, without scripts or dependencies', async () => {
    const built = await plugin(FIRST());
    const files = untar(built.tarball);
    expect([...files.keys()]).toEqual(
      [
        'LICENSE',
        'README.md',
        'THIRD-PARTY-NOTICES',
        'descriptor.json',
        'package.json',
        'plugin.mjs',
        'sbom.cdx.json',
      ].map((name) => `package/${name}`),
    );
    expect(built.files.map((file) => `package/${file.path}`)).toEqual([...files.keys()]);
    expect(files.get('package/plugin.mjs')?.text).not.toMatch(/\bimport\b/);
    expect(Object.keys(JSON.parse(files.get('package/package.json')?.text ?? '') as object)).not.toEqual(
      expect.arrayContaining(['scripts']),
    );
    for (const file of files.values()) expect(file).toMatchObject({ mode: '000644', uid: '', mtime: '' });
  });

  it('has an SBOM that lists exactly the bundled dependencies', async () => {
    const sbom = JSON.parse(untar((await plugin(FIRST())).tarball).get('package/sbom.cdx.json')?.text ?? '') as {
      components: { purl: string }[];
    };
    expect(sbom.components.map((entry) => entry.purl)).toEqual(['pkg:npm/kit@2.0.0']);
  });

  it('has the requested version in both package.json and its descriptor', async () => {
    const built = await plugin(FIRST(), '1.4.0');
    const files = untar(built.tarball);
    expect(built).toMatchObject({
      name: '@hypersync/mechanism-toy',
      version: '1.4.0',
      mechanism: 'toy',
      interface: '1.0.0',
    });
    expect(JSON.parse(files.get('package/descriptor.json')?.text ?? '')).toMatchObject({ id: 'toy', version: '1.4.0' });
    expect(JSON.parse(files.get('package/package.json')?.text ?? '')).toMatchObject({ version: '1.4.0' });
  });

  it.each([
    ['an import of a Node.js module', "import 'node:fs';", 'node:fs'],
    ['an import of a missing package', "import { x } from 'nowhere'; console.log(x);", 'nowhere'],
    ['a computed import', 'const y = String(1); await import(y);', 'still imports'],
    ['a use of import.meta', 'console.log(import.meta.url);', 'import.meta'],
  ])('is refused with %s', async (_name, line, words) => {
    const checkout = makeCheckout(mkdtempSync(join(box, 'bad-')));
    writeFileSync(join(checkout, 'plugin/src/index.ts'), `${line}\nexport default { descriptor: { id: 'toy' } };\n`);
    await expect(plugin(checkout)).rejects.toMatchObject({ code: 'HS-1708', message: expect.stringContaining(words) });
  });

  it.each([
    ['capabilities.maxFeatureVersion = 0', 'maxFeatureVersion is 0; expected a whole number'],
    ['capabilities.maxFeatureVersion = 2.5', 'maxFeatureVersion is 2.5; expected a whole number'],
    ['capabilities.maxFeatureVersion = "3"', 'maxFeatureVersion is "3"; expected a whole number'],
    ['capabilities.maxFeatureVersion = Infinity', 'not plain data'],
    ['faults = { minNodes: 1 }', 'faults.model is missing'],
    ['operations = ["put"]', 'operations may contain only append'],
    ['cost = () => 1', 'not plain data'],
  ])('is refused with %s in its descriptor', async (change, words) => {
    const checkout = makeCheckout(mkdtempSync(join(box, 'bad-')));
    appendFileSync(join(checkout, 'plugin/src/index.ts'), `descriptor.${change};\n`);
    await expect(plugin(checkout)).rejects.toMatchObject({ code: 'HS-1713', message: expect.stringContaining(words) });
  });

  it('is refused under the name of another mechanism', async () => {
    const checkout = makeCheckout(mkdtempSync(join(box, 'bad-')));
    writeFileSync(join(checkout, 'plugin/package.json'), '{"name":"@hypersync/mechanism-other","version":"1.0.0"}');
    await expect(plugin(checkout)).rejects.toMatchObject({ code: 'HS-1713' });
  });
});

it('an archive never truncates a name', async () => {
  await expect(packTarball(new Map([[`${'a'.repeat(128)}.json`, new Uint8Array(1)]]))).rejects.toMatchObject({
    code: 'HS-1707',
  });
});

describe('the runtime', () => {
  it('is reproducible from different checkout paths, and has its entry points and a chunk for lazy imports', async () => {
    const [one, two] = [await runtime(FIRST()), await runtime(SECOND())];
    expect(one.sha512).toBe(two.sha512);
    const code = one.files.map((file) => file.path).filter((path) => path.endsWith('.mjs'));
    expect(code).toEqual([expect.stringMatching(/^chunk-.+\.mjs$/), 'runtime.mjs', 'worker.mjs']);
    const texts = [...untar(one.tarball)].filter(([path]) => path.endsWith('.mjs')).map(([, file]) => file.text);
    expect(texts.join('\n')).not.toMatch(/from ['"]node:/);
  });

  it('bundles each self-contained entry point into a single file', async () => {
    const checkout = makeCheckout(mkdtempSync(join(box, 'alone-')));
    const path = join(checkout, 'cli/package.json');
    writeFileSync(path, readFileSync(path, 'utf8').replace('"entries"', '"selfContained":["worker"],"entries"'));
    writeFileSync(join(checkout, 'cli/src/worker.ts'), "import { late } from './late.ts';\nlate();\n");
    const worker = untar((await runtime(checkout)).tarball).get('package/worker.mjs')?.text ?? '';
    expect(worker).toContain('readFileSync');
    expect(worker).not.toContain('./chunk-');
  });

  it('contains the files that its package.json lists, unchanged', async () => {
    const checkout = makeCheckout(mkdtempSync(join(box, 'files-')));
    const path = join(checkout, 'cli/package.json');
    const files = '"files":{"proto/a.proto":"../a.proto"}';
    writeFileSync(path, readFileSync(path, 'utf8').replace('"entries"', `${files},"entries"`));
    writeFileSync(join(checkout, 'a.proto'), 'syntax = "proto3";\n');
    const built = await runtime(checkout);
    expect(untar(built.tarball).get('package/proto/a.proto')?.text).toBe('syntax = "proto3";\n');
    expect(built.files.map((file) => file.path)).toContain('proto/a.proto');
  });

  it('has the vendor’s anchor and offer compiled in, in place of the empty ones', async () => {
    const text = [...untar((await runtime(FIRST())).tarball).values()].map((file) => file.text).join('\n');
    expect(text).toMatch(/vendor"?: ?["`]Acme["`]/);
    expect(text).toContain('{"tiers":["Gold"]}');
  });
});

describe('chunk groups', () => {
  const write = (folder: string, files: Readonly<Record<string, string>>): void => {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  };
  /** Two commands that share a library and a helper. By default, each shared set of modules gets its own chunk. */
  const make = async (together: readonly string[]): Promise<ReadonlyMap<string, string>> => {
    const folder = mkdtempSync(join(box, 'together-'));
    write(folder, {
      'main.js': "import './common.js';\nconst name = process.argv[2];\nif (name) await import('./run.js');\n",
      'common.js': 'globalThis.common = 1;\n',
      'run.js':
        "import { lib } from './lib.js';\nimport { help } from './help.js';\nlib(help);\nawait import('./rare.js');\n",
      'rare.js':
        "import { help } from './help.js';\nimport { lib } from './lib.js';\nimport { far } from './far.js';\nlib(help, far);\nawait import('./rarer.js');\n",
      'rarer.js': "import { far } from './far.js';\nimport { help } from './help.js';\nhelp(far);\n",
      'lib.js': 'export const lib = (...all) => console.log("the lib", all.length);\n',
      'help.js': 'export const help = (x) => console.log("the help", x);\n',
      'far.js': 'export const far = () => "the far";\n',
    });
    const paths = together.map((name) => join(folder, name));
    const request = {
      checkout: folder,
      entries: { main: join(folder, 'main.js') },
      replace: new Map<string, string>(),
    };
    return (await bundle({ ...request, kind: 'program', together: paths })).files;
  };
  const fileWith = (files: ReadonlyMap<string, string>, text: string): string | undefined =>
    [...files].find(([, code]) => code.includes(text))?.[0];

  it('put a module and its static imports into one chunk, without its lazy imports', async () => {
    const files = await make(['run.js']);
    const chunk = fileWith(files, 'the lib');
    expect(fileWith(files, 'the help')).toBe(chunk);
    expect(fileWith(files, 'the far')).not.toBe(chunk);
    expect(fileWith(files, 'globalThis.common')).toBe('main.mjs');
  });

  it('reuse modules from an earlier group', async () => {
    const files = await make(['help.js', 'run.js']);
    expect(fileWith(files, 'the help')).not.toBe(fileWith(files, 'the lib'));
  });
});

describe('libraries', () => {
  /** The minimal checkout with a tsconfig.json and a plugin that exports a library. */
  function withLibrary(name: string, library: string): string {
    const checkout = join(box, name);
    cpSync(FIRST(), checkout, { recursive: true });
    const options = { module: 'nodenext', target: 'es2026', strict: true, allowImportingTsExtensions: true, types: [] };
    writeFileSync(join(checkout, 'tsconfig.json'), JSON.stringify({ compilerOptions: options }));
    const path = join(checkout, 'plugin/package.json');
    const exports = { '.': './src/index.ts', './reader': './src/reader.ts', './sizes': './src/sizes.ts' };
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), exports }));
    mkdirSync(join(checkout, 'packages/base/src'), { recursive: true });
    writeFileSync(join(checkout, 'packages/base/src/index.ts'), "export { type Size as Bytes } from './size.ts';\n");
    writeFileSync(join(checkout, 'packages/base/src/size.ts'), 'export type Size = number;\nexport class Unused {}\n');
    const kit = 'export declare const kit: (x: number) => number;\nexport type Kit = 1;\n';
    writeFileSync(join(checkout, 'node_modules/kit/index.d.ts'), kit);
    writeFileSync(join(checkout, 'plugin/src/reader.ts'), library);
    writeFileSync(join(checkout, 'plugin/src/sizes.ts'), 'export const NONE = 0;\n');
    return checkout;
  }

  it('are the extra exports of a source package, bundled without imports and with only the types they need', async () => {
    const reader = [
      "import type { Bytes } from '@hypersync/base';",
      "import { kit } from 'kit';",
      '/** How long it is. */',
      'export const sizeOf = (text: string): Bytes => kit(text.length);',
    ];
    const { tarball, manifest } = await plugin(withLibrary('with library', reader.join('\n')));
    expect(manifest['exports']).toEqual({
      './reader': { types: './reader.d.ts', default: './reader.mjs' },
      './sizes': { types: './sizes.d.ts', default: './sizes.mjs' },
    });
    const files = untar(tarball);
    const text = (name: string): string => files.get(`package/${name}`)?.text ?? '';
    const code = `data:text/javascript;base64,${Buffer.from(text('reader.mjs')).toString('base64')}`;
    expect(((await import(code)) as { sizeOf(text: string): number }).sizeOf('abc')).toBe(4);
    expect(text('reader.d.ts')).toMatch(/type Size = number;.*How long it is.*const sizeOf: \(text: string\) => Size/s);
    expect(text('reader.d.ts')).not.toMatch(/Unused|import/);
  });

  it('are refused with types that come with another package', async () => {
    const foreign = withLibrary('with a foreign type', "export type { Kit } from 'kit';\n");
    await expect(plugin(foreign)).rejects.toMatchObject({
      code: 'HS-1708',
      message: expect.stringContaining('type from kit'),
    });
  });
});
