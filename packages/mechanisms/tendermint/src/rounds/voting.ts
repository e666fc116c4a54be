import type { NodeId, StoreOp, Token } from '@hypersync/interface';
import { hashKey, type Signed } from '@hypersync/consensus-kit';
import { encodeHeader } from '../chain/block.ts';
import { phantom } from '../evidence.ts';
import { encodeMessage } from '../messages.ts';
import { report } from '../evidence-pool.ts';
import type { SignedStep } from '../sign-state.ts';
import type { State } from '../state.ts';
import { encodeMembers } from '../chain/validators.ts';
import {
  keyOf,
  NO_ROUND,
  readStatement,
  voteStatement,
  type Certificate,
  type Vote,
  type VoteType,
} from '../chain/vote.ts';

/**
 * Persists a vote for the current round and requests its signature. It is sent and counted once both are done. The step
 * advances even if this node may not sign, so that it still follows the round.
 */
export function castVote(
  s: State,
  type: VoteType,
  id: Uint8Array,
  polRound: number,
  writes: readonly StoreOp[] = [],
): void {
  const { instance: i } = s;
  const vote: Vote = { type, height: i.height, round: i.round, id, polRound: type === 'prevote' ? polRound : NO_ROUND };
  i.step = type;
  const isSigning = signOnce(s, vote, type, voteStatement(vote), writes);
  if (!isSigning && writes.length > 0) s.fx.persist(writes, false);
}

/**
 * Persists and signs a statement. Returns false without signing if this node may not vote or the last sign state
 * forbids it.
 */
export function signOnce(
  s: State,
  { height, round }: Pick<Vote, 'height' | 'round'>,
  step: SignedStep,
  payload: Uint8Array,
  writes: readonly StoreOp[],
): boolean {
  if (!s.mayVote || !s.signState.admits(height, round, step)) return false;
  s.signState.mark(height, round, step);
  const token = s.fx.persist([s.setup.journal.signed(height, round, step, payload), ...writes]);
  signStatement(s, payload, token);
  return true;
}

/** Requests a signature for a vote or proposal, which may be sent once `token` is durable. */
export function signStatement(s: State, payload: Uint8Array, token: Token): void {
  s.pendingStatements.set(hashKey(payload), { payload, token, signature: null });
  s.authenticator.sign(s.fx, payload);
}

/** Handles the host's signature for our vote, which is sent once it is durable. */
export function voteSigned(s: State, statement: Signed): void {
  const read = readStatement(statement.payload);
  const pending = s.pendingStatements.get(hashKey(statement.payload));
  if (read?.kind !== 'vote' || pending === undefined) return;
  s.pendingStatements.set(hashKey(statement.payload), { ...pending, signature: statement.signature });
  sendVotes(s, [{ vote: read.vote, signature: statement.signature }], pending.token);
  countOwnVotes(s);
}

/** Broadcasts our own votes once the write `after` is durable. */
export function sendVotes(s: State, votes: readonly { vote: Vote; signature: Uint8Array }[], after: Token): void {
  const { table, self } = s.setup;
  const signed = votes.map((one) => ({ voter: self, ...one }));
  s.fx.send('all', encodeMessage({ t: 'votes', votes: signed }, table), { after });
}

/** Counts our own votes that are durable. Otherwise a certificate could contain a vote that we forget in a crash. */
export function countOwnVotes(s: State): void {
  for (const [key, { payload, token, signature }] of s.pendingStatements) {
    const read = readStatement(payload);
    if (signature === null || token > s.fx.durable || read?.kind !== 'vote') continue;
    s.pendingStatements.delete(key);
    recordVote(s, s.setup.self, read.vote, signature);
  }
}

/**
 * Counts a verified vote and reports any misbehavior that it proves. Votes for recently decided heights serve only as
 * evidence.
 */
export function recordVote(s: State, voter: NodeId, vote: Vote, signature: Uint8Array): void {
  const { instance: i } = s;
  const votes = vote.height === i.height ? i.votes : s.past.get(vote.height);
  if (votes === undefined) return;
  const current = vote.height === i.height ? i.round : (votes.commit?.round ?? 0);
  for (const found of votes.add(voter, vote, signature, current)) report(s, found);
  if (votes.validators.has(voter) || vote.height !== i.height) return;
  const block = i.values.get(keyOf(vote.id));
  if (block === undefined) return;
  const signed = { payload: voteStatement(vote), signature };
  const members = encodeMembers(votes.validators.table.members);
  const found = phantom(voter, signed, encodeHeader(block.header), members);
  if (found !== null) report(s, found);
}

/** Adds a verified certificate for the current height. */
export function addCertificate(s: State, certificate: Certificate): void {
  for (const found of s.instance.votes.learn(certificate, s.instance.round)) report(s, found);
}
