import { describe, expect, it } from 'vitest';
import type { NodeId } from '@hypersync/interface';
import { decodeEvidence, signedStatements } from '@hypersync/governance';
import { genesisQc, type Block } from '../src/chain/block.ts';
import { offenceOf } from '../src/faults/evidence.ts';
import { encodeMessage } from '../src/messages.ts';
import { voteFor } from '../src/safety.ts';
import { Cluster, TIMEOUT } from './cluster.ts';
import {
  blockOn,
  foreignBundle,
  leaderOf,
  LONG,
  proposalOf,
  qcFor,
  sentOf,
  signedVote,
  tcFor,
  timeoutMessage,
  votesOf,
} from './forging.ts';

/** Creates a cluster in which the test controls member `adversary`, which leads round `round`. */
function withAdversary(
  round: number,
  config: Record<string, unknown> = {},
): { cluster: Cluster; adversary: NodeId; honest: NodeId[] } {
  const cluster = new Cluster(4, config);
  const adversary = leaderOf(cluster, round);
  cluster.crash(adversary);
  return { cluster, adversary, honest: cluster.ids.filter((id) => id !== adversary) };
}

const offences = (cluster: Cluster, id: NodeId): [NodeId, string, boolean][] =>
  cluster.host(id).evidence.map(({ culprit, kind, provable }) => [culprit, kind, provable]);

describe('an equivocating leader', () => {
  const setting = () => {
    const { cluster, adversary, honest } = withAdversary(1);
    const blocks = ['one', 'two'].map((text, i) => {
      const bundle = foreignBundle(cluster, adversary, 1 + i, text);
      for (const id of honest) cluster.inject(adversary, id, { t: 'batch', bundles: [bundle] });
      return blockOn(cluster, 1, null, { bundles: [bundle] });
    });
    cluster.settle();
    return { cluster, adversary, honest, blocks: blocks as [Block, Block] };
  };

  it('is detected with third-party verifiable evidence, and no member votes twice', () => {
    const { cluster, adversary, honest, blocks } = setting();
    for (const id of honest) for (const block of blocks) cluster.inject(adversary, id, proposalOf(cluster, block));
    cluster.settle();
    for (const id of honest) {
      expect(votesOf(cluster.sent, id).filter(({ round }) => round === 1).length).toBeLessThanOrEqual(1);
      expect(offences(cluster, id)).toEqual([[adversary, 'double-proposal', true]]);
    }
    const proof = decodeEvidence(cluster.host(honest[0]!).evidence[0]!.proof, offenceOf, 64)!;
    for (const { signer, payload, signature } of signedStatements(proof)) {
      expect(signer).toBe(adversary);
      expect(signature).toEqual(cluster.sign(adversary, payload));
    }
  });

  it('causes no fork, and every node excludes it as leader once the evidence is committed', () => {
    const { cluster, adversary, honest, blocks } = setting();
    cluster.inject(adversary, honest[0]!, proposalOf(cluster, blocks[0]));
    cluster.inject(adversary, honest[1]!, proposalOf(cluster, blocks[1]));
    for (const block of blocks) cluster.inject(adversary, honest[2]!, proposalOf(cluster, block));
    cluster.settle();
    cluster.advance(LONG);
    for (let i = 0; i < 20; i++) {
      cluster.propose(honest[i % 3]!, `v${i}`);
      cluster.settle();
      cluster.advance(2 * TIMEOUT);
    }
    const order = cluster.values(honest[0]!);
    expect(order.length).toBe(22);
    for (const id of honest) {
      expect(cluster.values(id)).toEqual(order);
      expect(cluster.detail(id, 'skippedLeaders')).toBe(adversary);
      // also those who only saw one of the two proposals
      expect(offences(cluster, id)).toEqual([[adversary, 'double-proposal', true]]);
    }
    expect(cluster.stored(honest[1]!).filter(({ block }) => block.evidence.length > 0).length).toBe(1);
  });
});

