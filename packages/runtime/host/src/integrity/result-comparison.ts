import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { AbiReader, AbiWriter, type NodeId } from '@hypersync/interface';
import type { ReplicatedState } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import { currentMember, pause, type IntegrityContext } from './context.ts';
import { askUntil, isConsent, isFinal, isObjection, judge, type Objection, type Verdict } from './verdict.ts';

const onCallFailed = bestEffortErrorHandler('Asking a member for the digests of its results');

/**
 * The call that asks for the digests of a range of decisions. The request is an epoch and the range. The reply has one
 * number for each block of the range: its digest plus 1, or 0 if the member does not have it.
 */
const TOPIC = 'result-digests';
const BLOCKS = 64;
/** How long a member waits until it has applied the range. It is below the timeout of calls between members. */
const WAIT_MS = 2000;
const POLL_MS = 10;

/** The decisions after `from` and up to `to`. */
interface Range {
  readonly from: number;
  readonly to: number;
}

/** The first decision whose result differs. */
export interface ResultDifference {
  readonly index: number;
  readonly verdict: Objection;
}

/**
 * Compares the commands and results of an application's state machine with those of the other members. Unlike a digest
 * of the state, this costs the same for a state of any size, and it finds the first command that differed.
 */
export class ResultComparison {
  readonly #context: IntegrityContext;
  /** For each state, the decision up to which the members are known to have the same results. */
  readonly #agreed = new WeakMap<ReplicatedState, number>();
  /** The number of decisions on whose results the members have agreed in this process. */
  agreedCount = 0;

  constructor(context: IntegrityContext) {
    this.#context = context;
    context.calls.serve(TOPIC, (request) => this.#answer(request));
  }

  /** Compares the results since the last agreement. Returns null if none is known to differ. */
  async compare(member: EpochMember): Promise<ResultDifference | null> {
    const { state } = member;
    if (state.results === null) return null;
    let range = { from: Math.max(this.#agreed.get(state) ?? 0, state.results.base), to: state.applied };
    while (range.to > range.from) {
      const blocks = await this.#judgeBlocks(member, range);
      const differing = blocks.find(({ verdict }) => isObjection(verdict));
      const agreed = blocks.findLast(({ to, verdict }) => isConsent(verdict) && to <= (differing?.from ?? to));
      if (agreed !== undefined) {
        this.agreedCount += agreed.to - range.from;
        this.skipTo(state, agreed.to);
      }
      if (differing === undefined || !isObjection(differing.verdict)) break;
      if (differing.to - differing.from === 1) return { index: differing.to, verdict: differing.verdict };
      range = differing;
    }
    return null;
  }

  /** Whether other members have the same result for one decision. One from a checkpoint has been confirmed before. */
  async confirms(member: EpochMember, index: number): Promise<boolean> {
    if (index <= member.state.results!.base) return true;
    const [block] = await this.#judgeBlocks(member, { from: index - 1, to: index });
    return isConsent(block!.verdict);
  }

  /** Leaves the results up to a decision out of later comparisons. */
  skipTo(state: ReplicatedState, index: number): void {
    this.#agreed.set(state, Math.max(index, this.#agreed.get(state) ?? 0));
  }

  async #judgeBlocks(member: EpochMember, range: Range): Promise<readonly (Range & { readonly verdict: Verdict })[]> {
    const blocks = blocksOf(range).map((block) => ({ ...block, claims: new Map<NodeId, string>() }));
    const record = (id: NodeId, digests: readonly number[]): void =>
      blocks.forEach(({ claims }, i) => (digests[i] ?? 0) > 0 && claims.set(id, String(digests[i])));
    record(member.self, digestsOf(member, range));
    const request = new AbiWriter(32);
    for (const number of [member.genesis.epoch.number, range.from, range.to]) request.uint(number);
    const ask = async (peer: NodeId): Promise<void> => {
      const reader = new AbiReader(await this.#context.calls.call(peer, TOPIC, request.written()), false);
      record(
        peer,
        reader.list(() => reader.uint()),
      );
    };
    await askUntil(
      member.peers,
      (peer) => ask(peer).catch(onCallFailed),
      () => blocks.every(({ claims }) => isFinal(judge(member, claims))),
    );
    return blocks.map(({ claims, ...block }) => ({ ...block, verdict: judge(member, claims) }));
  }

  async #answer(request: Uint8Array): Promise<Uint8Array> {
    const reader = new AbiReader(request, false);
    const [epoch, range] = [reader.uint(), { from: reader.uint(), to: reader.uint() }];
    const inEpoch = (): EpochMember | null => {
      const member = currentMember(this.#context);
      return member?.genesis.epoch.number === epoch ? member : null;
    };
    for (let waitedMs = 0; waitedMs < WAIT_MS && (inEpoch()?.state.applied ?? range.to) < range.to; waitedMs += POLL_MS)
      if (!(await pause(POLL_MS, this.#context.signal))) break;
    const member = inEpoch();
    const writer = new AbiWriter(16 * BLOCKS);
    writer.list(member === null ? [] : digestsOf(member, range), (digest) => writer.uint(digest));
    return writer.written();
  }
}

function blocksOf({ from, to }: Range): readonly Range[] {
  const size = Math.max(1, Math.ceil((to - from) / BLOCKS));
  const length = Math.max(0, Math.ceil((to - from) / size));
  return Array.from({ length }, (_, i) => ({ from: from + i * size, to: Math.min(to, from + (i + 1) * size) }));
}

/** Returns the digests of a range in the form of the reply. */
function digestsOf({ state: { results } }: EpochMember, range: Range): readonly number[] {
  return blocksOf(range).map(({ from, to }) => (results?.of(from, to) ?? -1) + 1);
}
