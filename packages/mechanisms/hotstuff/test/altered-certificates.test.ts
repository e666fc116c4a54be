import { expect, it } from 'vitest';
import { makeQc } from '../src/chain/certificate.ts';
import { Cluster } from './cluster.ts';
import { blockOn, decideOne, foreignBundle, leaderOf, LONG, proposalOf, timeoutMessage, votesOf } from './forging.ts';

const HONEST = ['n1', 'n2', 'n3'];
const JUNK = new Map(HONEST.map((id) => [id, new Uint8Array(32)]));

/** Returns a cluster that has decided a value, and a forger of QCs that name its highest certified block. */
function afterOneDecision() {
  const cluster = new Cluster(4);
  decideOne(cluster, 'x');
  const { highQc } = cluster.host('n1').mechanism.observe();
  return { cluster, forge: (round: number) => makeQc({ ...highQc, round }, JUNK) };
}

it('a timeout with a forged QC for a certified block does not stall the round', () => {
  const { cluster, forge } = afterOneDecision();
  cluster.crash('n4');
  cluster.passes = ({ message }) => message.t !== 'proposal' || message.block.round > 4;
  cluster.propose('n1', 'y');
  cluster.settle();
  cluster.until(() => cluster.detail('n1', 'round') === 4);
  for (const to of HONEST) cluster.inject('n4', to, timeoutMessage(cluster, 'n4', 4, forge(3)));
  cluster.advance(5 * LONG);
  for (const id of HONEST) expect(cluster.values(id)).toEqual(['x', 'y']);
});

it.for([3, 1000])('a forged QC of round %d is ignored if the chain grows while its message is verified', (round) => {
  const { cluster, forge } = afterOneDecision();
  cluster.answers = () => false;
  cluster.inject('n4', 'n1', timeoutMessage(cluster, 'n4', round + 1, forge(round)));
  cluster.settle();
  cluster.answers = () => true;
  decideOne(cluster, 'y');
  cluster.answer('n1');
  for (const key of ['round', 'broken']) expect(cluster.detail('n1', key)).toBe(cluster.detail('n2', key));
});

it.for([
  ['votes', 0, 1],
  ['does not vote', 1, 0],
] as const)("a member %s for a block whose QC changes a known QC's lock round by %d", ([, change, votes]) => {
  const { cluster } = afterOneDecision();
  decideOne(cluster, 'z');
  const { highQc } = cluster.host('n1').mechanism.observe();
  const round = highQc.round + 1;
  const leader = leaderOf(cluster, round);
  const voter = cluster.ids.find((id) => id !== leader && id !== leaderOf(cluster, round + 1))!;
  const bundle = foreignBundle(cluster, leader, 100, 'y');
  const block = blockOn(cluster, round, { ...highQc, lockRound: highQc.lockRound + change }, { bundles: [bundle] });
  cluster.crash(leader);
  cluster.inject(leader, voter, { t: 'batch', bundles: [bundle] });
  cluster.inject(leader, voter, proposalOf(cluster, block));
  cluster.settle();
  expect(votesOf(cluster.sent, voter).filter((vote) => vote.round === round)).toHaveLength(votes);
});