describe('evidence', () => {
  it('two votes in one round are evidence, even if the second arrives in a QC', () => {
    const { cluster, adversary, honest } = withAdversary(3);
    const [left, right] = ['left', 'right'].map((_, i) => blockOn(cluster, 1, null, { height: 1 + i }));
    const [id] = honest;
    cluster.inject(adversary, id!, { t: 'vote', ...signedVote(cluster, adversary, voteFor(left!, 2)) });
    cluster.inject(adversary, id!, {
      t: 'sync',
      highQc: qcFor(cluster, right!, [adversary, ...honest.slice(1)]),
      tc: null,
    });
    cluster.settle();
    expect(offences(cluster, id!)).toEqual([[adversary, 'double-vote', true]]);
  });

  it('a timeout that hides the QC of a voted block is evidence, in either order', () => {
    for (const order of ['vote first', 'time-out first']) {
      const { cluster, adversary, honest } = withAdversary(4);
      const first = blockOn(cluster, 1, null);
      const second = blockOn(cluster, 2, qcFor(cluster, first, honest));
      const vote = { t: 'vote' as const, ...signedVote(cluster, adversary, voteFor(second, 2)) };
      const timeout = timeoutMessage(cluster, adversary, 2, genesisQc(cluster.shape.genesis));
      const [id] = honest;
      for (const message of order === 'vote first' ? [vote, timeout] : [timeout, vote])
        cluster.inject(adversary, id!, message);
      cluster.settle();
      expect(offences(cluster, id!), order).toEqual([[adversary, 'forgotten-lock', true]]);
    }
  });

  it('a vote followed by a timeout in the same or a later round is not evidence', () => {
    const { cluster, adversary, honest } = withAdversary(4);
    const first = blockOn(cluster, 1, null);
    const second = blockOn(cluster, 2, qcFor(cluster, first, honest));
    cluster.inject(adversary, honest[0]!, { t: 'vote', ...signedVote(cluster, adversary, voteFor(second, 2)) });
    cluster.inject(adversary, honest[0]!, timeoutMessage(cluster, adversary, 2, qcFor(cluster, first, honest)));
    cluster.inject(adversary, honest[0]!, timeoutMessage(cluster, adversary, 1, genesisQc(cluster.shape.genesis)));
    cluster.settle();
    expect(offences(cluster, honest[0]!)).toEqual([]);
  });

  it('more than a third Byzantine can fork the cluster, but leaves proof against more than a third', () => {
    const cluster = new Cluster(4);
    const adversaries = ['n3', 'n4'];
    for (const id of adversaries) cluster.crash(id);
    cluster.passes = () => false;
    const bundles = ['left', 'right'].map((text) => foreignBundle(cluster, 'n4', text.length, text));
    const sides = ['n1', 'n2'].map((id, i) => {
      const first = blockOn(cluster, 1, null, { bundles: [bundles[i]!] });
      const second = blockOn(cluster, 2, qcFor(cluster, first, [...adversaries, id]));
      const blocks = [
        { block: first, bundles: [bundles[i]!] },
        { block: second, bundles: [] },
      ];
      return {
        id,
        message: { t: 'blocks' as const, blocks, qc: qcFor(cluster, second, [...adversaries, id]) },
        first,
        second,
      };
    });
    for (const { id, message } of sides) cluster.inject('n4', id, message);
    cluster.settle();
    expect([cluster.values('n1'), cluster.values('n2')]).toEqual([['left'], ['right']]);
    const other = sides[1]!;
    for (const adversary of adversaries) {
      for (const block of [other.first, other.second]) {
        cluster.inject(adversary, 'n1', { t: 'vote', ...signedVote(cluster, adversary, voteFor(block, 2)) });
      }
    }
    cluster.settle();
    expect([...new Set(cluster.host('n1').evidence.map(({ culprit }) => culprit))].sort()).toEqual(adversaries);
    const third = blockOn(cluster, 3, qcFor(cluster, other.second, [...adversaries, 'n2']));
    cluster.inject('n2', 'n1', {
      t: 'blocks',
      blocks: [...other.message.blocks, { block: third, bundles: [] }],
      qc: qcFor(cluster, third, [...adversaries, 'n2']),
    });
    cluster.settle();
    expect(cluster.values('n1')).toEqual(['left']);
    expect(cluster.host('n1').mechanism.status()).toMatchObject({ ready: false, detail: { broken: true } });
  });
});

