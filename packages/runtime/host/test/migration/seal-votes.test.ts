import { Prng } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { advance, firstVote, type Outcome, type SealVote } from '../../src/lifecycle/seal-votes.ts';

const [X, Y, FORGED] = ['X.', 'Y.', 'A.'];
const withState = (outcome: Outcome, digit: string): Outcome => outcome + digit.repeat(128);
const SEEDS = Array.from({ length: 400 }, (_, i) => i + 1);

/** Honest members, each with the votes that it has last heard. The other members are up to the test. */
class Members {
  readonly votes: Map<NodeId, SealVote>;
  readonly #heard = new Map<NodeId, Map<NodeId, SealVote>>();
  readonly #size: number;
  readonly #faulty: number;

  constructor(proposals: Readonly<Record<NodeId, Outcome>>, size: number, faulty: number) {
    this.votes = new Map(Object.entries(proposals).map(([id, proposal]) => [id, firstVote(proposal)]));
    for (const id of this.votes.keys()) this.#heard.set(id, new Map());
    this.#size = size;
    this.#faulty = faulty;
  }

  get decisions(): readonly (Outcome | null)[] {
    return [...new Set(this.votes.values().map(({ decided }) => decided))];
  }

  /** With null, the sender has stopped answering. */
  hear(id: NodeId, from: NodeId, vote: SealVote | null, isOverdue = false): void {
    const [peers, own] = [this.#heard.get(id)!, this.votes.get(id)!];
    if (vote === null) peers.delete(from);
    else if (from !== id) peers.set(from, vote);
    const poll = {
      self: id,
      peers,
      pending: [],
      isQuorum: (ids: readonly NodeId[]) => 2 * ids.length > this.#size + this.#faulty,
      isCredible: (ids: readonly NodeId[]) => ids.length > this.#faulty,
    };
    this.votes.set(id, advance(own, poll, isOverdue ? Infinity : 0));
  }

  /** Delivers current, old and forged votes in any order, and ends rounds at any time. */
  runBadly(random: Prng, forge?: (round: number) => SealVote): void {
    const ids = [...this.votes.keys()];
    const sent = [...this.votes];
    for (let steps = random.nextInt(120); steps > 0; steps--) {
      const id = ids[random.nextInt(ids.length)]!;
      const [from, old] = sent[random.nextInt(sent.length)]!;
      const vote = [null, old][random.nextInt(8)];
      if (forge !== undefined && random.nextInt(3) === 0) this.hear(id, 'z', forge(this.votes.get(id)!.round));
      else this.hear(id, from, vote === undefined ? this.votes.get(from)! : vote, random.nextInt(6) === 0);
      sent.push([id, this.votes.get(id)!]);
    }
  }

  /** Lets these members hear each other, and nobody else but a forger. A round ends when they are all quiet. */
  runWell(live: readonly NodeId[], forge?: (round: number) => SealVote): void {
    for (const id of live) for (const from of [...this.votes.keys(), 'z']) this.hear(id, from, null);
    for (let turn = 1; turn <= 60; turn++)
      for (const id of live) {
        if (forge !== undefined) this.hear(id, 'z', forge(this.votes.get(id)!.round));
        for (const from of live) this.hear(id, from, this.votes.get(from)!, turn % 6 === 0 && from === id);
      }
  }
}

function forger(random: Prng, outcomes: readonly Outcome[]): (round: number) => SealVote {
  return (round) => {
    const outcome = outcomes[random.nextInt(outcomes.length)]!;
    const claim = { round: round + Number(random.nextInt(4) === 0), outcome };
    const decided = random.nextInt(4) === 0 ? outcome : null;
    return { round: claim.round, proposal: outcome, endorsed: [claim], lock: claim, decided };
  };
}

it('a majority decides one proposal, and agrees with a member that decided before it crashed', () => {
  const proposals = { a: withState(X, '1'), b: withState(X, '2'), c: withState(Y, '1') };
  for (const seed of SEEDS) {
    const members = new Members(proposals, 3, 0);
    members.runBadly(new Prng(seed));
    members.runWell(['b', 'c']);
    expect(members.votes.get('b')!.decided, `seed ${seed}`).toBeOneOf(Object.values(proposals));
    members.runWell(['a', 'b', 'c']);
    expect(members.decisions, `seed ${seed}`).toHaveLength(1);
  }
});

it('a Byzantine member can neither split the decision between rival stop signs nor make one up', () => {
  for (const seed of SEEDS) {
    const random = new Prng(seed);
    const members = new Members({ a: X, b: Y, c: Y }, 4, 1);
    members.runBadly(random, forger(random, [X, Y, FORGED]));
    members.runWell(['a', 'b', 'c']);
    expect(members.decisions, `seed ${seed}`).toEqual([expect.toBeOneOf([X, Y])]);
  }
});

it.for([
  ['one honest member has', false],
  ['two honest members have', true],
] as const)('a Byzantine member that changes sides after %s locked an outcome splits no decision', ([, bothLock]) => {
  const backing = (outcome: Outcome, round: number): SealVote => {
    const claim = { round, outcome };
    return { round, proposal: outcome, endorsed: [claim], lock: claim, decided: null };
  };
  const members = new Members({ a: X, b: X, c: Y }, 4, 1);
  const tell = (from: NodeId, to: NodeId) => members.hear(to, from, members.votes.get(from)!);
  for (const id of 'ab') members.hear(id, 'z', backing(X, 0));
  tell('a', 'b');
  tell('b', 'a');
  if (bothLock) {
    members.hear('b', 'z', { ...backing(X, 0), lock: null });
    tell('a', 'b');
    tell('b', 'a');
  }

  members.runWell(['b', 'c'], (round) => backing(Y, round));
  members.runWell(['a', 'b', 'c']);
  expect(members.decisions).toEqual([bothLock ? X : Y]);
});

it('a Byzantine member cannot hold up honest members that have sealed alike', () => {
  for (const seed of SEEDS) {
    const random = new Prng(seed);
    const members = new Members({ a: X, b: X, c: X }, 4, 1);
    members.runBadly(random, forger(random, [Y, FORGED]));
    members.runWell(['a', 'b', 'c'], forger(random, [Y, FORGED]));
    expect(members.decisions, `seed ${seed}`).toEqual([X]);
  }
});

it('among Byzantine stores, a state is decided only if an honest member must have sealed with it', () => {
  const [one, two, three] = [withState(X, '1'), withState(X, '2'), withState(X, '3')];
  const twoAlike = new Members({ a: one, b: two, c: two }, 4, 1);
  twoAlike.runWell(['a', 'b', 'c']);
  expect(twoAlike.decisions).toEqual([two]);

  const allDifferent = new Members({ a: one, b: two, c: three }, 4, 1);
  allDifferent.runWell(['a', 'b', 'c']);
  expect(allDifferent.decisions).toEqual([X]);
});
