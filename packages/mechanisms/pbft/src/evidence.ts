import type { NodeId } from '@hypersync/interface';
import { hashKey, type Signed } from '@hypersync/consensus-kit';
import { ByzantineGuard } from '@hypersync/governance';
import { onVerdict } from './receiving.ts';
import type { VoteMessage } from './wire/messages.ts';
import type { Conflict, Setup, State } from './state.ts';
import {
  CLAIM_BYTES,
  encodeStatement,
  MAX_STATEMENT,
  readStatement,
  type Commit,
  type Phase,
  type Statement,
} from './wire/statements.ts';

const OFFENCES = {
  'PRE-PREPARE': 'double-pre-prepare',
  PREPARE: 'double-prepare',
  COMMIT: 'double-commit',
  CHECKPOINT: 'double-checkpoint',
  'NEW-VIEW': 'double-new-view',
} as const;

/**
 * Returns the offense that two signed statements prove, or null. An honest replica never signs different digests for
 * the same message type, view and sequence number, nor a COMMIT and a later VIEW-CHANGE that omits it. Two VIEW-CHANGEs
 * for one view are allowed, because the second may carry a newer checkpoint.
 */
export function conflictRule(first: Uint8Array, second: Uint8Array): string | null {
  const [a, b] = [readStatement(first), readStatement(second)];
  if (a === null || b === null) return null;
  if (a.t === 'COMMIT' && b.t === 'VIEW-CHANGE') return isForgotten(a, b) ? FORGOTTEN : null;
  if (b.t === 'COMMIT' && a.t === 'VIEW-CHANGE') return isForgotten(b, a) ? FORGOTTEN : null;
  if (a.t !== b.t || a.t === 'VIEW-CHANGE') return null;
  if (positionOf(a) !== positionOf(b) || hashKey(a.digest) === hashKey(b.digest)) return null;
  return OFFENCES[a.t];
}

const FORGOTTEN = 'forgotten-commit';

function positionOf(statement: Statement): string {
  const view = 'view' in statement ? statement.view : 0;
  return `${view}/${'number' in statement ? statement.number : 0}`;
}

/**
 * Returns whether a VIEW-CHANGE omits a COMMIT. A committed request must stay in P until a later view prepares at that
 * sequence number or a checkpoint covers it.
 */
function isForgotten(commit: Commit, change: Extract<Statement, { t: 'VIEW-CHANGE' }>): boolean {
  if (commit.view >= change.view || commit.number <= change.number) return false;
  const claim = change.prepared.find(({ number }) => number === commit.number);
  if (claim === undefined || claim.view < commit.view) return true;
  return claim.view === commit.view && claim.key !== hashKey(commit.digest);
}

export function makeGuard({
  self,
  epoch,
  table,
  config,
}: Pick<Setup, 'self' | 'epoch' | 'table' | 'config'>): ByzantineGuard {
  const maxPayload = MAX_STATEMENT + CLAIM_BYTES * config.watermarkWindow;
  return new ByzantineGuard({ self, members: table, epoch, conflict: conflictRule, maxPayload });
}

interface SignedDigest {
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
}

interface VotePosition {
  readonly t: Phase;
  readonly view: number;
  readonly number: number;
}

function signedAt(signer: NodeId, { t, view, number }: VotePosition, { digest, signature }: SignedDigest): Signed {
  return { signer, payload: encodeStatement({ t, view, number, digest }), signature };
}

/** Reports proven equivocation. Both signatures must already be verified. */
export function reportContradiction(
  s: State,
  culprit: NodeId,
  place: VotePosition,
  one: SignedDigest,
  other: SignedDigest,
): void {
  s.guard.contradiction(s.now, culprit, signedAt(culprit, place, one), signedAt(culprit, place, other));
}

/** Handles two conflicting votes from one replica by verifying both signatures. */
export function suspectContradiction(
  s: State,
  from: NodeId,
  place: VoteMessage,
  one: SignedDigest,
  other: SignedDigest,
): void {
  if (!s.signs) return s.guard.suspect(s.now, from, 'equivocation');
  const conflict: Conflict = {
    t: 'CONFLICT',
    first: signedAt(from, place, one),
    second: signedAt(from, place, other),
  };
  const tag = s.inbox.enter(from, conflict, 256);
  if (tag === null) return s.drop('flood', from);
  onVerdict(s, s.authenticator.verifyGroup(s.fx, from, tag, [conflict.first, conflict.second]));
}

export function onConflict(s: State, { first, second }: Conflict): void {
  s.guard.contradiction(s.now, first.signer, first, second);
}