describe('no member votes for a block', () => {
  const vote = (cluster: Cluster, honest: readonly NodeId[]): number[] =>
    honest.flatMap((id) => votesOf(cluster.sent, id).map(({ round }) => round));

  it('that follows a TC and extends a QC lower than the highest QC in the TC (two-chain)', () => {
    const { cluster, adversary, honest } = withAdversary(3);
    const first = blockOn(cluster, 1, null);
    const tc = tcFor(cluster, 2, { [honest[0]!]: 1, [honest[1]!]: 0, [adversary]: 0 });
    const block = blockOn(cluster, 3, null, { height: 1 });
    for (const id of honest)
      cluster.inject(adversary, id, { t: 'sync', highQc: qcFor(cluster, first, honest), tc: null });
    for (const id of honest) cluster.inject(adversary, id, proposalOf(cluster, block, tc));
    cluster.settle();
    expect(Number(cluster.detail(honest[0]!, 'round'))).toBe(3);
    expect(vote(cluster, honest)).toEqual([]);
    const fair = tcFor(cluster, 2, { [honest[0]!]: 0, [honest[1]!]: 0, [adversary]: 0 });
    for (const id of honest)
      cluster.inject(adversary, id, proposalOf(cluster, blockOn(cluster, 3, null, { height: 1 }), fair));
    cluster.settle();
    expect(vote(cluster, honest)).toEqual([]); // the same block is known already, with its TC
  });

  it('below the lock, even after a TC with no higher QC (three-chain)', () => {
    const { cluster, adversary, honest } = withAdversary(4, { chainLength: 3 });
    const chain = [blockOn(cluster, 1, null)];
    for (const round of [2, 3]) chain.push(blockOn(cluster, round, qcFor(cluster, chain.at(-1)!, honest)));
    for (const block of chain) {
      for (const id of honest) cluster.inject(adversary, id, proposalOf(cluster, block));
      cluster.settle();
    }
    for (const id of honest) expect(cluster.detail(id, 'preferredRound'), id).toBe(1);
    cluster.sent.length = 0;
    const tc = tcFor(cluster, 3, { [honest[0]!]: 0, [honest[1]!]: 0, [adversary]: 0 });
    for (const id of honest) {
      cluster.inject(
        adversary,
        id,
        proposalOf(cluster, blockOn(cluster, 4, null, { height: 1, author: adversary }), tc),
      );
    }
    cluster.settle();
    expect(vote(cluster, honest)).toEqual([]);
  });

  it.each([
    ['that carries neither a QC nor a TC of the previous round', 'unjustified'],
    ['from a member that is not the leader', 'non-member'],
    ['that its author did not sign', 'forged'],
    ['whose QC has a forged vote', 'bad QC'],
    ['with the wrong height', 'height'],
    ['with a bundle that its origin did not sign', 'bundle'],
  ])('%s', (_what, kind) => {
    const { cluster, adversary, honest } = withAdversary(2);
    const first = blockOn(cluster, 1, null);
    const bundle = foreignBundle(cluster, kind === 'bundle' ? honest[0]! : adversary, 1, 'x', kind === 'bundle');
    const good = qcFor(cluster, first, honest);
    const signatures = good.signatures.map((one, i) => (i === 1 ? { ...one, signature: new Uint8Array(32) } : one));
    const block = blockOn(cluster, kind === 'unjustified' ? 3 : 2, kind === 'bad QC' ? { ...good, signatures } : good, {
      author: kind === 'non-member' ? honest.find((id) => id !== leaderOf(cluster, 2))! : adversary,
      height: kind === 'height' ? 3 : 2,
      bundles: kind === 'bundle' ? [bundle] : [],
    });
    const showParent = (): void => {
      const parent = { t: 'blocks' as const, blocks: [{ block: first, bundles: [] }], qc: good };
      for (const id of honest) cluster.inject(adversary, id, parent);
      cluster.settle();
    };
    if (kind !== 'bad QC') showParent();
    if (kind === 'bundle') for (const id of honest) cluster.inject(adversary, id, { t: 'batch', bundles: [bundle] });
    const offered = proposalOf(cluster, block);
    const forged =
      kind === 'forged' && offered.t === 'proposal' ? { ...offered, signature: new Uint8Array(32) } : offered;
    for (const id of honest) cluster.inject(adversary, id, forged);
    cluster.settle();
    expect(vote(cluster, honest)).toEqual([]);
    if (kind !== 'bad QC' && kind !== 'forged') return;
    showParent();
    for (const id of honest) cluster.inject(adversary, id, proposalOf(cluster, blockOn(cluster, 2, good)));
    cluster.settle();
    expect(vote(cluster, honest).length).toBeGreaterThan(0); // the same without the flaw
  });

  it('in a round in which it has timed out', () => {
    const { cluster, adversary, honest } = withAdversary(1);
    cluster.propose(honest[0]!, 'x');
    cluster.settle();
    cluster.passes = ({ message }) => message.t !== 'timeout';
    cluster.advance(TIMEOUT);
    expect(cluster.detail(honest[0]!, 'round')).toBe(1);
    cluster.sent.length = 0;
    for (const id of honest) cluster.inject(adversary, id, proposalOf(cluster, blockOn(cluster, 1, null)));
    cluster.settle();
    expect(vote(cluster, honest)).toEqual([]);
  });
});

