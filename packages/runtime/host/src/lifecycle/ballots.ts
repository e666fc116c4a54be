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

/**
 * The ending that means that the epoch is not continued. The mechanism then seals the epoch, and chooses a stop sign by
 * itself.
 */
export const SEAL: Ending = new Uint8Array();

export const isSeal = (ending: Ending): boolean => ending.length === 0;

/** What a member has promised and accepted in one epoch. The member stores its vote before it tells a peer. */
export interface Vote {
  readonly promised: Ballot;
  readonly accepted: { readonly ballot: Ballot; readonly ending: Ending } | null;
  /** Whether the member has handed its writes over to the others, and accepts no more writes in this epoch. */
  readonly isLeaving: boolean;
}

/** The vote of a member that has promised and accepted nothing. */
export const NO_VOTE: Vote = { promised: { round: 0, proposer: '' }, accepted: null, isLeaving: false };

const STEPS = ['prepare', 'accept', 'learn'] as const;

/**
 * A proposer's message, which the receiver answers with its vote. The receiver ignores `ending` in the `prepare` step.
 */
export interface VoteRequest {
  readonly step: (typeof STEPS)[number];
  readonly epoch: number;
  readonly ballot: Ballot;
  readonly ending: Ending;
}

/** Returns a negative number if `a` is the earlier ballot, a positive number if `b` is, and 0 if they are equal. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return a.round - b.round || Number(a.proposer > b.proposer) - Number(a.proposer < b.proposer);
}

/** Returns an acceptor's vote after a request. If the request is outdated, the result is the same object as `vote`. */
export function castVote(vote: Vote, { step, ballot, ending }: VoteRequest): Vote {
  if (step === 'learn' || compareBallots(ballot, vote.promised) < 0) return vote;
  return { ...vote, promised: ballot, ...(step === 'accept' && { accepted: { ballot, ending } }) };
}

/**
 * Whether the voters may decide how the epoch ends. They must be a majority, or else all members that the operator has
 * not declared lost.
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

/**
 * Decodes the result of `encodeVote`.
 *
 * @throws RangeError if the bytes are malformed.
 */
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

/**
 * Decodes the result of `encodeVoteRequest`.
 *
 * @throws RangeError if the bytes are malformed.
 */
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
