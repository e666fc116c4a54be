/** @file What newer Docker engines and Podman report, which the engine of the integration tests does not. */
import { describe, expect, it, vi } from 'vitest';
import type { Endpoint, MountSetting } from '../../src/containers/engine/api.ts';
import type { ContainerDetails } from '../../src/containers/engine/container.ts';
import { LABELS } from '../../src/containers/engine/labels.ts';
import { decodeRecord, encodeRecord, type DeploymentRecord } from '../../src/containers/records/record.ts';
import { defaultsFromLabel } from '../../src/containers/spec/image-defaults.ts';
import { inheritSpec } from '../../src/containers/spec/inherit.ts';
import { inheritPodmanSpec } from '../../src/containers/spec/podman.ts';
import { localSettings } from '../../src/containers/spec/portable.ts';
import { createContainer, EMPTY_SPEC } from '../../src/containers/spec/spec.ts';
import { Seals } from '../../src/protocol/signing.ts';
import { failure, IMAGE, SEALS, standInRig } from './handover-rig.ts';
import { MemoryStore } from './memory-store.ts';
import stored from './record-with-separate-mounts.json' with { type: 'json' };

async function containerWith(fields: Partial<ContainerDetails>): Promise<ContainerDetails> {
  return { ...(await (await standInRig()).rig.runApp()), ...fields };
}

describe('without its image', () => {
  it('a container of version 0.3.0 keeps its named settings and all of its ports', async () => {
    const own = { Cmd: ['run'], ExposedPorts: { '80/tcp': {} } };
    const container = await containerWith({
      labels: { [LABELS.explicit]: '["Cmd","Entrypoint","Env.A","Healthcheck.Retries"]' },
      config: {
        ...own,
        User: '7',
        Env: ['A=1', 'B=1'],
        Labels: { build: '1' },
        Healthcheck: { Test: ['NONE'], Retries: 2 },
      },
    });
    const { config } = inheritSpec(container, defaultsFromLabel(container)!);
    expect(config).toEqual({ ...own, Entrypoint: [''], Env: ['A=1'], Labels: {}, Healthcheck: { Retries: 2 } });
  });

  it('a container with --rm is not stopped if no image has that name', async () => {
    const { rig, standIn } = await standInRig();
    await rig.runApp({ AutoRemove: true });
    standIn.images.clear();
    const { handover } = await rig.leader('a', 1);
    await expect(handover.deploy({ image: 'local/app:2' })).rejects.toMatchObject(failure('HS-2553', /--rm/));
    expect(await rig.states()).toEqual({ app: 'running' });
  });
});

describe('recorded mounts', () => {
  const MOUNTS: readonly MountSetting[] = [
    { Type: 'image', Source: 'local/assets:1', Target: '/assets', ImageOptions: { Subpath: 'web' } },
    { Type: 'tmpfs', Target: '/scratch', TmpfsOptions: { SizeBytes: 4096, Options: [['exec']] } },
    { Type: 'volume', Source: 'orders', Target: '/data', VolumeOptions: { NoCopy: true } },
    { Type: 'bind', Source: '/srv', Target: '/srv', ReadOnly: true, BindOptions: { ReadOnlyForceRecursive: true } },
  ];

  async function recorded(Mounts: readonly MountSetting[]) {
    const seals = SEALS;
    const { rig: one } = await standInRig();
    const { rig: two, standIn } = await standInRig(one.environment);
    const deployments = new MemoryStore();
    await one.runApp({ Mounts });
    await one.leader('a', 1, { deployments, seals });
    const leadOn = (newest: string) => {
      standIn.versions.newest = newest;
      return two.leader('b', 2, { deployments, seals, bounds: { hostPaths: ['/srv'] } });
    };
    // The tests look at the record in clear.
    const place = { environment: one.environment, name: one.appName };
    const context = { ...place, seals: undefined };
    const record = decodeRecord(deployments.records.get(one.appName)!, { ...place, seals }) as DeploymentRecord;
    const envelope = JSON.parse(encodeRecord(record, context)) as Record<string, unknown>;
    const decodeWith = (mounts: unknown) => decodeRecord(JSON.stringify({ ...envelope, mounts }), context);
    return { two, leadOn, decodeWith };
  }

  it('reach another host with their options', async () => {
    const { two, leadOn } = await recorded(MOUNTS);
    const { handover } = await leadOn('1.52');
    expect(await handover.deploy({ image: IMAGE })).toMatchObject({ recorded: true, replaced: expect.any(String) });
    expect((await two.app()).host.Mounts).toMatchObject(MOUNTS);
  });

  it('are read from the separate field of a stored record, unless they were not sealed with it', () => {
    const context = { environment: 'dev', name: 'app', seals: new Seals(['seal']) };
    const decode = (changes: object) => decodeRecord(JSON.stringify({ ...stored, ...changes }), context);
    expect(decode({})).toMatchObject({ container: { spec: { mounts: [{ Type: 'image' }] }, requires: [] } });
    expect([decode({ mounts: MOUNTS }).isUsable, decode({ mounts: stored.sealed }).isUsable]).toEqual([false, false]);
  });

  it.for([
    { Type: 'volume', VolumeOptions: { NoCopy: true, DriverConfig: { Name: 'local' } } },
    { Type: 'bind', Source: '/srv', BindOptions: { Propagation: 'shared' } },
    { Type: 'tmpfs', TmpfsOptions: { Options: [['bind']] } },
    { Type: 'image', Source: IMAGE, ImageOptions: { Subpath: '../up' } },
  ])('are refused with an unsafe option of a $Type mount', async (mount) => {
    const { decodeWith } = await recorded([]);
    expect(decodeWith([{ ...mount, Target: '/srv' }]).isUsable).toBe(false);
  });

  it.for([
    [MOUNTS, '1.47', /needs API version 1.48/],
    [MOUNTS.slice(1), '1.45', /needs API version 1.46/],
    [[{ Type: 'cluster', Source: 'shared', Target: '/data' }], '1.52', /operator can give it: Mounts/],
  ] as const)('start nothing on a host that cannot make them (%#)', async ([mounts, version, message]) => {
    const { two, leadOn } = await recorded(mounts);
    const { handover } = await leadOn(version);
    await expect(handover.deploy({ image: IMAGE })).rejects.toMatchObject(failure('HS-2553', message));
    expect(await two.states()).toEqual({});
  });
});