describe('certificates', () => {
  it('a TC does not advance the round until the QC that it claims is shown', () => {
    const { cluster, adversary, honest } = withAdversary(4);
    const tc = tcFor(cluster, 7, { [honest[0]!]: 6, [honest[1]!]: 0, [adversary]: 0 });
    cluster.inject(adversary, honest[2]!, { t: 'sync', highQc: genesisQc(cluster.shape.genesis), tc });
    cluster.settle();
    expect(cluster.detail(honest[2]!, 'round')).toBe(1);
    const shown = blockOn(cluster, 6, null, { height: 1 });
    cluster.inject(adversary, honest[2]!, { t: 'sync', highQc: qcFor(cluster, shown, honest), tc });
    cluster.settle();
    expect(cluster.detail(honest[2]!, 'round')).toBe(8);
  });

  it('are rejected with one bad signature, or with exactly two thirds of the weight', () => {
    const { cluster, adversary, honest } = withAdversary(4);
    const block = blockOn(cluster, 5, null, { height: 1 });
    const good = qcFor(cluster, block, honest);
    const signatures = good.signatures.map((one, i) => (i === 1 ? { ...one, signature: new Uint8Array(32) } : one));
    cluster.inject(adversary, honest[0]!, { t: 'sync', highQc: { ...good, signatures }, tc: null });
    cluster.settle();
    expect(cluster.detail(honest[0]!, 'round')).toBe(1);
    expect(cluster.detail(honest[0]!, 'dropped')).toBe(0);
    const short = encodeMessage(
      { t: 'sync', highQc: qcFor(cluster, block, honest.slice(1)), tc: null },
      cluster.shape.table,
    );
    cluster.input(honest[0]!, { t: 'message', from: adversary, bytes: short });
    cluster.settle();
    expect(cluster.detail(honest[0]!, 'dropped')).toBe(1);
    cluster.inject(adversary, honest[0]!, { t: 'sync', highQc: good, tc: null });
    cluster.settle();
    expect(cluster.detail(honest[0]!, 'round')).toBe(6);
  });

  it.each([
    ['', false],
    [', even if the QC is already known', true],
  ])('blocks whose QCs carry forged votes are rejected despite valid IDs%s', (_name, isKnown) => {
    const { cluster, adversary, honest } = withAdversary(4);
    const first = blockOn(cluster, 1, null);
    const good = qcFor(cluster, first, honest);
    if (isKnown) cluster.inject(honest[1]!, honest[0]!, { t: 'sync', highQc: good, tc: null });
    cluster.settle();
    const signatures = good.signatures.map((one, i) => (i === 1 ? { ...one, signature: new Uint8Array(32) } : one));
    const [forged, right] = [{ ...good, signatures }, good].map((qc) => blockOn(cluster, 2, qc));
    expect(forged!.key).toBe(right!.key);
    const answer = (second: Block) => ({
      t: 'blocks' as const,
      blocks: [first, second].map((block) => ({ block, bundles: [] })),
      qc: qcFor(cluster, right!, honest),
    });
    cluster.inject(adversary, honest[0]!, answer(forged!));
    cluster.settle();
    expect(cluster.detail(honest[0]!, 'openBlocks')).toBe(0);
    cluster.inject(adversary, honest[0]!, answer(right!));
    cluster.settle();
    expect(cluster.detail(honest[0]!, 'committedRound')).toBe(1);
  });

  it('one Byzantine member can neither end a round nor prevent its end', () => {
    const { cluster, adversary, honest } = withAdversary(4);
    for (const id of honest)
      cluster.inject(adversary, id, timeoutMessage(cluster, adversary, 1, genesisQc(cluster.shape.genesis)));
    cluster.settle();
    cluster.advance(LONG);
    for (const id of honest) expect(cluster.detail(id, 'round')).toBe(1);
    expect(sentOf(cluster.sent, 'timeout')).toEqual([]);
  });

  it('timeouts from more than a third make the others time out immediately', () => {
    const { cluster, adversary, honest } = withAdversary(1);
    for (const [i, id] of honest.entries()) {
      if (i < 2) cluster.inject(adversary, id, timeoutMessage(cluster, adversary, 1, genesisQc(cluster.shape.genesis)));
    }
    cluster.inject(honest[2]!, honest[0]!, timeoutMessage(cluster, honest[2]!, 1, genesisQc(cluster.shape.genesis)));
    cluster.settle();
    expect(sentOf(cluster.sent, 'timeout').some(({ from }) => from === honest[0])).toBe(true);
  });
});

