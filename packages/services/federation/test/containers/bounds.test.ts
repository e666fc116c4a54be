import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { DeployPatch } from '../../src/containers/deploy-request.ts';
import { LABELS } from '../../src/containers/engine/labels.ts';
import type { DeployBounds } from '../../src/containers/spec/bounds.ts';
import { HostPaths } from '../../src/containers/spec/host-paths.ts';
import { failure, IMAGE, standInRig } from './handover-rig.ts';

const MIB = 2 ** 20;

async function within(bounds: DeployBounds) {
  const { rig, standIn } = await standInRig();
  const { handover } = await rig.leader('a', 1, { bounds });
  const deploy = (fields: Partial<DeployPatch>) => handover.deploy({ image: IMAGE, ...fields });
  const expectRefusal = async (fields: Partial<DeployPatch>, reason: RegExp): Promise<void> => {
    const before = structuredClone(standIn.containers);
    await expect(deploy(fields)).rejects.toMatchObject(failure('HS-2552', reason));
    expect(standIn.containers).toEqual(before);
  };
  return { rig, standIn, deploy, expectRefusal };
}

const mount = (source: string, readOnly = false) => ({ volumes: [{ source, target: '/data', readOnly }] });

function makeFolders(): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'bounds-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['data/app', 'data/config', 'data-private']) mkdirSync(join(root, folder), { recursive: true });
  symlinkSync('../data-private', join(root, 'data/out'));
  symlinkSync('config', join(root, 'data/in'));
  return root;
}

describe('a host path', () => {
  it('is refused by default, unless the container already has the same access to it', async () => {
    const { rig, deploy, expectRefusal } = await within({});
    await expectRefusal(mount('/srv', true), /host path/);
    await rig.runApp({ Mounts: [{ Type: 'bind', Source: '/srv', Target: '/data', ReadOnly: true }] });
    await deploy(mount('/srv', true));
    await expectRefusal(mount('/srv'), /host path/);
  });

  it('must resolve to a place within an allowed path', async () => {
    const root = makeFolders();
    const { rig, deploy, expectRefusal } = await within({ hostPaths: [`${root}/data/`, `${root}/data/config:ro`] });
    for (const path of ['', 'data-private', 'data/out', 'data/out/new', 'data/absent'])
      await expectRefusal(mount(join(root, path)), /neither/);
    for (const path of ['data/config', 'data/in']) await expectRefusal(mount(join(root, path)), /readOnly/);
    await deploy(mount(`${root}/data/in`, true));
    expect((await rig.app()).mounts).toMatchObject([{ Source: `${root}/data/config`, RW: false }]);
  });

  it('is refused if a container could turn it into a link, or it has become one', async () => {
    const root = makeFolders();
    const { deploy, expectRefusal } = await within({ hostPaths: [`${root}/data`] });
    const volumes = ['/data', '/data/app'].map((target) => ({ source: root + target, target }));
    await expectRefusal({ volumes }, /cannot both/);
    await deploy(mount(`${root}/data/app`));
    await expectRefusal({ name: 'other', ...mount(`${root}/data`) }, /cannot both/);
    await deploy({ name: 'other', ...mount(`${root}/data`, true) });
    rmSync(`${root}/data/app`, { recursive: true });
    symlinkSync(root, `${root}/data/app`);
    await expectRefusal({}, /neither/);
  });

  it('must be listed itself if the engine is on another machine', async () => {
    const root = makeFolders();
    const paths = new HostPaths([root], false);
    expect(await paths.admit(root, false)).toBe(root);
    await expect(paths.admit(`${root}/data`, false)).rejects.toMatchObject(failure('HS-2552'));
  });
});

describe('a volume', () => {
  it("must by default be new or the environment's own", async () => {
    const { standIn, deploy, expectRefusal } = await within({});
    standIn.volumes.set('foreign', { [LABELS.environment]: 'other' });
    await expectRefusal(mount('foreign'), /does not belong/);
    for (const name of ['first', 'second', 'first']) await deploy(mount(name));
  });

  it("must match a pattern, and is never one of the agent's records", async () => {
    const { standIn, deploy, expectRefusal } = await within({ volumes: ['shop.*', 'hyper*'] });
    standIn.volumes.set('shop.db', {});
    await deploy(mount('shop.db'));
    for (const name of ['shop-db', 'my-shop.db']) await expectRefusal(mount(name), /not allowed/);
    for (const name of ['hypersync-fence-prod-9', 'hypersync-stop-1']) await expectRefusal(mount(name), /reserved/);
  });
});

it("a label must match a pattern, and is never one of the agent's", async () => {
  const { rig, deploy, expectRefusal } = await within({ labels: ['team.*', 'hypersync.*'] });
  await deploy({ labels: { 'team.name': 'shop' } });
  expect((await rig.app()).labels['team.name']).toBe('shop');
  await expectRefusal({ labels: { 'proxy.route': '/' } }, /not allowed/);
  await expectRefusal({ labels: { [LABELS.environment]: 'other' } }, /reserved/);
});

it('a limit cannot be raised above its maximum, which also replaces a missing limit', async () => {
  const { rig, deploy, expectRefusal } = await within({ maxMemoryBytes: 64 * MIB, maxCpus: 0.5, maxPids: 10 });
  await rig.runApp({ Memory: 100 * MIB });
  for (const limits of [{ memory: '1g' }, { cpus: 0.6 }, { pids: 11 }]) await expectRefusal({ limits }, /maximum/);
  await deploy({ limits: { pids: 5 } });
  expect((await rig.app()).host).toMatchObject({ Memory: 100 * MIB, NanoCpus: 5e8, PidsLimit: 5 });
  await deploy({ limits: null });
  expect((await rig.app()).host).toMatchObject({ Memory: 64 * MIB, PidsLimit: 10 });
});

it.for([{ hostPaths: ['srv'] }, { hostPaths: ['/srv:rw'] }, { maxMemoryBytes: 512 }])(
  'the bounds %j are refused',
  async (bounds) => {
    await expect(within(bounds)).rejects.toMatchObject(failure('HS-1007'));
  },
);
