import { SUSPECT_PHI } from '@hypersync/interface';
import hotstuff from '@hypersync/mechanism-hotstuff';
import pbft from '@hypersync/mechanism-pbft';
import simpleBft from '@hypersync/mechanism-simple-bft';
import tendermint from '@hypersync/mechanism-tendermint';
import { Cluster } from '@hypersync/testkit/log-cluster';
import { describe, expect, it } from 'vitest';

type TestCluster = Cluster<'total-order'>;

const IDS = ['a', 'b', 'c', 'd'];
const WRITE = { kind: 'append', value: Uint8Array.of(1) } as const;
/** Fifty message delays, and a fifth of the shortest default timeout. */
const PROMPTLY = 50_000;

it('tendermint recovers after a restart of members that had skipped two proposers by themselves', () => {
  const cluster = new Cluster(tendermint, [...IDS, 'e', 'f']);
  const ahead = ['e', 'f'];
  cluster.partition(IDS, ahead);
  for (const id of ahead) {
    for (const node of IDS) cluster.step(id, [{ t: 'suspicion', node, phi: SUSPECT_PHI }]);
  }
  for (const id of ['a', 'e']) cluster.propose(id, WRITE);
  cluster.run(PROMPTLY);
  expect(cluster.site('f').mechanism.status().detail['round']).toBeGreaterThan(1);
  for (const id of ahead) cluster.crash(id);
  cluster.heal();
  for (const id of ahead) cluster.start(id);
  cluster.until(() => cluster.site('f').decisions.length > 0);
});

describe.each([
  ['pbft', pbft, {}],
  ['simple-bft', simpleBft, {}],
  ['tendermint', tendermint, {}],
  ['hotstuff', hotstuff, {}],
  ['three-chain hotstuff', hotstuff, { chainLength: 3 }],
])('failover under %s', (_, plugin, config) => {
  const status = (cluster: TestCluster, id: string) => cluster.site(id).mechanism.status();

  function start(ids = IDS) {
    const cluster = new Cluster(plugin, ids, { config });
    cluster.run(10_000);
    return cluster;
  }

  function report(cluster: TestCluster, node: string, to = [...cluster.sites.keys()]) {
    for (const id of to) cluster.step(id, [{ t: 'suspicion', node, phi: SUSPECT_PHI }]);
  }

  function kill(cluster: TestCluster, id: string) {
    cluster.crash(id);
    report(cluster, id);
  }

  function write(cluster: TestCluster, id: string, ticket = cluster.propose(id, WRITE)) {
    cluster.until(() => cluster.outcome(id, ticket)?.kind === 'committed', PROMPTLY);
  }

  it('needs no timeout, whichever member is killed at whichever moment of a write', () => {
    for (const victim of IDS) {
      for (let delay = 500; delay < 6000; delay += 1000) {
        const cluster = start();
        const origin = victim === 'd' ? 'c' : 'd';
        const ticket = cluster.propose(origin, WRITE);
        cluster.run(delay);
        kill(cluster, victim);
        write(cluster, origin, ticket);
        for (let turn = 0; turn < 5; turn++) write(cluster, origin);
        expect(cluster.site(origin).decisions).toHaveLength(6);
      }
    }
  });

  it('skips two failed leaders in a row', () => {
    const ids = [...IDS, 'e', 'f', 'g'];
    const cluster = start(ids);
    const first = ids.indexOf(status(cluster, 'a').leader!);
    for (const id of ids.slice(first, first + 2)) kill(cluster, id);
    write(cluster, 'g');
    expect(cluster.site('g').decisions).toHaveLength(1);
  });

  it('keeps a healthy leader that one member reports as unreachable', () => {
    const run = (isAccused: boolean) => {
      const cluster = start();
      const leader = status(cluster, 'a').leader!;
      const [accuser, origin] = IDS.filter((id) => id !== leader) as [string, string];
      if (isAccused) report(cluster, leader, [accuser]);
      write(cluster, origin);
      cluster.run(5_000_000);
      const { term, leader: next } = status(cluster, origin);
      return { term, next };
    };
    expect(run(true)).toEqual(run(false));
  });

  it('does not hold its absence against a member that returns', () => {
    const cluster = start();
    const leader = status(cluster, 'a').leader!;
    const [origin, next] = IDS.filter((id) => id !== leader) as [string, string];
    kill(cluster, leader);
    for (let turn = 0; turn < 20; turn++) write(cluster, origin);
    cluster.start(leader);
    cluster.until(() => cluster.site(leader).applied === 20);
    expect(status(cluster, origin).detail['quarantined']).toBeFalsy();
    // Nobody was told of the return, and the quorum now needs that member.
    cluster.run(5_000_000);
    kill(cluster, next);
    for (let turn = 0; turn < 8; turn++) write(cluster, origin);
  });
});
