// @module-tag slow
import type { Descriptor } from '@hypersync/interface';
import { beforeAll, describe, expect, it } from 'vitest';
import type { NodeEvent } from '../../src/epoch/node-event.ts';
import type { Host } from '../../src/plugins/host.ts';
import { fixtureHost, runtimeEntry, type PluginFixture } from '../fixture-host.ts';
import { bundledMechanism } from '../sandboxed-host.ts';
import { startNodes } from '../running-nodes.ts';
import { startCluster } from '../../src/embedded/start-cluster.ts';

const TOO_OLD = 'mechanism-pbft 7.0.0 is too old for feature version 6';

/** Returns PBFT as if it had been built with this number and this declaration. */
async function pbftBuild(version: string, maxFeatureVersion: number): Promise<PluginFixture> {
  const pbft = await bundledMechanism('pbft');
  const original = pbft.descriptor as Descriptor;
  const source = pbft.source
    .replaceAll(`"${original.version}"`, `"${version}"`)
    .replace(/(?<=maxFeatureVersion: ?)\d+/, `${maxFeatureVersion}`);
  const descriptor = { ...original, version, capabilities: { ...original.capabilities, maxFeatureVersion } };
  return { source, descriptor };
}

describe('a plugin that declares an old feature version', () => {
  let current: Host;
  let older: Host;
  beforeAll(async () => {
    const raft = await bundledMechanism('raft');
    // The numbers suggest the opposite of what the builds declare.
    current = await fixtureHost([raft, await pbftBuild('1.0.0', 6)], { runtime: runtimeEntry('0.2.0') });
    older = await fixtureHost([raft, await pbftBuild('7.0.0', 4)], { runtime: runtimeEntry('7.0.0') });
  });

  it('founds no cluster, and does not lower the version of a cluster with another mechanism', async () => {
    await expect(startNodes({ host: older, mechanism: 'pbft', nodes: 4 })).rejects.toThrow(TOO_OLD);
    await expect(startCluster({ host: older, mechanism: 'pbft', nodes: 4 })).rejects.toThrow(TOO_OLD);
    await using running = await startNodes({ host: older, mechanism: 'raft', nodes: 1 });
    expect(running.nodes[0]?.epoch.featureVersion).toBe(6);
  });

  it('is refused like the sandbox of an old runtime', async () => {
    const host = await fixtureHost([await bundledMechanism('raft')], { runtime: runtimeEntry('7.0.0', 4) });
    await expect(startCluster({ host, mechanism: 'raft', nodes: 1 })).rejects.toThrow('runtime 7.0.0 is too old');
  });

  it('keeps its member out of an epoch that began without its confirmation', async () => {
    const failures: string[] = [];
    const witness = (event: NodeEvent): void => {
      if (event.type === 'node-failed') failures.push(event.error.message);
    };
    const each = (id: string) => (id === 'n4' ? { host: older, witness } : {});
    await using running = await startNodes({ host: current, mechanism: 'raft', nodes: 4, each });
    const first = running.nodes[0]!;
    expect((await first.migration.plan({ mechanism: 'pbft' })).problem).toContain(TOO_OLD);

    await running.nodes[3]!.stop({ drainMs: 0 });
    await first.migration.start({ mechanism: 'pbft' });
    const fourth = await running.startAgain('n4');
    // The member reaches the end of its own log, and refuses each attempt to enter the next epoch.
    await expect.poll(() => fourth.member.sealed).toBe(true);
    await expect.poll(() => failures.filter((message) => message.includes(TOO_OLD)).length).toBeGreaterThan(1);
    expect(fourth.epoch.mechanism).toBe('raft');
  });
});
