/** @file The counterpart of `serveCluster` in virtual time, for tests that put their own handlers in front of nodes. */
import { aroundEach, beforeAll } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import { publicKeyOf } from '../../../../test/world/machine.ts';
import { mechanismsAt, type Installed } from '../../../../test/world/mechanisms.ts';
import { Simulation } from '../../../../test/world/simulation.ts';
import { SimulatedSockets } from '../../../../test/world/sockets.ts';
import { World } from '../../../../test/world/world.ts';
import { FEATURE_VERSION } from '../../host/src/epoch/epoch.ts';
import { serveNodes, type ServedCluster } from './served-cluster.ts';

/** The time in which both ends of a closed connection learn of that. */
const CLOSING_MS = 5;

type SimulateCluster = (mechanism: string, size: number) => Promise<ServedCluster>;

/**
 * Runs each test of the file in a simulation of its own, together with its hooks and its `onTestFinished` callbacks.
 * The returned function starts a cluster in the current one.
 */
export function simulateEachTest(...mechanisms: readonly string[]): SimulateCluster {
  const tuning = { realDurations: true };
  let installed: Installed;
  let simulation: Simulation;

  beforeAll(async () => void (installed = await mechanismsAt(mechanisms, tuning)));
  aroundEach(async (runTest) => {
    // It is outside the scenario, which stays unfinished if an oracle fails the run.
    using opened = new DisposableStack();
    await Simulation.run({ seed: SEED, realIo: true }, async (started) => {
      simulation = started;
      opened.use(new SimulatedSockets(simulation));
      await runTest();
      await simulation.pass(CLOSING_MS);
    });
  });

  return async (mechanism, size) => {
    const ids = Array.from({ length: size }, (_, i) => `n${i + 1}`);
    const world = new World(simulation, installed, {
      ...tuning,
      mechanisms: [mechanism],
      nodes: ids,
      member: (id) => ({ publicKey: publicKeyOf(id) }),
      featureVersion: FEATURE_VERSION,
    });
    await world.start();
    const nodes = ids.map((id) => world.node(id));
    const isReady = () => nodes.every((node) => node.isReady && node.peers.every(({ connected }) => connected));
    await world.waitFor(isReady, 60_000, 'the cluster is not ready');
    return serveNodes({ nodes, [Symbol.asyncDispose]: () => world.stop() });
  };
}
