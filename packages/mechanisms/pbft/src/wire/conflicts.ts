import { hashKey } from '@hypersync/consensus-kit';
import { readStatement, type Commit, type Statement } from './statements.ts';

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