describe('a Byzantine peer', () => {
  it('is quarantined for messages that no honest member sends, and the others continue', () => {
    const { cluster, adversary, honest } = withAdversary(4);
    for (let i = 0; i < 40; i++) {
      const bytes = new Uint8Array([2, 1, 0, ...new Uint8Array(32).fill(i), 4, 1, 2, 3, 4]);
      cluster.input(honest[0]!, { t: 'message', from: adversary, bytes });
      cluster.input(honest[0]!, { t: 'message', from: adversary, bytes: new Uint8Array([99, i]) });
    }
    cluster.settle();
    expect(cluster.detail(honest[0]!, 'quarantined')).toBe(1);
    expect(cluster.host(honest[0]!).evidence.every(({ culprit, provable }) => culprit === adversary && !provable)).toBe(
      true,
    );
    const ticket = cluster.propose(honest[0]!, 'x');
    cluster.settle();
    cluster.advance(LONG);
    expect(cluster.host(honest[0]!).outcomes.get(ticket)?.kind).toBe('committed');
  });

  it('a flood uses bounded memory and does not starve other peers', () => {
    const { cluster, adversary, honest } = withAdversary(4);
    for (let i = 1; i <= 1500; i++) {
      cluster.inject(adversary, honest[0]!, {
        t: 'batch',
        bundles: [foreignBundle(cluster, adversary, i, 'x'.repeat(9000))],
      });
    }
    cluster.settle();
    expect(Number(cluster.detail(honest[0]!, 'undecidedBundles'))).toBeLessThan(1000);
    const ticket = cluster.propose(honest[1]!, 'y');
    cluster.settle();
    cluster.advance(LONG);
    expect(cluster.host(honest[1]!).outcomes.get(ticket)?.kind).toBe('committed');
  });

  it('a bundle decided once is not delivered again when a faulty leader repeats it', () => {
    const cluster = new Cluster(4);
    cluster.propose(leaderOf(cluster, 1), 'x');
    cluster.settle();
    cluster.advance(LONG);
    const round = Number(cluster.detail('n1', 'round'));
    const stored = cluster.stored('n2');
    const [bundle] = stored.flatMap(({ bundles }) => bundles);
    const tip = stored.at(-1)!.block;
    const adversary = leaderOf(cluster, round);
    const honest = cluster.ids.filter((id) => id !== adversary);
    cluster.crash(adversary);
    const again = blockOn(cluster, round, qcFor(cluster, tip, honest), { height: tip.height + 1, bundles: [bundle!] });
    for (const id of honest) {
      cluster.inject(adversary, id, proposalOf(cluster, again));
      cluster.inject(adversary, id, { t: 'batch', bundles: [bundle!] });
    }
    cluster.settle();
    expect(
      votesOf(cluster.sent, honest[0]!)
        .concat(votesOf(cluster.sent, honest[1]!))
        .map((one) => one.round),
    ).toContain(round);
    cluster.propose(honest[0]!, 'y');
    cluster.settle();
    cluster.advance(LONG);
    for (const id of honest) expect(cluster.values(id)).toEqual(['x', 'y']);
  });
});
