/**
 * @file Collects the prepare certificates that a new primary needs for its NEW-VIEW. Sending them with every
 * VIEW-CHANGE would multiply its size by n, although the Q entries of a quorum prove nearly all claims. So the primary
 * asks for the remaining ones with PROVE, and the replicas answer with PREPARED.
 */
import type { NodeId } from '@hypersync/interface';
import type { State } from '../state.ts';
import { encodeMessage, type Message } from '../wire/messages.ts';
import { claimId, type PrepareCertificate } from '../wire/prepare-certificate.ts';
import type { Claim } from '../wire/statements.ts';
import { unprovenClaims, type ViewChange } from './view-change.ts';

type Of<T extends Message['t']> = Extract<Message, { t: T }>;

/** Returns the VIEW-CHANGEs from which this replica must build a NEW-VIEW, if it is doing so. */
function collectedChanges(s: State): ViewChange[] {
  if (s.active || !s.isPrimary || s.offered !== null) return [];
  return [...s.changes.values()].filter(({ view }) => view === s.view);
}

/** Returns the certificates of our own P entries and those that peers have sent, or null if claims need no proof. */
export function knownCertificates(s: State): PrepareCertificate[] | null {
  if (!s.setup.shape.proves) return null;
  return [...[...s.slots.all()].flatMap((slot) => slot.prepareCertificate ?? []), ...s.prepareCertificates];
}

function missingProofs(s: State, changes: readonly ViewChange[]): Set<string> {
  const certificates = knownCertificates(s);
  return new Set(certificates === null ? [] : unprovenClaims(changes, s.setup.table, certificates).map(claimId));
}

/** Asks each replica for the certificates of its unproven claims, at most once per `retransmitMs`. */
export function requestCertificates(s: State): void {
  const { self, table, config, shape } = s.setup;
  const changes = collectedChanges(s);
  if (!table.hasByzantineQuorum(changes.map(({ sender }) => sender))) return;
  const missing = missingProofs(s, changes);
  for (const { sender, prepared } of changes) {
    const numbers = prepared.filter((claim) => missing.has(claimId(claim))).map(({ number }) => number);
    const isDue = s.now - (s.proofRequestedAt.get(sender) ?? -Infinity) >= config.retransmitMs * 1000;
    if (sender === self || numbers.length === 0 || !isDue) continue;
    s.proofRequestedAt.set(sender, s.now);
    s.fx.send(sender, encodeMessage({ t: 'PROVE', numbers }, shape));
  }
}

/** Replies with the certificates of our P entries at the requested sequence numbers. */
export function onProve(s: State, from: NodeId, { numbers }: Of<'PROVE'>): void {
  const certificates = [...new Set(numbers)].flatMap((number) => s.slots.peek(number)?.prepareCertificate ?? []);
  if (certificates.length === 0) return;
  s.served.answer(s.fx, from, s.now, () => encodeMessage({ t: 'PREPARED', certificates }, s.setup.shape));
}

/**
 * Keeps the votes that we lack for the sender's unproven claims, so that no peer can make us verify or store others.
 */
export function filterPrepared(s: State, from: NodeId, message: Of<'PREPARED'>): Of<'PREPARED'> | null {
  const changes = collectedChanges(s);
  const claims = changes.find(({ sender }) => sender === from)?.prepared ?? [];
  if (claims.length === 0) return null;
  const wanted = missingProofs(s, changes).intersection(new Set(claims.map(claimId)));
  const known = Map.groupBy(s.prepareCertificates, ({ claim }) => claimId(claim));
  const isKnown = (claim: Claim, signer: NodeId): boolean =>
    known.get(claimId(claim))?.some(({ votes }) => votes.some((vote) => vote.signer === signer)) ?? false;
  const certificates = message.certificates
    // Deleting a claim also drops a second certificate for it.
    .filter(({ claim }) => wanted.delete(claimId(claim)))
    .map(({ claim, votes }) => ({ claim, votes: votes.filter(({ signer }) => !isKnown(claim, signer)) }))
    .filter(({ votes }) => votes.length > 0);
  return certificates.length === 0 ? null : { t: 'PREPARED', certificates };
}

/** Stores verified certificates that are still needed. */
export function onPrepared(s: State, from: NodeId, message: Of<'PREPARED'>): void {
  s.prepareCertificates = [...s.prepareCertificates, ...(filterPrepared(s, from, message)?.certificates ?? [])];
}

/** Discards what was collected for a view change that has ended. */
export function forgetCertificates(s: State): void {
  s.prepareCertificates = [];
  s.proofRequestedAt.clear();
}