describe('a MAC address', () => {
  const derived = { IPAddress: '192.0.2.9', MacAddress: '02:42:c0:00:02:09' };

  it.for<[string, Endpoint, boolean]>([
    ['is kept', { ...derived, MacAddress: '02:42:00:00:00:07' }, true],
    ['is dropped if it follows a dynamic IP address', derived, false],
    ['is kept if it follows a fixed IP address', { ...derived, IPAMConfig: { IPv4Address: '192.0.2.9' } }, true],
  ])('%s', async ([, back, isKept]) => {
    const { networks } = inheritSpec(await containerWith({ networks: { front: {}, back } }), {});
    expect(networks['back']?.MacAddress).toBe(isKept ? back.MacAddress : undefined);
  });

  it('stays on its network when another becomes primary, and outlasts a stop', async () => {
    const { rig } = await standInRig();
    const connect = vi.spyOn(rig.engine, 'connectNetwork').mockResolvedValue();
    const networks = { front: { MacAddress: '02:00:00:00:00:01' }, back: { MacAddress: '02:00:00:00:00:02' } };
    const spec = { ...EMPTY_SPEC, config: networks.front, host: { NetworkMode: 'back' }, networks };
    const id = await createContainer(rig.engine, spec, { name: rig.appName, image: IMAGE, labels: {} });
    expect(connect).toHaveBeenCalledWith(id, 'front', networks.front);
    const stopped = { ...(await rig.app()), networks: { front: { MacAddress: '' }, back: { MacAddress: '' } } };
    expect(inheritSpec(stopped, {})).toMatchObject({ config: networks.back, networks });
  });
});

describe('Podman', () => {
  it('does not get back the values that it filled in', async () => {
    const container = await containerWith({
      id: '78b75ad4ae2a81f8',
      config: {
        Hostname: '78b75ad4ae2a',
        Env: ['container=podman', 'A=1', 'HOME=', 'HOSTNAME=78b75ad4ae2a'],
        Entrypoint: [],
        WorkingDir: '/',
        StopSignal: '3',
      },
      host: {
        Annotations: { 'io.container.manager': 'libpod', 'io.podman.annotations.autoremove': 'TRUE', team: 'shop' },
        Runtime: 'oci',
        NanoCpus: 1e9,
        CpuPeriod: 100_000,
        CpuQuota: 100_000,
        MemorySwappiness: -1,
        Ulimits: [{ Name: 'RLIMIT_NOFILE', Hard: 1024, Soft: 1024 }],
      },
    });
    const spec = inheritPodmanSpec(container, { StopSignal: 'SIGQUIT' });
    expect(spec.config).toEqual({ Env: ['A=1'], Labels: {}, ExposedPorts: {} });
    expect(spec.host).toEqual({
      Annotations: { team: 'shop' },
      NanoCpus: 1e9,
      Ulimits: [{ Name: 'nofile', Hard: 1024, Soft: 1024 }],
    });
    expect(localSettings(spec)).toEqual([]);
  });

  it('reports a container that is removed during a call as an internal error', async () => {
    const { rig, standIn } = await standInRig();
    standIn.intercept = () => [500, { cause: 'no such container' }];
    expect(await rig.engine.inspect('app')).toBeNull();
    standIn.intercept = () => [500, { cause: 'database is locked' }];
    await expect(rig.engine.inspect('app')).rejects.toMatchObject(failure('HS-2542'));
  });

  async function engineNamed(Name: string) {
    const { rig, standIn } = await standInRig();
    standIn.intercept = (request) =>
      request === 'GET /version' ? [200, { ApiVersion: '1.41', Components: [{ Name }] }] : undefined;
    return { rig, standIn, handover: (await rig.leader('a', 1)).handover };
  }

  it.for([
    ['Podman Engine', 0, undefined],
    ['Podman Engine', 10, 10],
    ['Engine', 0, 0],
  ] as const)('on "%s", a swappiness of %d becomes %s', async ([name, MemorySwappiness, expected]) => {
    const { rig, handover } = await engineNamed(name);
    await rig.runApp({ MemorySwappiness });
    await handover.deploy({ image: IMAGE });
    expect((await rig.app()).host.MemorySwappiness).toBe(expected);
  });

  it("gets a new volume with the environment's label in a call of its own", async () => {
    const { rig, standIn, handover } = await engineNamed('Podman Engine');
    await handover.deploy({ image: IMAGE, volumes: [{ source: 'orders', target: '/data' }] });
    expect(standIn.calls.find(({ target }) => target === 'orders')?.labels).toEqual({
      [LABELS.environment]: rig.environment,
    });
  });
});
