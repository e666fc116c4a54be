import { hashKey } from '@hypersync/consensus-kit';
import type { Token } from '@hypersync/interface';
import type { Block } from './chain/block.ts';
import { keyOf, proposalStatement, voteStatement, type Certificate, type Statement } from './chain/vote.ts';
import { snapshots } from './checkpointing.ts';
import { EVIDENCE_DEPTH } from './evidence.ts';
import type { Restored } from './journal.ts';
import type { Decided } from './messages.ts';
import { remember } from './past-heights.ts';
import { deliver, moveTo } from './rounds/deciding.ts';
import { timeoutPropose, timeoutVote } from './rounds/timeouts.ts';
import { sendStatus } from './rounds/timers.ts';
import { signStatement } from './rounds/voting.ts';
import type { State } from './state.ts';

/** The token for a statement that an earlier run persisted, so there is no write to wait for. */
const ALREADY_DURABLE: Token = 0;

/**
 * Restores the persistent state in the first step after a start, and resends statements that may not have been sent.
 */
export function restore(s: State): void {
  const { journal, image } = s.setup;
  const stored = journal.restore(image);
  s.broken = stored.broken;
  if (stored.checkpoint !== null) snapshots.restore(s, stored.checkpoint);
  const recent = (stored.decided.at(-1)?.block.header.height ?? 0) - EVIDENCE_DEPTH;
  for (const decided of stored.decided) {
    const problem =
      decided.commit.key === decided.block.key
        ? s.chain.blockProblem(decided.block)
        : 'the commit is for another block';
    if (problem !== null) throw corrupt(`block ${decided.block.header.height}: ${problem}`);
    if (decided.block.header.height > recent) restorePastHeight(s, decided, stored.pols);
    deliver(s, decided);
    s.log.push({ ...decided, endIndex: s.ledger.index });
    moveTo(s, s.chain.apply(decided.block));
  }
  restoreInstance(s, stored);
  s.pool.prune(s.ledger);
  s.persistRunNumber();
  sendStatus(s);
}

/** Restores the certificates of a recently decided height, which may still be needed as evidence. */
function restorePastHeight(s: State, { commit }: Decided, pols: readonly Certificate[]): void {
  const { votes } = s.instance;
  for (const certificate of [...pols.filter(({ height }) => height === votes.height), commit])
    votes.learn(certificate, certificate.round);
  remember(s, votes);
}

function corrupt(what: string): RangeError {
  return new RangeError(`tendermint: the stored chain is damaged: ${what}`);
}

/** Restores the current height: the signed statements, the locked value and the valid value. */
function restoreInstance(s: State, { signed, blocks, pols }: Restored): void {
  const { instance: i } = s;
  for (const block of blocks) if (block.header.height === i.height) keep(s, block);
  for (const pol of pols) {
    if (pol.height !== i.height) continue;
    i.votes.learn(pol, pol.round);
    if (pol.round > i.valid.round && i.values.has(pol.key)) i.valid = { round: pol.round, key: pol.key };
  }
  const statements = signed.map(positionOf).sort((a, b) => a.round - b.round || ORDER[a.step] - ORDER[b.step]);
  for (const { height, round, step } of statements) s.signState.restore(height, round, step);
  const here = statements.filter(({ height }) => height === i.height);
  for (const { statement } of here) lockAgain(s, statement);
  const last = here.at(-1);
  if (last === undefined) return;
  resume(s, last);
  if (s.broken) return;
  // Earlier rounds are resent too. Exactly 1/3 of the weight can end a round with its nil votes, but is too little to
  // make the other validators skip ahead, so they need its votes for each round in order to follow.
  for (const { statement } of here) signAgain(s, statement);
}

function keep(s: State, block: Block): void {
  s.instance.values.set(block.key, block);
  s.instance.stored.add(block.key);
  for (const bundle of block.bundles) s.pool.add(bundle, s.ledger); // verified before the block was stored
}

const ORDER = { propose: 1, prevote: 2, precommit: 3 } as const;

interface StoredStatement {
  readonly height: number;
  readonly round: number;
  readonly step: keyof typeof ORDER;
  readonly statement: Statement;
}

function positionOf(statement: Statement): StoredStatement {
  const { height, round } = statement.kind === 'vote' ? statement.vote : statement.head;
  return { height, round, step: statement.kind === 'vote' ? statement.vote.type : 'propose', statement };
}

/** Restores the lock implied by a precommit (lines 38 to 40). */
function lockAgain(s: State, statement: Statement): void {
  const { instance: i } = s;
  if (statement.kind !== 'vote' || statement.vote.type !== 'precommit' || statement.vote.id.length === 0) return;
  const { round, id } = statement.vote;
  const locked = { round, key: keyOf(id) };
  if (!i.values.has(locked.key) || i.votes.pol(round)?.key !== locked.key)
    throw corrupt(`the block or proof for the lock of round ${round} is missing`);
  i.lock(locked);
}

/** Resumes at the round and step of the last signed statement. */
function resume(s: State, last: StoredStatement): void {
  const { instance: i, setup } = s;
  i.enter(last.round, s.now);
  i.timeoutPropose = s.now + timeoutPropose(setup.config, last.round);
  i.resendAt = s.now + 2 * timeoutVote(setup.config, 0);
  i.step = last.step;
}

/** Signs a stored statement again, for peers that may still need it. It is identical, so this cannot equivocate. */
function signAgain(s: State, statement: Statement): void {
  if (statement.kind === 'vote') signStatement(s, voteStatement(statement.vote), ALREADY_DURABLE);
  else if (s.instance.values.has(hashKey(statement.head.id)))
    signStatement(s, proposalStatement(statement.head), ALREADY_DURABLE);
}
