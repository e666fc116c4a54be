/** @file What a replacement keeps. Only a real engine merges a container's settings with its image's. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { ContainerDetails } from '../../src/containers/engine/container.ts';
import { LABELS } from '../../src/containers/engine/labels.ts';
import { omit } from '../../src/containers/spec/spec.ts';
import { failure, type Rig } from './handover-rig.ts';
import { MemoryStore } from './memory-store.ts';
import type { RealEngine } from './real-engine.ts';

/** Starts the rig's container with the Docker client. */
export async function dockerRun(
  rig: Rig,
  real: RealEngine,
  flags: string,
  ...rest: readonly string[]
): Promise<ContainerDetails> {
  const identity = [`--name=${rig.appName}`, `--label=${LABELS.environment}=${rig.environment}`];
  await real.docker('run', '--detach', '--pull=never', ...identity, ...flags.split(/\s+/), ...rest);
  return rig.app();
}

function imageWith(rig: Rig, real: RealEngine, tag: number, ...instructions: readonly string[]): Promise<string> {
  return real.importImage(`${rig.image}-${rig.environment}-${tag}`, ...instructions);
}

function mountsOf({ mounts }: ContainerDetails): readonly string[] {
  return mounts.map(({ Type, Source, Destination, RW }) => `${Destination} ${Type} ${Source} ${RW}`).sort();
}

