import { batchStatement, makeSignedBatch, type SignedBatch } from '@hypersync/consensus-kit';
import type { DurableImage, Input, MechanismInit, NodeId } from '@hypersync/interface';
import * as testkit from '@hypersync/testkit/signed-cluster';
import { domainOf, makeBlock, type Block, type Outline } from '../src/chain/block.ts';
import { ChainState } from '../src/chain/chain-state.ts';
import { decodeMessage, encodeMessage, type Decided, type Message } from '../src/messages.ts';
import { contradiction } from '../src/evidence.ts';
import { Replica } from '../src/replica.ts';
import { makeSetup } from '../src/state.ts';
import {
  makeCertificate,
  NIL,
  proposalStatement,
  voteStatement,
  type Certificate,
  type Vote,
  type VoteType,
} from '../src/chain/vote.ts';

export const { EPOCH, verifyAs } = testkit;

export const TIMEOUTS = { timeoutProposeMs: 100, timeoutProposeDeltaMs: 20, timeoutVoteMs: 40, timeoutVoteDeltaMs: 10 };

export class Cluster extends testkit.SignedCluster<Message, Replica> {
  /** The wall-clock time that a host's driver reports; null for no clock. */
  wall: (id: NodeId) => { earliest: number; latest: number } | null = () => null;
  readonly #made = new Map<string, Block>();

  constructor(
    weights: Readonly<Record<NodeId, number>> | number,
    options: { readonly config?: Record<string, unknown>; readonly byzantine?: readonly NodeId[] } = {},
  ) {
    super(weights, { ...TIMEOUTS, heartbeatMs: 1000, ...options.config });
    this.begin(options.byzantine);
  }

  protected create(init: MechanismInit, image: DurableImage): Replica {
    return Replica.create(init, image);
  }

  protected encode(message: Message): Uint8Array {
    return encodeMessage(message, this.setup.table);
  }

  protected decode(bytes: Uint8Array): Message | null {
    return decodeMessage(bytes, this.setup.shape);
  }

  protected get domain(): string {
    return domainOf(this.genesis.key);
  }

  protected override clock(id: NodeId): Input<'total-order'> | null {
    const wall = this.wall(id);
    return wall === null ? null : { t: 'clock', ...wall };
  }

  get setup() {
    return makeSetup(this.init(this.ids[0]!, 0), new Map());
  }

  get genesis(): ChainState {
    return this.setup.genesis;
  }

  /** Advances time by the given milliseconds in small steps. */
  pass(ms: number, stepMs = 5): void {
    this.advance(ms * 1000, stepMs * 1000);
  }

  /** Puts a message on links as if `from` had sent it; to all hosts unless some are named. */
  say(from: NodeId, message: Message, to: readonly NodeId[] = [...this.hosts.keys()]): void {
    // a proposal names its bundles: they are spread before
    const block = message.t === 'proposal' ? this.#made.get(message.outline.key) : undefined;
    if (block !== undefined) this.say(from, { t: 'bundles', bundles: block.bundles }, to);
    for (const id of to) this.inject(from, id, message);
  }

  // Messages that a faulty member can send, signed with its own key.

  /** Signed by each of the voters. `block` null is nil. */
  votes(
    voters: readonly NodeId[],
    type: VoteType,
    round: number,
    block: Outline | null,
    polRound = -1,
    height = 1,
  ): Message {
    const vote: Vote = { type, height, round, id: block?.id ?? NIL, polRound };
    return {
      t: 'votes',
      votes: voters.map((voter) => ({ voter, vote, signature: this.sign(voter, voteStatement(vote)) })),
    };
  }

  /** Proof that the voter prevoted both blocks in one round of the first height. */
  doubleVote(voter: NodeId, round: number, ...blocks: readonly [Outline, Outline]): Uint8Array {
    const [one, other] = blocks.map(({ id }) => {
      const payload = voteStatement({ type: 'prevote', height: 1, round, id, polRound: -1 });
      return { payload, signature: this.sign(voter, payload) };
    });
    return contradiction(voter, one!, other!)!.proof;
  }

  certificate(
    signers: readonly NodeId[],
    type: VoteType,
    round: number,
    block: Outline,
    polRound = -1,
    height = 1,
  ): Certificate {
    const vote: Vote = { type, height, round, id: block.id, polRound };
    return makeCertificate(vote, new Map(signers.map((id) => [id, this.sign(id, voteStatement(vote))])));
  }

  proposal(proposer: NodeId, round: number, block: Block, pol: Certificate | null = null): Message {
    const polRound = pol?.round ?? -1;
    const head = { height: block.header.height, round, id: block.id, polRound };
    this.#made.set(block.key, block);
    const { header, id, key, bundleIds, evidence } = block;
    const outline = { header, id, key, bundleIds, evidence };
    return { t: 'proposal', round, polRound, outline, signature: this.sign(proposer, proposalStatement(head)), pol };
  }

  bundle(origin: NodeId, text: string, number = 1): SignedBatch {
    const operations = [{ kind: 'append' as const, session: 0, sequence: 0, value: new Uint8Array(Buffer.from(text)) }];
    const { id } = makeSignedBatch(origin, 9, number, operations);
    return makeSignedBatch(origin, 9, number, operations, this.sign(origin, batchStatement(id)));
  }

  /** A valid block on top of `chain`. */
  block(origin: NodeId, text: string, chain = this.genesis, evidence: readonly Uint8Array[] = []): Block {
    return makeBlock(chain.nextHeaderBase(chain.time + 1), [this.bundle(origin, text, chain.height + 1)], evidence);
  }

  /** Returns the votes that the node has sent so far, such as `prevote 0 A`, with blocks shown by name. */
  sentBy(id: NodeId, names: ReadonlyMap<string, string> = new Map()): string[] {
    const texts = this.sent
      .filter(({ from }) => from === id)
      .flatMap(({ message }) => (message.t === 'votes' ? message.votes : []))
      .filter(({ voter }) => voter === id)
      .map(({ vote }) => {
        const key = Buffer.from(vote.id).toString('hex');
        const value = key === '' ? 'nil' : (names.get(key) ?? 'other');
        return `${vote.type} ${vote.round} ${value}${vote.polRound >= 0 ? ` on ${vote.polRound}` : ''}`;
      });
    return [...new Set(texts)];
  }

  /** Returns the culprits in the evidence that this node reported. */
  accused(id: NodeId): string[] {
    const proven = this.host(id).evidence.filter(({ provable }) => provable);
    return [...new Set(proven.map(({ culprit, kind }) => `${culprit} ${kind}`))].sort();
  }
}

export function names(blocks: Readonly<Record<string, Block>>): Map<string, string> {
  return new Map(Object.entries(blocks).map(([name, block]) => [block.key, name]));
}

/** The decided chain that a node shows to a peer that knows nothing. */
export function decidedBy(cluster: Cluster, id: NodeId): Decided[] {
  const before = cluster.sent.length;
  const status: Message = {
    t: 'status',
    height: 0,
    id: cluster.genesis.id,
    round: 0,
    prevotes: new Set(),
    precommits: new Set(),
    asks: true,
  };
  const asker = cluster.ids.find((other) => other !== id)!;
  const passes = cluster.passes;
  cluster.passes = () => false;
  cluster.say(asker, status, [id]);
  cluster.settle();
  cluster.passes = passes;
  return cluster.sent.slice(before).flatMap(({ message }) => (message.t === 'decided' ? message.blocks : []));
}
