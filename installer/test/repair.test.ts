// @module-tag slow
import {
  chmodSync,
  cpSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { createFakeVendor, rememberSignatures, type FakeVendor } from '@hypersync/testkit';
import { beforeAll, expect, it } from 'vitest';
import { IS_LONG } from '../../test/strict.ts';
import { writeSecret } from './fixture.ts';
import { RealHost, removeAll } from './real-host.ts';

const DAY = 86_400_000;
let vendor: FakeVendor;
let license: string;
beforeAll(rememberSignatures);
beforeAll(async () => {
  vendor = await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core', 'pro'] });
  Object.assign(vendor.repository.lifetimes, { snapshot: 60, timestamp: 30 });
  vendor.publish();
  license = writeSecret(await vendor.license('pro'));
});

/** Each kind of damage. The path has been removed when it is called; `before` is its content if it was a file. */
const DAMAGE: Readonly<Record<string, (path: string, before: Buffer | null) => void>> = {
  deleted: () => {},
  overwritten: (path) => writeFileSync(path, Buffer.alloc(2000, 0xfe)),
  'cut short': (path, before) => writeFileSync(path, before?.subarray(0, before.length >> 1) ?? ''),
  'replaced by a directory': (path) => mkdirSync(join(path, 'inner'), { recursive: true }),
  'replaced by a dangling link': (path) => symlinkSync('nowhere', path),
};

/** Lists every path of an installation, with only one of the package trees and their files. */
function pathsIn(root: string, folder = ''): readonly string[] {
  const names = readdirSync(join(root, folder));
  return (folder.startsWith('store') ? names.slice(0, 1) : names).flatMap((name) => {
    const path = join(folder, name);
    return [path, ...(lstatSync(join(root, path)).isDirectory() ? pathsIn(root, path) : [])];
  });
}

interface Finding {
  readonly status: string;
  readonly fix: string;
}

/** Runs the command that a message ends with. */
async function follow(host: RealHost, advice: string, where: string): Promise<void> {
  const [program = '', ...argv] = (/run: (.*)$/.exec(advice)?.[1] ?? '').replace('FILE', license).split(' ');
  expect(program, `${where}: ${advice}`).toMatch(/hyper-install$/);
  const { code, stderr } = await host.run(...argv);
  expect(code, `${where}: ${advice}\n${stderr}`).toBe(0);
}

async function complaints(host: RealHost): Promise<readonly Finding[]> {
  const { json, stderr } = await host.json('status');
  expect(json.kind, stderr).toBe('installation-status');
  return (json.findings as Finding[]).filter(({ status }) => status !== 'pass');
}

it.each(Object.entries(DAMAGE))(
  'the suggested command repairs a path that was %s',
  async (kind, damage) => {
    const host = new RealHost(vendor);
    await host.run('--tier', 'pro', '--license', license);
    await host.run('upgrade');
    writeFileSync(join(host.root, 'journal/pending.json'), '');
    const paths = pathsIn(host.root);
    removeAll(join(host.root, 'journal/pending.json'));
    const intact = join(host.box, 'intact');
    cpSync(host.root, intact, { recursive: true, verbatimSymlinks: true });
    expect(paths).toEqual(
      expect.arrayContaining(['current', 'bin/hyper-install', 'license/license.jwt', 'lock/write']),
    );

    // The scheduled run tries every kind on every path. In other runs, the kinds take turns.
    const turn = Object.keys(DAMAGE).indexOf(kind);
    for (const name of paths.filter((_, index) => IS_LONG || (index + turn) % 2 === 0)) {
      removeAll(host.root);
      cpSync(intact, host.root, { recursive: true, verbatimSymlinks: true });
      const path = join(host.root, name);
      const before = lstatSync(path, { throwIfNoEntry: false })?.isFile() === true ? readFileSync(path) : null;
      chmodSync(dirname(path), 0o755);
      removeAll(path);
      damage(path, before);

      const [first] = await complaints(host);
      const named = first?.fix.startsWith('Run hyper-install prune') === true ? 'run: hyper-install prune' : first?.fix;
      // Damage that has no effect on the installed software need not be reported, but it must not block an upgrade.
      await follow(host, named ?? 'run: hyper-install upgrade', name);
      expect(await complaints(host), name).toEqual([]);
    }
  },
  120_000,
);

it('verify suggests a repair command with the tier, the root and the mirror, but no credentials', async () => {
  const host = new RealHost(vendor);
  await host.run('--tier', 'pro', '--license', license);
  removeAll(join(host.root, 'current'));
  host.overrides = { ...host.overrides, env: { HYPERSYNC_REGISTRY: 'https://me:secret@mirror.example/npm/' } };
  const { hint } = (await host.json('verify', '--root', host.root)).json.error;
  expect(hint).toContain(`/bin/hyper-install --tier pro --root ${host.root} --registry https://mirror.example/npm`);
});

it('repairs during the grace period, even if the damage hides what was installed', async () => {
  const host = new RealHost(vendor);
  await host.run('--tier', 'pro', '--license', writeSecret(await vendor.license('pro', { expires: vendor.now + DAY })));
  host.clock.set(vendor.now + 2 * DAY);
  removeAll(join(host.root, 'generations'));
  await follow(host, (await host.json('verify')).json.error.hint, 'generations');
  expect((await host.json('verify')).json).toMatchObject({ ok: true, tier: 'pro' });
});

it('says why it writes a generation again, and does not offer a rollback to the damaged one', async () => {
  const host = new RealHost(vendor);
  await host.run('--tier', 'core');
  chmodSync(join(host.root, 'generations/1'), 0o755);
  removeAll(join(host.root, 'generations/1/runtime'));
  expect((await host.run('plan')).stdout).toMatch(/write the generation again: .*runtime is missing/);
  expect(await host.run('upgrade')).toMatchObject({ code: 0, stdout: expect.not.stringContaining('rollback') });
});

it('does not suggest a repair that would leave an inactive generation damaged', async () => {
  const host = new RealHost(vendor);
  await host.run('--tier', 'core');
  await host.run('--tier', 'pro', '--license', license);
  chmodSync(join(host.root, 'generations/1'), 0o755);
  removeAll(join(host.root, 'generations/1/seal.json'));
  await follow(host, (await host.json('rollback', '--to', '1')).json.error.hint, 'seal.json');
  expect((await host.json('generations')).json.generations).toMatchObject([{ id: 2 }]);
});
