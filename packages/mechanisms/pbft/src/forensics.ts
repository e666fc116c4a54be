/**
 * @file Identifies the faulty replicas after a safety violation, which requires over 1/3 of the weight to be Byzantine
 * (Sheng, Wang, Nayak, Kannan and Viswanath, "BFT Protocol Forensics", CCS 2021).
 *
 * Either over 1/3 signed conflicting COMMITs or CHECKPOINTs, or over 1/3 omitted a request that they had committed from
 * a later VIEW-CHANGE. Each side of the fork holds half of the proof, so the two sides exchange their certificates in
 * ACCOUNT messages.
 */
import type { NodeId } from '@hypersync/interface';
import type { State } from './state.ts';
import { sizeOf, sizeOfCertificates, viewChangeStatement, type NewView, type ViewChange } from './views/view-change.ts';
import { ACCOUNT, encodeMessage, type Message } from './wire/messages.ts';
import { certificateStatements, encodeStatement, type Certificate } from './wire/statements.ts';

export type Account = Extract<Message, { t: 'ACCOUNT' }>;

/** Larger NEW-VIEWs are left out of an ACCOUNT, so that it fits in one message. */
const MAX_INCLUDED_NEW_VIEW_BYTES = 512 * 1024;
/** Initial backoff between ACCOUNT messages to one peer, in units of `retransmitMs`. It doubles with each message. */
const INITIAL_BACKOFF = 4;
const MAX_DOUBLINGS = 10;

/** Sends our certificates to a peer whose log conflicts with ours. This is harmless even if the peer is Byzantine. */
export function sendAccount(s: State, peer: NodeId): void {
  const { until, doublings } = s.accountBackoff.get(peer) ?? { until: 0, doublings: 0 };
  if (s.now < until) return;
  const backoff = INITIAL_BACKOFF * s.setup.config.retransmitMs * 1000 * 2 ** doublings;
  s.accountBackoff.set(peer, { until: s.now + backoff, doublings: Math.min(doublings + 1, MAX_DOUBLINGS) });
  const bytes = encodeMessage(accountOf(s), s.setup.shape);
  if (s.served.spend(peer, bytes.length, s.now)) s.fx.send(peer, bytes, { lane: 'bulk' });
}

function accountOf(s: State): Account {
  const proofs = s.log.proofs.slice(-ACCOUNT.proofs);
  const isSmall = ({ changes, certificates }: NewView): boolean =>
    changes.reduce((sum, change) => sum + sizeOf(change), sizeOfCertificates(certificates)) <
    MAX_INCLUDED_NEW_VIEW_BYTES;
  const newViews = s.newViews.filter(isSmall).slice(-ACCOUNT.newViews);
  return { t: 'ACCOUNT', proofs, commits: ownCommits(s).slice(-ACCOUNT.commits), newViews };
}

function ownCommits(s: State): Account['commits'] {
  return s.log.entries.flatMap(({ commit }) => commit ?? []);
}

/**
 * Rate-limits incoming ACCOUNTs to one per `retransmitMs` and peer. Once over 1/3 of the weight is proven faulty, no
 * more are needed, and we only reply with our own.
 */
export function admitAccount(s: State, from: NodeId): boolean {
  if (s.setup.table.hasOneThird(s.guard.provenEvidence().map(({ culprit }) => culprit))) {
    sendAccount(s, from);
    return false;
  }
  const isDue = s.now - (s.accountReceivedAt.get(from) ?? -Infinity) >= s.setup.config.retransmitMs * 1000;
  if (isDue) s.accountReceivedAt.set(from, s.now);
  return isDue;
}

/** Compares a peer's verified certificates with ours, reports the conflicts and replies with our own ACCOUNT. */
export function onAccount(s: State, from: NodeId, theirs: Account): void {
  for (const proof of theirs.proofs) {
    const own = s.log.proofs.find(({ statement }) => statement.number === proof.statement.number);
    if (own !== undefined && own.key !== proof.key) accuseBoth(s, own, proof);
  }
  for (const commit of theirs.commits) {
    const own = s.log.at(commit.statement.number)?.commit;
    if (own != null && own.key !== commit.key && own.statement.view === commit.statement.view)
      accuseBoth(s, own, commit);
  }
  const changes = (newViews: readonly NewView[]): ViewChange[] => newViews.flatMap((newView) => newView.changes);
  accuseOmittedCommits(s, theirs.commits, changes(s.newViews));
  accuseOmittedCommits(s, ownCommits(s), changes(theirs.newViews));
  sendAccount(s, from);
}

/** Accuses every replica that signed both of two conflicting certificates. */
function accuseBoth(s: State, one: Certificate, other: Certificate): void {
  const bySigner = new Map(certificateStatements(one).map((statement) => [statement.signer, statement]));
  for (const statement of certificateStatements(other)) {
    const earlier = bySigner.get(statement.signer);
    if (earlier !== undefined) s.guard.contradiction(s.now, statement.signer, earlier, statement);
  }
}

/** Accuses every replica that signed a COMMIT and omitted that request from a later VIEW-CHANGE. */
function accuseOmittedCommits(s: State, commits: Account['commits'], changes: readonly ViewChange[]): void {
  for (const change of changes) {
    for (const { statement, signatures } of commits) {
      if (statement.view >= change.view || statement.number <= change.stable.statement.number) continue;
      const signed = signatures.find(({ signer }) => signer === change.sender);
      if (signed === undefined) continue;
      const commit = { ...signed, payload: encodeStatement(statement) };
      if (s.guard.contradiction(s.now, change.sender, commit, viewChangeStatement(change)) !== null) break;
    }
  }
}
