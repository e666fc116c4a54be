/** @file Who signs in an epoch, and how a member collects the signatures of the others. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { AbiReader, AbiWriter, type NodeId } from '@hypersync/interface';
import { exceedsOneThird, type MemberRecord } from '@hypersync/interface/receipt';
import type { EpochMember } from '../member/epoch-member.ts';
import { UnknownTopicError, type PeerCalls } from '../requests/peer-calls.ts';

/** The parts of a node that its signing services use. */
export interface SigningNode {
  readonly id: NodeId;
  readonly member: EpochMember;
  readonly isMember: boolean;
  readonly ended: HyperSyncError | null;
  readonly clusterId: string | null;
  readonly isFounded: boolean;
  readonly peerCalls: Pick<PeerCalls, 'call' | 'serve'>;
  until(condition: () => boolean, timeoutMs: number): Promise<boolean>;
}

/** How long a member lets a peer's call wait. It is below the timeout of calls between members. */
export const ANSWER_MS = 3500;
const RETRY_MS = 100;

/** Returns the node's member, or null if the node takes part in no epoch, or does not know its cluster's ID yet. */
export const runningMember = (node: SigningNode): EpochMember | null =>
  node.isMember && node.isFounded && node.ended === null ? node.member : null;

/** Whether these members include an honest one. */
export function includesHonest({ members }: MemberRecord, signers: Iterable<NodeId>): boolean {
  const ids = new Set(signers);
  return exceedsOneThird(members, ({ id }) => ids.has(id));
}

/** Whether these members have more than two thirds of the weight. */
export function isQuorum({ members }: MemberRecord, signers: Iterable<NodeId>): boolean {
  const ids = new Set(signers);
  return members.reduce((margin, { id, weight }) => margin + (ids.has(id) ? 1 : -2) * weight, 0) > 0;
}

/** Encodes a question about a member's present state. It starts with the epoch and the number of its decisions. */
export function encodeQuestion({ genesis, state }: EpochMember, write: (writer: AbiWriter) => void): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
  writer.uint(genesis.epoch.number);
  writer.uint(state.applied);
  write(writer);
  return writer.written();
}

/**
 * Waits until the node has applied as much as the member that asks, and returns the rest of the question.
 *
 * @throws HS-2020 if the node does not get there in time, or is in a later epoch.
 */
export async function catchUpFor(node: SigningNode, question: Uint8Array): Promise<[EpochMember, AbiReader]> {
  const reader = new AbiReader(question, false);
  const [epoch, applied] = [reader.uint(), reader.uint()];
  const lead = (): number => {
    const member = runningMember(node);
    if (member === null) return -1;
    const { genesis, state, kind } = member;
    const isThere = !kind.hasLog || (state.complete && state.applied >= applied);
    return genesis.epoch.number - epoch || (isThere ? 0 : -1);
  };
  if (lead() < 0) await node.until(() => lead() >= 0, ANSWER_MS);
  if (lead() === 0) return [node.member, reader];
  throw new HyperSyncError(codes.nodeNotRunning, `It is not at decision ${applied} of epoch ${epoch}.`);
}

/** One question to all members of an epoch. */
export interface Poll {
  readonly topic: string;
  readonly question: Uint8Array;
  /** The deadline, in `performance.now()` time. */
  readonly until: number;
  /** Gives this member's own answer. */
  readonly own: () => Promise<Uint8Array>;
  /**
   * Takes a member's answer, which is empty if its release does not know the topic. Resolves to true to end the poll.
   */
  readonly take: (from: NodeId, answer: Uint8Array) => Promise<boolean>;
}

/**
 * Asks every member until it answers, because one that restarts or lags may be needed. Resolves to false if the
 * deadline passes or the epoch ends before `take` has ended the poll.
 */
export function poll(node: SigningNode, member: EpochMember, asked: Poll): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  let isOver = false;
  const isOpen = (): boolean => !isOver && runningMember(node) === member && performance.now() < asked.until;
  const answerOf = (id: NodeId): Promise<Uint8Array | null> =>
    (id === node.id ? asked.own() : node.peerCalls.call(id, asked.topic, asked.question)).catch((thrown: unknown) => {
      if (!isHyperSyncError(thrown)) throw thrown;
      return thrown instanceof UnknownTopicError ? new Uint8Array() : null;
    });
  const ask = async (id: NodeId): Promise<void> => {
    while (isOpen()) {
      const answer = await answerOf(id);
      if (answer !== null) return !isOver && (await asked.take(id, answer)) ? resolve(true) : undefined;
      await new Promise((resume) => setTimeout(resume, RETRY_MS).unref());
    }
    resolve(false);
  };
  const timer = setTimeout(resolve, asked.until - performance.now(), false).unref();
  Promise.all(member.genesis.epoch.members.map(({ id }) => ask(id))).then(() => resolve(false), reject);
  return promise.finally(() => {
    isOver = true;
    clearTimeout(timer);
  });
}
