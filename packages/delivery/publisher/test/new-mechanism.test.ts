// @module-tag slow
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { buildPackages, ownCheckout, publish } from '../src/index.ts';
import { runCli, runSigning } from './run-cli.ts';
import { readTree, vendorThat, type VendorBox } from './test-vendor.ts';

let vendor: VendorBox;
let folder = '';
beforeEach(async () => {
  vendor = await vendorThat('built');
  folder = join(vendor.box, 'my projects', 'register');
});
afterEach(() => vendor.remove());

const create = (name: string, ...flags: string[]) => runCli(vendor, ['new', '--out', folder, ...flags, '--', name]);
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

describe('hyper-publish new', () => {
  it('writes a folder that builds without node_modules, also for a name that is a YAML keyword', async () => {
    const created = await create('null', '--output', 'json');
    expect(created.json()).toMatchObject({ id: 'null', directory: folder, files: [...readTree(folder).keys()].sort() });
    expect(read('.npmrc')).toBe('@hypersync:registry=https://registry.acme.example/\n');
    expect(created.stderr).toContain('The SDK is not on the registry yet');
    const [built] = await buildPackages(vendor.workspace, { source: ownCheckout(), only: [folder] });
    expect(built).toMatchObject({ name: '@hypersync/mechanism-null', version: '0.1.0' });
  });

  it('depends on the newest published SDK that is not recalled', async () => {
    const manifest = { name: '@hypersync/testkit', exports: { '.': './index.ts' }, hypersync: { kind: 'library' } };
    const testkit = join(vendor.checkout, 'packages/sdk/testkit');
    mkdirSync(testkit, { recursive: true });
    writeFileSync(join(testkit, 'package.json'), JSON.stringify(manifest));
    writeFileSync(join(testkit, 'index.ts'), 'export const tests: number = 1;\n');
    writeFileSync(join(vendor.checkout, 'tsconfig.json'), '{}');
    for (const version of ['4.0.0', '5.0.0']) {
      await vendor.build(version, ['sdk']);
      await publish(vendor.workspace, vendor.passphrase);
    }
    const recall = await runSigning(
      vendor,
      'yank',
      '@hypersync/testkit@5.0.0',
      '--level',
      'warn',
      '--reason',
      'Faulty.',
    );
    expect(recall.code, recall.stderr).toBe(0);
    expect(await create('register')).toMatchObject({ code: 0, stderr: '' });
    expect(JSON.parse(read('package.json'))).toMatchObject({ devDependencies: { '@hypersync/testkit': '^4.0.0' } });
  });

  it('needs either a workspace or a registry', async () => {
    expect(await create('register', '-w', vendor.box)).toMatchObject({
      code: 78,
      stderr: expect.stringContaining('--registry'),
    });
    expect((await create('register', '-w', vendor.box, '--registry', 'https://other.example/a;b')).code).toBe(0);
    expect(read('.npmrc')).toBe('@hypersync:registry=https://other.example/a\\;b/\n');
  });

  it.each(['other.example', 'file:///tmp', 'https://:secret@other.example', 'https://other.example/?token=secret'])(
    'refuses the registry %s without printing it',
    async (registry) => {
      const { code, stderr } = await create('register', '--registry', registry);
      expect([code, stderr.includes('secret'), existsSync(folder)]).toEqual([64, false, false]);
    },
  );

  it.each(['', 'a', 'Register', '../up', 'a b', "a'b", '-a', 'a-', '1a', 'a'.repeat(49), 'raft', 'client'])(
    'refuses the name "%s"',
    async (name) => {
      expect(await create(name)).toMatchObject({ code: 64, stderr: expect.stringContaining('HS-1770') });
      expect(existsSync(folder)).toBe(false);
    },
  );

  it('fills an empty folder, and changes nothing in one that has files', async () => {
    mkdirSync(folder, { recursive: true });
    expect((await create('first')).code).toBe(0);
    const before = readTree(folder);
    expect(await create('second')).toMatchObject({ code: 64, stderr: expect.stringContaining('HS-1771') });
    expect(readTree(folder)).toEqual(before);
  });

  it('reports a folder that cannot be created', async () => {
    writeFileSync(join(vendor.box, 'my projects'), 'a file');
    expect((await create('register')).stderr).toContain(`Cannot write ${folder}`);
  });
});
