import { describe, expect, it } from 'vitest';
import { ORIGIN_WINDOW } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { makeBlock, type Block } from '../src/block.ts';
import type { Message } from '../src/messages.ts';
import { NO_HASH, proposalStatement, type Vote } from '../src/vote.ts';
import { Cluster, DELTA } from './cluster.ts';
import { certificate, foreignBundle, leaderOf, LONG, proposal, sign, voteMessage, votes } from './forging.ts';

describe('Byzantine peers', () => {
  const byzantine = 'n4';

  it('an equivocating leader is caught with proof, and only one of its blocks can win', () => {
    const cluster = new Cluster(4);
    let height = 1;
    while (leaderOf(cluster, height) !== byzantine) {
      cluster.propose('n1', `step ${height}`);
      cluster.settle();
      cluster.advance(LONG);
      height = Number(cluster.detail('n1', 'iteration'));
    }
    cluster.crash(byzantine);
    const tip = cluster.blocks('n1').at(-1)!;
    const [one, two] = ['one', 'two'].map((text, i) =>
      makeBlock(height, { height: tip.height, hash: tip.hash }, [foreignBundle(cluster, byzantine, 1 + i, text)]),
    );
    cluster.inject(byzantine, 'n1', proposal(cluster, one!));
    cluster.inject(byzantine, 'n2', proposal(cluster, two!));
    cluster.inject(byzantine, 'n3', proposal(cluster, two!));
    cluster.inject(byzantine, 'n3', proposal(cluster, one!));
    cluster.settle();
    cluster.advance(3 * LONG);
    const found = cluster.host('n3').evidence;
    expect(found.map(({ culprit, kind, provable }) => [culprit, kind, provable])).toEqual([
      [byzantine, 'double-proposal', true],
    ]);
    const orders = ['n1', 'n2', 'n3'].map((id) => cluster.values(id).join());
    expect(new Set(orders).size).toBe(1);
  });

  it.each([
    ['whose preceding dummy blocks are not notarized', false, 'valid'],
    ['with a bundle that its origin did not sign', true, 'forged'],
    ['with a known bundle under a wrong signature', true, 'corrupted'],
    ['that its leader did not sign', true, 'leaderless'],
  ])('no member votes for a block %s', (_what, withProof, kind) => {
    const cluster = new Cluster(4);
    const height = [5, 6, 7, 8].find((h) => leaderOf(cluster, h) === byzantine)!;
    const dummies = Array.from({ length: height - 1 }, (_, i) =>
      certificate(cluster, { kind: 'dummy', height: i + 1, hash: NO_HASH }, ['n1', 'n2', 'n3']),
    );
    const origin = kind === 'forged' ? 'n1' : byzantine;
    const bundle = foreignBundle(cluster, origin, 1, 'x', kind === 'forged' || kind === 'corrupted');
    if (kind === 'corrupted') {
      cluster.inject(origin, 'n1', { t: 'bundles', bundles: [foreignBundle(cluster, origin, 1, 'x')] });
      cluster.settle();
    }
    const block = makeBlock(height, { height: 0, hash: cluster.genesis.hash }, [bundle]);
    if (!withProof) cluster.inject(byzantine, 'n1', { t: 'certificates', certificates: dummies.slice(-1) });
    const offered = proposal(cluster, block, withProof ? dummies : []) as Extract<Message, { t: 'proposal' }>;
    const signature = sign(cluster, 'n2', proposalStatement(block.height, block.hash));
    cluster.inject(byzantine, 'n1', kind === 'leaderless' ? { ...offered, signature } : offered);
    cluster.settle();
    expect(votes(cluster.sent, 'n1').filter((vote) => vote.kind === 'notarize')).toEqual([]);
  });

  it('a block gets votes once its preceding dummy blocks are notarized', () => {
    const cluster = new Cluster(4);
    const height = [5, 6, 7, 8].find((h) => leaderOf(cluster, h) === byzantine)!;
    const dummies = Array.from({ length: height - 1 }, (_, i) =>
      certificate(cluster, { kind: 'dummy', height: i + 1, hash: NO_HASH }, ['n1', 'n2', 'n3']),
    );
    const block = makeBlock(height, { height: 0, hash: cluster.genesis.hash }, [
      foreignBundle(cluster, byzantine, 1, 'x'),
    ]);
    cluster.inject(byzantine, 'n1', proposal(cluster, block, dummies));
    cluster.settle();
    expect(votes(cluster.sent, 'n1').filter((vote) => vote.kind === 'notarize').length).toBeGreaterThan(0);
  });

  it('a certificate with one bad signature is rejected', () => {
    const cluster = new Cluster(4);
    const good = certificate(cluster, { kind: 'dummy', height: 1, hash: NO_HASH }, ['n1', 'n2', 'n3']);
    const signatures = good.signatures.map((one, i) => (i === 1 ? { ...one, signature: new Uint8Array(32) } : one));
    cluster.inject(byzantine, 'n1', { t: 'certificates', certificates: [{ ...good, signatures }] });
    cluster.settle();
    expect(cluster.detail('n1', 'iteration')).toBe(1);
    cluster.inject(byzantine, 'n1', { t: 'certificates', certificates: [good] });
    cluster.settle();
    expect(cluster.detail('n1', 'iteration')).toBe(2);
  });

  it('a bundle decided once is not delivered again when a faulty leader repeats it', () => {
    const cluster = new Cluster(4);
    cluster.propose('n1', 'x');
    cluster.settle();
    cluster.advance(LONG);
    const [bundle] = cluster.blocks('n1').flatMap((block) => block.bundles);
    let height = Number(cluster.detail('n1', 'iteration'));
    while (leaderOf(cluster, height) !== byzantine) {
      cluster.propose('n2', `filler ${height}`);
      cluster.settle();
      cluster.advance(LONG);
      height = Number(cluster.detail('n1', 'iteration'));
    }
    const tip = cluster.blocks('n1').at(-1)!;
    const again = makeBlock(height, { height: tip.height, hash: tip.hash }, [bundle!]);
    for (const id of ['n1', 'n2', 'n3']) cluster.inject(byzantine, id, proposal(cluster, again));
    cluster.settle();
    cluster.advance(LONG);
    expect(cluster.detail('n1', 'finalizedHeight')).toBe(height);
    expect(cluster.values('n1').filter((text) => text === 'x').length).toBe(1);
  });

  it('more than a third Byzantine can fork the cluster, but leaves proof against more than a third', () => {
    const cluster = new Cluster(4);
    const adversaries = ['n3', 'n4'];
    for (const id of adversaries) cluster.crash(id);
    const height = 1;
    const evidence = new Map<string, Set<string>>();
    const blocks = ['left', 'right'].map((text) =>
      makeBlock(height, { height: 0, hash: cluster.genesis.hash }, [foreignBundle(cluster, 'n4', text.length, text)]),
    );
    const side = (id: NodeId, block: Block): void => {
      const quorum = [...adversaries, id];
      for (const kind of ['notarize', 'finalize'] as const) {
        const one = certificate(cluster, { kind, height, hash: block.hash }, quorum);
        cluster.inject('n4', id, { t: 'blocks', blocks: [block], certificates: [one] });
      }
    };
    cluster.passes = () => false;
    side('n1', blocks[0]!);
    side('n2', blocks[1]!);
    cluster.settle();
    cluster.advance(4 * DELTA);
    expect(cluster.values('n1')).toEqual(['left']);
    expect(cluster.values('n2')).toEqual(['right']);
    cluster.passes = () => true;
    side('n1', blocks[1]!);
    side('n2', blocks[0]!);
    for (const { culprit } of cluster.host('n1').evidence) evidence.set(culprit, new Set());
    const quorum = certificate(cluster, { kind: 'finalize', height, hash: blocks[1]!.hash }, ['n2', ...adversaries]);
    for (const { signer, signature } of quorum.signatures) {
      const vote: Vote = { kind: 'finalize', height, hash: blocks[1]!.hash };
      cluster.inject(signer, 'n1', { t: 'vote', vote, signature });
    }
    cluster.settle();
    const culprits = new Set(cluster.host('n1').evidence.map(({ culprit }) => culprit));
    expect([...culprits].sort()).toEqual(adversaries);
    const child = makeBlock(2, { height: 1, hash: blocks[1]!.hash }, [
      foreignBundle(cluster, 'n4', 9, 'further right'),
    ]);
    const further = certificate(cluster, { kind: 'finalize', height: 2, hash: child.hash }, ['n2', ...adversaries]);
    cluster.inject('n2', 'n1', { t: 'blocks', blocks: [blocks[1]!, child], certificates: [further] });
    cluster.settle();
    expect(cluster.values('n1')).toEqual(['left']);
    expect(cluster.host('n1').mechanism.status()).toMatchObject({ ready: false, detail: { broken: true } });
    cluster.crash('n1');
    cluster.restart('n1');
    cluster.passes = () => false; // no peer sends it the proof again
    cluster.sent.length = 0;
    cluster.propose('n1', 'on');
    cluster.settle();
    cluster.advance(LONG);
    expect(cluster.detail('n1', 'broken')).toBe(true);
    expect(votes(cluster.sent, 'n1')).toEqual([]);
  });

  it('conflicting votes are evidence only within the window of stored heights', () => {
    const cluster = new Cluster(4);
    const double = (height: number): void => {
      for (const fill of [1, 2]) {
        const vote: Vote = { kind: 'notarize', height, hash: new Uint8Array(32).fill(fill) };
        cluster.inject(byzantine, 'n1', voteMessage(cluster, byzantine, vote));
      }
      cluster.settle();
    };
    double(2000);
    expect(cluster.host('n1').evidence).toEqual([]);
    double(20);
    expect(cluster.host('n1').evidence.map(({ kind }) => kind)).toEqual(['double-notarize']);
  });

  it('a sender of invalid messages is quarantined by their receivers, and the others continue', () => {
    const cluster = new Cluster(4);
    cluster.crash(byzantine);
    for (let i = 0; i < 12; i++) {
      cluster.input('n1', { t: 'message', from: byzantine, bytes: new Uint8Array([99, i]) });
      const vote: Vote = { kind: 'notarize', height: 1, hash: new Uint8Array(32).fill(i) };
      cluster.inject(byzantine, 'n2', { t: 'vote', vote, signature: new Uint8Array(32) });
    }
    cluster.settle();
    expect(['n1', 'n2', 'n3'].map((id) => cluster.detail(id, 'quarantined'))).toEqual([byzantine, byzantine, '']);
    expect(cluster.host('n1').evidence).toMatchObject([{ culprit: byzantine, provable: false }]);
    const ticket = cluster.propose('n1', 'x');
    cluster.settle();
    cluster.advance(LONG);
    expect(cluster.host('n1').outcomes.get(ticket)?.kind).toBe('committed');
  });

  it('messages of a quarantined member are rate-limited and partly dropped', () => {
    const cluster = new Cluster(4);
    cluster.crash(byzantine);
    const status: Message = { t: 'status', iteration: 9, finalized: 9, complete: 9 };
    const heard = (count: number): number => {
      const before = Number(cluster.detail('n1', 'dropped'));
      for (let i = 0; i < count; i++) cluster.inject(byzantine, 'n1', status);
      cluster.settle();
      return count - (Number(cluster.detail('n1', 'dropped')) - before);
    };
    expect(heard(200)).toBe(200);
    for (let i = 0; i < 12; i++) cluster.input('n1', { t: 'message', from: byzantine, bytes: new Uint8Array([99, i]) });
    cluster.settle();
    cluster.advance(1_000_000);
    expect(heard(200)).toBe(50);
  });

  it('a flood uses bounded memory and does not starve other peers', () => {
    const cluster = new Cluster(4);
    cluster.crash(byzantine);
    for (let i = 1; i <= 3000; i++) {
      const vote: Vote = { kind: 'notarize', height: i, hash: new Uint8Array(32).fill(i) };
      cluster.inject(byzantine, 'n1', { t: 'vote', vote, signature: new Uint8Array(32) });
    }
    for (let i = 1; i <= ORIGIN_WINDOW + 100; i++) {
      cluster.inject(byzantine, 'n1', { t: 'bundles', bundles: [foreignBundle(cluster, byzantine, i, `flood ${i}`)] });
    }
    cluster.settle();
    expect(Number(cluster.detail('n1', 'undecidedBundles'))).toBe(ORIGIN_WINDOW);
    expect(Number(cluster.detail('n1', 'dropped'))).toBeGreaterThan(0);
    const ticket = cluster.propose('n2', 'y');
    cluster.settle();
    cluster.advance(10 * LONG);
    expect(cluster.host('n2').outcomes.get(ticket)?.kind).toBe('committed');
  });
});
