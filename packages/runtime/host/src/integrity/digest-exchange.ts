import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { AbiReader, AbiWriter, type NodeId } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import type { EpochMember } from '../member/epoch-member.ts';
import { pause, type IntegrityContext } from './context.ts';
import type { StateDigests } from './state-digests.ts';
import { askUntil } from './verdict.ts';

/**
 * The call that asks a member for a digest. The request is an epoch and a log index. The reply is the digest there, or
 * empty if the member has missed that position.
 */
const TOPIC = 'state-digest';
const DIGEST_BYTES = 32;
const MAX_REQUEST_BYTES = 32;

/** Before each retry, the growth of the log is measured for this long. */
const SAMPLE_MS = 100;
/** How far ahead of this node's position each retry asks, in multiples of the measured growth. */
const LEADS = [2, 5, 15];

/** The share of this node's time that one peer's requests may take, once they have used up `PEER_ALLOWANCE_MS`. */
const PEER_TIME_SHARE = 0.02;
const PEER_ALLOWANCE_MS = 1000;
const MAX_PENDING_PER_PEER = 3;

/** The members' digests at one log position. */
export interface Round extends LogPosition {
  readonly digests: ReadonlyMap<NodeId, string>;
  /** For each member without a digest, the reason. */
  readonly problems: ReadonlyMap<NodeId, string>;
  /** Whether a member was not at this position, so that another attempt may collect more digests. */
  readonly wasMissed: boolean;
}

const MISSED = 'It was not at the same position of the log.';

/**
 * Collects the digests of all members at one log position, without a log entry. An idle cluster is at the current
 * position. In a busy one, the position is a little ahead, and each member computes its digest on arriving there.
 */
export class DigestExchange {
  readonly #context: IntegrityContext;
  readonly #digests: StateDigests;
  /** For each peer, the time by which its requests so far are within `PEER_TIME_SHARE` again. */
  readonly #paidAt = new Map<NodeId, number>();
  /** The number of unanswered requests from each peer. */
  readonly #pending = new Map<NodeId, number>();

  constructor(context: IntegrityContext, digests: StateDigests) {
    this.#context = context;
    this.#digests = digests;
    context.calls.serve(TOPIC, (request, from) => this.#answer(request, from));
  }

  /**
   * Collects the digests, in several attempts if members miss the position. Returns the attempt with the most digests.
   *
   * @param isEnough Whether the remaining members need not be waited for.
   */
  async collect(member: EpochMember, isEnough: (digests: Round['digests']) => boolean): Promise<Round> {
    const { signal } = this.#context;
    let best = await this.#round(member, 0, isEnough);
    for (const lead of LEADS) {
      if (signal.aborted || !best.wasMissed || isEnough(best.digests)) break;
      const before = member.state.logIndex;
      await pause(SAMPLE_MS, signal);
      const round = await this.#round(member, lead * (member.state.logIndex - before), isEnough);
      if (round.digests.size >= best.digests.size || isEnough(round.digests)) best = round;
    }
    return best;
  }

  async #round(
    member: EpochMember,
    entriesAhead: number,
    isEnough: (digests: Round['digests']) => boolean,
  ): Promise<Round> {
    const position = { epoch: member.genesis.epoch.number, index: member.state.logIndex + entriesAhead };
    const digests = new Map<NodeId, string>();
    const problems = new Map<NodeId, string>();
    let wasMissed = false;
    const ask = async (id: NodeId): Promise<void> => {
      try {
        const digest = id === member.self ? (await this.#digests.at(position))?.hash : await this.#ask(id, position);
        wasMissed ||= digest === undefined;
        if (digest === undefined) problems.set(id, MISSED);
        else digests.set(id, digest);
      } catch (thrown) {
        problems.set(id, errorFrom(thrown).message);
      }
    };
    // The requests leave before this node spends time on its own digest.
    await askUntil([...member.peers, member.self], ask, () => isEnough(digests));
    return { ...position, digests, problems, wasMissed };
  }

  async #ask(peer: NodeId, { epoch, index }: LogPosition): Promise<string | undefined> {
    const writer = new AbiWriter(MAX_REQUEST_BYTES);
    writer.uint(epoch);
    writer.uint(index);
    const reply = await this.#context.calls.call(peer, TOPIC, writer.written());
    return reply.length === DIGEST_BYTES ? Buffer.from(reply).toString('hex') : undefined;
  }

  async #answer(request: Uint8Array, from: NodeId): Promise<Uint8Array> {
    const reader = new AbiReader(request, false);
    const position = { epoch: reader.uint(), index: reader.uint() };
    const debtMs = (): number => Math.max(0, (this.#paidAt.get(from) ?? 0) - performance.now());
    const pending = this.#pending.get(from) ?? 0;
    if (pending >= MAX_PENDING_PER_PEER || debtMs() * PEER_TIME_SHARE > PEER_ALLOWANCE_MS)
      throw new HyperSyncError(codes.rateLimited, 'It has been asked for its digest too often.');
    this.#pending.set(from, pending + 1);
    try {
      const digest = await this.#digests.at(position);
      if (digest === null) return new Uint8Array();
      this.#paidAt.set(from, performance.now() + debtMs() + digest.costMs / PEER_TIME_SHARE);
      return Buffer.from(digest.hash, 'hex');
    } finally {
      this.#pending.set(from, (this.#pending.get(from) ?? 1) - 1);
    }
  }
}
