import { join } from 'node:path';
import { expect, it } from 'vitest';
import { forgeDeploymentStore } from '../../packages/services/federation/src/index.ts';
import { ENVIRONMENT } from './content.ts';
import { readJson } from './harness/checkout.ts';
import { expectRecordedContainer, type EngineState } from './harness/containers.ts';
import { currentInstallation } from './harness/deployment.ts';
import { fixture, Scratch } from './harness/fixture.ts';
import { isSince020, isSince030, RELEASES } from './releases.ts';
import { electionReport, withForge } from './harness/services.ts';

it.for(RELEASES.filter(isSince020))(
  'the forge database of $version keeps its leader, history and lease key, and terms keep rising',
  async (release) => {
    using copy = new Scratch(await fixture(release, 'services'));
    const recorded = readJson(copy.path, 'forge.json') as { readonly leader: { readonly term: number } };
    await withForge(await currentInstallation(), join(copy.path, 'forge'), async (forge) => {
      const stored = { leader: await forge.leader(), history: await forge.history(), keys: await forge.keys() };
      expect(stored).toMatchObject(recorded);
      expect(stored.history.entries).not.toEqual([]);
      await forge.report(electionReport('third', 3));
      // The stored leader steps down, for which its successor waits.
      const { leader } = await forge.report(electionReport(stored.leader.leader!, 2));
      expect(leader).toMatchObject({ leader: 'third', term: recorded.leader.term + 1 });
    });
  },
);

it.for(RELEASES.filter(isSince030))(
  'a new leader starts the container that $version recorded, on a new engine and on the one that drained it',
  async (release) => {
    using copy = new Scratch(await fixture(release, 'services'));
    const drained = readJson(copy.path, 'engine.json') as EngineState;
    const [id, { state }] = drained.containers[0]!;
    expect(state).toBe('exited');
    await withForge(await currentInstallation(), join(copy.path, 'forge-with-containers'), async (forge) => {
      await forge.report(electionReport('second', 2));
      await forge.leave(electionReport('first', 1));
      const deployments = forgeDeploymentStore(forge, { environment: ENVIRONMENT, nodeId: 'second' });
      expect(await expectRecordedContainer(deployments, drained)).toBe(id);
      expect(await expectRecordedContainer(deployments)).not.toBe(id);
    });
  },
);