export const SETTINGS_CASES: Readonly<Record<string, (rig: Rig, real: RealEngine) => Promise<void>>> = {
  async 'a replacement keeps every kind of mount'(rig, real) {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'bind-'));
    const { environment } = rig;
    await real.docker('create', `--name=donor-${environment}`, '-v=/shared', `-v=${folder.path}:/lent`, rig.image);
    const flags = `--network=none -v ${environment}:/named/ -v /anonymous --mount type=volume,dst=/long --tmpfs /tmp:size=1m
      --mount type=tmpfs,dst=/scratch --volumes-from donor-${environment}:ro`;
    const image = await imageWith(rig, real, 1, 'VOLUME /own');
    const before = await dockerRun(rig, real, flags, `-v=${folder.path}:/bound:ro`, image);
    await rig.engine.remove(`donor-${environment}`);
    await real.docker('exec', rig.appName, 'sh', '-c', 'echo orders >/own/table');
    const { handover } = await rig.leader('a', 1, { deployments: new MemoryStore() });
    for (const next of [image, rig.image]) {
      expect(await handover.deploy({ image: next, reset: next !== image })).toMatchObject({ recorded: true });
      expect(mountsOf(await rig.app())).toEqual(mountsOf(before));
    }
    expect((await rig.app()).host.Tmpfs).toEqual({ '/tmp': 'size=1m' });
    expect(await real.docker('exec', rig.appName, 'cat', '/own/table')).toBe('orders');
  },

  async 'a replacement keeps the settings until a request changes or clears them'(rig, real) {
    const flags = `--network=none -e A=1 -e B=1 -l team=shop -p 8080:80 --user 7 --workdir /bin --hostname shop --memory 32m
      --cpu-quota 90000 --pids-limit 50 --restart always --stop-timeout 0 --stop-signal SIGINT --cap-drop NET_RAW
      --read-only --log-opt max-size=1m --health-cmd exit --health-interval 300ms --entrypoint sleep`;
    const before = await dockerRun(rig, real, flags, rig.image, '500');
    const { handover } = await rig.leader('a', 1, { network: 'other' });
    await handover.deploy({ image: rig.image });
    const kept = await rig.app();
    expect(kept.config).toMatchObject(before.config);
    expect(kept.host).toMatchObject(omit(before.host, ['Binds']));

    const changes = { env: { A: null, C: '3' }, labels: null, ports: null, reset: ['User', 'Healthcheck'] };
    await handover.deploy({ image: rig.image, ...changes, limits: { memory: '128MiB', cpus: 1, pids: null } });
    const changed = await rig.app();
    expect(changed).toMatchObject({
      health: null,
      config: { Env: ['B=1', 'C=3'], User: '', Hostname: 'shop' },
      host: { Memory: 128 * 2 ** 20, NanoCpus: 1e9, PidsLimit: null, RestartPolicy: { Name: 'always' } },
    });
    expect([changed.labels['team'], changed.host.PortBindings]).toEqual([undefined, {}]);
  },

  async "the old image's defaults do not override the new image's, but equal values from a request do"(rig, real) {
    const release = (n: number) =>
      imageWith(
        rig,
        real,
        n,
        `ENV A=${n} B=${n}`,
        `LABEL release=${n}`,
        `USER ${n}`,
        `EXPOSE ${n}`,
        `CMD ["sleep","60${n}"]`,
      );
    const { handover } = await rig.leader('a', 1);
    await handover.deploy({ image: await release(1), env: { A: '1' } });
    const { containerId } = await handover.deploy({ image: await release(2) });
    const { config } = await rig.app();
    expect(config).toMatchObject({ Env: ['A=1', 'B=2'], Labels: { release: '2' }, User: '2', Cmd: ['sleep', '602'] });
    expect([config.Hostname, config.ExposedPorts]).toEqual([containerId.slice(0, 12), { '2/tcp': {} }]);
  },

  async 'a replacement keeps its networks, aliases and fixed address, and an entry point that was turned off'(
    rig,
    real,
  ) {
    await real.docker('network', 'create', '--subnet=192.0.2.0/25', 'front');
    await real.docker('network', 'create', '--subnet=192.0.2.128/25', 'back');
    const image = await imageWith(rig, real, 1, 'ENTRYPOINT ["false"]');
    await dockerRun(
      rig,
      real,
      '--network front --network-alias www --ip 192.0.2.9 --entrypoint=',
      image,
      '/bin/sleep',
      '600',
    );
    await real.docker('network', 'connect', '--alias=api', 'back', rig.appName);
    const { handover } = await rig.leader('a', 1);
    const { containerId } = await handover.deploy({ image, network: 'front' });
    const { networks, config } = await rig.app();
    const aliases = Object.values(networks).flatMap(({ Aliases }) => Aliases ?? []);
    expect(aliases.filter((alias) => !containerId.startsWith(alias))).toEqual(['api', 'www']);
    expect(networks['front']).toMatchObject({ IPAddress: '192.0.2.9' });
    expect([...(config.Entrypoint ?? []), ...(config.Cmd ?? [])]).toEqual(['/bin/sleep', '600']);
    await handover.deploy({ image, network: 'none' });
    expect(Object.keys((await rig.app()).networks)).toEqual(['none']);
  },

  async 'a container with --rm gets its own stop timeout, and its data outlasts a failed deploy'(rig, real) {
    const script = 'trap "sleep 1; echo flushed >/data/log; exit" TERM; sleep 600 & wait';
    await dockerRun(rig, real, '--network=none --rm --stop-timeout 60 -v /data', rig.image, 'sh', '-c', script);
    const { handover } = await rig.leader('a', 1, { startupMs: 30_000 });
    await expect(handover.deploy({ image: rig.image, command: ['false'] })).rejects.toMatchObject(
      failure('HS-2549', /kept and is running/),
    );
    expect(await real.docker('exec', rig.appName, 'cat', '/data/log')).toBe('flushed');
    expect([await rig.states(), await rig.records()]).toEqual([{ app: 'running' }, ['fence 1']]);
  },

  async 'a removal keeps the anonymous volume of a container with --rm'(rig, real) {
    await dockerRun(rig, real, '--network=none --rm -v /data', rig.image);
    const { volumes } = await (await rig.leader('a', 1)).handover.remove('app');
    expect(await rig.engine.inspectVolume(volumes.join())).toMatchObject({ name: volumes[0] });
    expect([await rig.states(), await rig.records()]).toEqual([{}, ['fence 1']]);
  },

  async 'a deploy that would hide data, cut off a container or mount a disguised host path is refused'(rig, real) {
    const before = await dockerRun(rig, real, '--network=none -v /data', rig.image);
    const { handover } = await rig.leader('a', 1, { bounds: { volumes: ['*'] } });
    const image = await imageWith(rig, real, 1, 'VOLUME /data/db');
    await expect(handover.deploy({ image })).rejects.toMatchObject(failure('HS-2553', /would hide/));
    await real.docker('volume', 'create', '-o=type=none', '-o=o=bind', '-o=device=/nonexistent', 'disguised');
    const volumes = [{ source: 'disguised', target: '/host' }];
    await expect(handover.deploy({ image: rig.image, volumes })).rejects.toMatchObject(
      failure('HS-2552', /driver options/),
    );
    await rig.run(`sidecar-${rig.environment}`, {}, { NetworkMode: `container:${rig.appName}` });
    await expect(handover.deploy({ image: rig.image })).rejects.toMatchObject(failure('HS-2553', /shares the network/));
    expect(await rig.app()).toEqual(before);
  },
};
