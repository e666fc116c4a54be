import { describe, expect, it } from 'vitest';
import type { Op } from '@hypersync/interface';
import { encodeMutation } from '@hypersync/mechanism-crdt/types';
import { Cluster } from '@hypersync/testkit/log-cluster';
import { simulationOfMechanism } from './simulations.ts';

const value = encodeMutation({ type: 'g-counter', action: 'add', amount: 1 });

/**
 * `counter` is the key in `status.detail`. Proof-of-stake messages carry no epoch, so there the signature check fails.
 */
const CASES: readonly { mechanism: string; counter: string; op: Op }[] = [
  { mechanism: 'paxos', counter: 'dropped', op: { kind: 'append', value } },
  { mechanism: 'crdt', counter: 'malformed', op: { kind: 'mutate', key: 'k', value } },
  { mechanism: 'vector-clock', counter: 'malformed', op: { kind: 'put', key: 'k', value, context: null } },
  { mechanism: 'proof-of-stake', counter: 'dropped', op: { kind: 'append', value } },
];

describe.for(CASES)('$mechanism', async ({ mechanism, counter, op }) => {
  const { plugin } = await simulationOfMechanism(mechanism);
  const clusterOf = (epoch: number) => new Cluster(plugin, ['a', 'b', 'c', 'd'], { epoch, clockError: 5000 });

  /** Returns the first message that node b sends to node a after a proposal. */
  function messageOf(epoch: number): Uint8Array {
    const cluster = clusterOf(epoch);
    cluster.log = [];
    cluster.propose('b', op);
    const letter = () => cluster.log.find(({ from, to }) => from === 'b' && to === 'a');
    cluster.until(() => letter() !== undefined);
    return letter()!.bytes;
  }

  function countAfter(bytes: Uint8Array): unknown {
    const cluster = clusterOf(1);
    cluster.deliver({ from: 'b', to: 'a', bytes });
    return cluster.site('a').mechanism.status().detail[counter];
  }

  it('does not count a valid message as dropped', () => {
    expect(countAfter(messageOf(1))).toBe(0);
  });

  it('counts a malformed message', () => {
    expect(countAfter(messageOf(1).subarray(0, -1))).toBe(1);
  });

  it('counts a message from another epoch', () => {
    expect(countAfter(messageOf(2))).toBe(1);
  });
});
