// @module-tag slow
import type { Descriptor } from '@hypersync/interface';
import { beforeAll, describe, expect, it } from 'vitest';
import type { NodeEvent } from '../../src/epoch/node-event.ts';
import { defaultFeatureVersion } from '../../src/node/plugin-support.ts';
import { reportOf } from '../../src/node/report.ts';
import type { Host } from '../../src/plugins/host.ts';
import { fixtureHost, runtimeEntry, type PluginFixture } from '../fixture-host.ts';
import { bundledMechanism } from '../sandboxed-host.ts';
import { startNodes } from '../running-nodes.ts';

const TOO_OLD = 'mechanism-pbft 7.0.0 is too old for feature version 3';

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

it.for(['0.1.5', '0.2.0', '1.0.0', '7.0.0'])(
  'the default feature version of packages numbered %s is the one that they declare',
  async (version) => {
    const defaultWith = async (ofRuntime: number, ofPlugin: number): Promise<number> =>
      defaultFeatureVersion(
        await fixtureHost([await pbftBuild(version, ofPlugin)], { runtime: runtimeEntry(version, ofRuntime) }),
      );
    expect([await defaultWith(3, 3), await defaultWith(2, 3), await defaultWith(3, 2)]).toEqual([3, 2, 2]);
  },
);

describe('a plugin that declares feature version 2', () => {
  let current: Host;
  let older: Host;
  beforeAll(async () => {
    const raft = await bundledMechanism('raft');
    // The numbers suggest the opposite of what the builds declare.
    current = await fixtureHost([raft, await pbftBuild('1.0.0', 3)], { runtime: runtimeEntry('0.2.0') });
    older = await fixtureHost([raft, await pbftBuild('7.0.0', 2)], { runtime: runtimeEntry('7.0.0') });
  });

  it('makes feature version 2 the default of a new cluster, whatever its mechanism', async () => {
    await using running = await startNodes({ host: older, mechanism: 'raft', nodes: 1 });
    expect(running.nodes[0]?.epoch.featureVersion).toBe(2);
  });

  it('prevents raising the feature version until it is upgraded, and cannot come back afterwards', async () => {
    let fourthHost = older;
    const each = (id: string) => ({ featureVersion: 2, host: id === 'n4' ? fourthHost : current });
    await using running = await startNodes({ host: current, mechanism: 'pbft', nodes: 4, each });
    const { nodes } = running;
    const first = nodes[0]!;
    const restartFourth = async (host: Host): Promise<void> => {
      await nodes[3]!.stop({ drainMs: 0 });
      fourthHost = host;
      await running.startAgain('n4');
    };
    const available = async () => (await reportOf(first)).availableFeatureVersion;
    const raise = { mechanism: 'pbft', featureVersion: 3 };

    expect((await first.migration.plan(raise)).problem).toContain(TOO_OLD);
    await expect.poll(available).toBe(2);

    await restartFourth(current);
    await expect.poll(available).toBe(3);
    await expect.poll(() => nodes.every(({ peers }) => peers.every(({ connected }) => connected))).toBe(true);
    await Promise.all(nodes.slice(0, 2).map((node) => node.migration.start(raise)));
    await expect.poll(() => nodes[3]?.epoch.featureVersion).toBe(3);

    await expect(restartFourth(older)).rejects.toThrow(TOO_OLD);
  });

  it('keeps its member out of an epoch that began without its confirmation', async () => {
    const failures: string[] = [];
    const witness = (event: NodeEvent): void => {
      if (event.type === 'node-failed') failures.push(event.error.message);
    };
    const each = (id: string) => (id === 'n4' ? { featureVersion: 3, host: older, witness } : {});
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
