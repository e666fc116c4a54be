// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { Micros } from '@hypersync/interface';
import { Cluster } from '@hypersync/testkit/log-cluster';
import plugin, { encodeMutation } from '../src/index.ts';

/** The default of `antiEntropyIntervalMs`. */
const ROUND: Micros = 100_000;
const SECOND: Micros = 1_000_000;
const VALUE_BYTES = 4_000;

/** Returns a healed cluster whose members each wrote `values` values, larger than half a part, while isolated. */
function healed(members: number, values: number, latency: Micros): Cluster<'convergent'> {
  const ids = Array.from({ length: members }, (_, i) => `m${String(i).padStart(2, '0')}`);
  const cluster = new Cluster<'convergent'>(plugin, ids, { latency, config: { maxPartBytes: 4_096 } });
  cluster.run(SECOND);
  cluster.passes = () => false;
  for (let i = 0; i < values; i++) {
    const value = new Uint8Array(VALUE_BYTES).fill(i);
    const mutation = encodeMutation({ type: 'or-map', action: 'put', field: `${i}`, value });
    cluster.propose(ids[i % members]!, { kind: 'mutate', key: 'm', value: mutation });
  }
  cluster.run(SECOND);
  cluster.heal();
  return cluster;
}

/** Returns the time until all running members have the same state. */
function timeToAgree(cluster: Cluster<'convergent'>): Micros {
  const start = cluster.now;
  const here = [...cluster.sites.values()].filter(({ alive }) => alive);
  const roots = (): Set<string> => new Set(here.map(({ mechanism }) => mechanism.status().position!.root));
  cluster.until(() => roots().size === 1, 120 * SECOND);
  return cluster.now - start;
}

describe('after a partition, replicas converge', () => {
  it.each([2, 3, 5, 9, 17, 33])('among %i members in a logarithmic number of rounds', (members) => {
    const rounds = timeToAgree(healed(members, members, 1_000)) / ROUND;
    expect(rounds).toBeLessThan(2 + Math.log2(members));
  });

  it.each([1, 10, 50, 100, 300])('over links of %i ms, with one round trip per missing chunk', (ms) => {
    const values = 30;
    const time = timeToAgree(healed(3, values, ms * 1_000));
    expect(time).toBeLessThan(5 * ROUND + 2 * values * 2 * ms * 1_000);
  });

  it.each([
    ['restarts', true, 20],
    ['stays unreachable, after twenty rounds of silence', false, 30],
  ])('although the sender of the state %s', (_what, comesBack, rounds) => {
    const cluster = healed(3, 60, 10_000);
    const isPart = ({ text }: { readonly text: string }): boolean => text.startsWith('part');
    cluster.until(() => cluster.log.filter(isPart).length > 10);
    const giver = cluster.log.find(isPart)!.from;
    cluster.crash(giver);
    if (comesBack) cluster.start(giver);
    expect(timeToAgree(cluster) / ROUND).toBeLessThan(rounds);
  });
});
