import { hashKey, type Signed } from '@hypersync/consensus-kit';
import type { Token } from '@hypersync/interface';
import { recordCheckpoint } from './checkpointing.ts';
import { countVote } from './normal-case.ts';
import { sendGated, sendOwnVote } from './sending.ts';
import type { OwnStatement } from './slots.ts';
import type { OutgoingStatement, State } from './state.ts';
import { broadcastNewView, enterOffered, recordChange } from './views/view-change-handlers.ts';
import { encodeStatement, NO_SIGNATURE, type Phase } from './wire/statements.ts';

type PhaseStatement = Extract<OutgoingStatement, { t: Phase }>;

/** The token of a step that writes nothing. A message with this token does not wait for the disk. */
const NO_WRITE: Token = 0;

/**
 * Ends a step: persists its writes as one batch and requests signatures for its statements. A statement is sent only
 * once it is both signed and durable.
 */
export function flushStep(s: State): void {
  const { outbox, writes } = s;
  if (outbox.length === 0 && writes.length === 0) return;
  s.outbox = [];
  s.writes = [];
  const mustSync = outbox.length > 0 || s.viewChanged;
  const token = writes.length === 0 ? NO_WRITE : s.fx.persist(writes, mustSync);
  if (s.viewChanged) s.viewToken = token;
  s.viewChanged = false;
  if (s.mustBroadcastNewView) broadcastNewView(s);
  for (const statement of outbox) {
    if (isPhase(statement) && !s.signs) finish(s, statement, token, NO_SIGNATURE);
    else {
      const payload = payloadOf(statement);
      s.beingSigned.set(hashKey(payload), { statement, token });
      s.authenticator.sign(s.fx, payload);
    }
  }
}

function isPhase(statement: OutgoingStatement): statement is PhaseStatement {
  return statement.t === 'PRE-PREPARE' || statement.t === 'PREPARE' || statement.t === 'COMMIT';
}

function payloadOf(statement: OutgoingStatement): Uint8Array {
  if (statement.t === 'VIEW-CHANGE') return statement.change.payload;
  if (statement.t !== 'NEW-VIEW') return encodeStatement(statement);
  const { view, digest } = statement.newView;
  return encodeStatement({ t: 'NEW-VIEW', view, digest });
}

/** Handles the host's signature for one of our statements. */
export function onStatementSigned(s: State, { payload, signature }: Signed): void {
  const key = hashKey(payload);
  const waiting = s.beingSigned.get(key);
  if (waiting === undefined) return;
  s.beingSigned.delete(key);
  finish(s, waiting.statement, waiting.token, signature);
}

function finish(s: State, statement: OutgoingStatement, token: Token, signature: Uint8Array): void {
  if (isPhase(statement)) return finishPhase(s, statement, token, signature);
  switch (statement.t) {
    case 'CHECKPOINT':
      recordCheckpoint(s, s.setup.self, { ...statement, signature }, token);
      return sendGated(s, 'all', { ...statement, signature }, token);
    case 'VIEW-CHANGE': {
      const change = { ...statement.change, signature };
      sendGated(s, 'all', { t: 'VIEW-CHANGE', change }, token);
      return recordChange(s, change);
    }
    case 'NEW-VIEW':
      return enterOffered(s, { ...statement.newView, signature });
  }
}

function finishPhase(s: State, statement: PhaseStatement, token: Token, signature: Uint8Array): void {
  const slot = s.slots.peek(statement.number);
  if (slot === undefined || statement.view !== s.view) return; // A checkpoint or view change made it obsolete.
  const own: OwnStatement = { view: statement.view, digest: statement.digest, token, signature };
  slot.own[statement.t] = own;
  sendOwnVote(s, statement.t, statement.number, 'all');
  if (statement.t !== 'COMMIT') return;
  if (token > s.fx.durable) s.undurableCommits.push({ number: statement.number, view: statement.view, token });
  else countOwnCommit(s, statement.number, statement.view);
}

/**
 * Counts our own COMMITs that are now durable. Counting them earlier could execute a batch based on state that a crash
 * loses.
 */
export function countDurable(s: State): void {
  const durable = s.undurableCommits.filter((one) => one.token <= s.fx.durable);
  if (durable.length === 0) return;
  s.undurableCommits = s.undurableCommits.filter((one) => one.token > s.fx.durable);
  for (const { number, view } of durable) countOwnCommit(s, number, view);
}

function countOwnCommit(s: State, number: number, view: number): void {
  const own = s.slots.peek(number)?.own.COMMIT;
  if (own?.view !== view) return;
  const { digest, signature } = own;
  countVote(s, s.setup.self, { t: 'COMMIT', view, number, digest, signature }, 'good');
}
