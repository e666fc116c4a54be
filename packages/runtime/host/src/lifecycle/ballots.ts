/** @file The state and the messages of the single-decree Paxos that founds a cluster, or continues an epoch. */
import { AbiReader, AbiWriter, type NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';

/** Ballots are ordered by round, and then by proposer. */
export interface Ballot {
  readonly round: number;
  readonly proposer: NodeId;
}

/** The encoded genesis of the epoch that continues the current one, or `SEAL`. */
export type Ending = Uint8Array;

/** The epoch is not continued. The mechanism seals it, and chooses among the stop signs itself. */
export const SEAL: Ending = new Uint8Array();

export const isSeal = (ending: Ending): boolean => ending.length === 0;

/** What a member has promised and accepted in one epoch. It is durable before anybody learns of it. */
export interface Vote {
  readonly promised: Ballot;
  readonly accepted: { readonly ballot: Ballot; readonly ending: Ending } | null;
  /** The member has handed over its writes, and takes no more in this epoch. */
  readonly isLeaving: boolean;
}

export const NO_VOTE: Vote = { promised: { round: 0, proposer: '' }, accepted: null, isLeaving: false };

const STEPS = ['prepare', 'accept', 'learn'] as const;

/** A proposer's message. The answer is the receiver's vote. In `prepare`, the ending means nothing. */
export interface VoteRequest {
  readonly step: (typeof STEPS)[number];
  readonly epoch: number;
  readonly ballot: Ballot;
  readonly ending: Ending;
}

export function compareBallots(a: Ballot, b: Ballot): number {
  return a.round - b.round || Number(a.proposer > b.proposer) - Number(a.proposer < b.proposer);
}

/** Returns an acceptor's vote after a request. It is the same object if the request is outdated. */
export function castVote(vote: Vote, { step, ballot, ending }: VoteRequest): Vote {
  if (step === 'learn' || compareBallots(ballot, vote.promised) < 0) return vote;
  return { ...vote, promised: ballot, ...(step === 'accept' && { accepted: { ballot, ending } }) };
}

/**
 * Whether these members may decide how the epoch ends. They are a majority, or all that remain once the operator has
 * declared the others lost.
 */
export function mayDecide({ members }: Epoch, voters: readonly NodeId[], lost: readonly NodeId[]): boolean {
  const voting = members.filter(({ id }) => voters.includes(id));
  const areAllLeft = members.every(({ id }) => voters.includes(id) || lost.includes(id));
  return 2 * voting.length > members.length || (voting.length > 0 && areAllLeft);
}

export function encodeVote({ promised, accepted, isLeaving }: Vote): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 64);
  writeBallot(writer, promised);
  writer.flag(isLeaving);
  writer.flag(accepted !== null);
  if (accepted !== null) {
    writeBallot(writer, accepted.ballot);
    writer.bytes(accepted.ending);
  }
  return writer.written();
}

/** @throws RangeError if the bytes are malformed. */
export function decodeVote(bytes: Uint8Array): Vote {
  const reader = new AbiReader(bytes, true);
  return {
    promised: readBallot(reader),
    isLeaving: reader.flag(),
    accepted: reader.flag() ? { ballot: readBallot(reader), ending: reader.bytes() } : null,
  };
}

export function encodeVoteRequest({ step, epoch, ballot, ending }: VoteRequest): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
  writer.byte(STEPS.indexOf(step));
  writer.uint(epoch);
  writeBallot(writer, ballot);
  writer.bytes(ending);
  return writer.written();
}

/** @throws RangeError if the bytes are malformed. */
export function decodeVoteRequest(bytes: Uint8Array): VoteRequest {
  const reader = new AbiReader(bytes, true);
  const step = STEPS[reader.byte()];
  if (step === undefined) throw new RangeError('unknown step');
  return { step, epoch: reader.uint(), ballot: readBallot(reader), ending: reader.bytes() };
}

function writeBallot(writer: AbiWriter, { round, proposer }: Ballot): void {
  writer.uint(round);
  writer.text(proposer);
}

function readBallot(reader: AbiReader): Ballot {
  return { round: reader.uint(), proposer: reader.text() };
}
