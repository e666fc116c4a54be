import { Cluster } from '@hypersync/testkit/log-cluster';
import type { Input, MechanismPlugin } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { simulatedMechanisms, simulationOfMechanism } from './simulations.ts';

const IDS = ['n1', 'n2', 'n3', 'n4'];
const OPERATIONS = 2400;
/** Proposals per batch, few enough that no mechanism rejects them as overloaded. */
const TOGETHER = 50;
const VALUE = new Uint8Array(3);

const plugins = await Promise.all(simulatedMechanisms().map(async (id) => (await simulationOfMechanism(id)).plugin));
/** The mechanisms whose members sign snapshots. */
const signing = plugins.filter(
  ({ descriptor }) => descriptor.capabilities.snapshot === 'log' && descriptor.faults.model === 'byzantine',
);

/**
 * Members take a snapshot of the same index in different situations: after the log has grown further, after a restart,
 * and from different savepoints. Three of the four must still sign identical bytes.
 */
describe('snapshots after thousands of decisions', () => {
  it.each(signing.map((plugin) => [plugin.descriptor.id, plugin] as const))('%s', (_, plugin) => {
    const cluster = new Cluster(plugin as MechanismPlugin<'total-order'>, IDS, { clockError: 1000 });
    const decide = (from: number): void => {
      cluster.step(
        'n3',
        Array.from({ length: TOGETHER }, (__, i) => proposal(from + i + 1)),
      );
      cluster.until(() => IDS.every((id) => cluster.site(id).applied === from + TOGETHER), 600_000_000);
    };
    const compact = (ids: readonly string[], index: number): void => {
      for (const id of ids) cluster.step(id, [{ t: 'compact', index, state: VALUE }]);
    };
    const snapshotOf = (id: string): unknown => {
      const { detail } = cluster.site(id).mechanism.status();
      return detail?.['snapshotIndex'] ?? detail?.['checkpointIndex'];
    };
    for (let decided = 0; decided < OPERATIONS; decided += TOGETHER) {
      decide(decided);
      if (decided < OPERATIONS / 2) continue;
      // The index is inside the newest block, which in one iteration is the block after a savepoint.
      const index = decided + 7;
      compact(['n1', 'n2'], index);
      if (decided === OPERATIONS / 2) {
        cluster.crash('n4');
        cluster.start('n4');
      }
      decide((decided += TOGETHER));
      compact(['n3', 'n4'], index);
      cluster.run(5_000_000);
      expect(IDS.map(snapshotOf)).toEqual(IDS.map(() => index));
    }
  });
});

function proposal(ticket: number): Input<'total-order'> {
  return { t: 'propose', ticket, op: { kind: 'append', value: VALUE }, session: 1, sequence: ticket };
}
