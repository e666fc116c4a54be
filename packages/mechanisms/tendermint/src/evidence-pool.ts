import type { Misbehaviour, NodeId } from '@hypersync/interface';
import { MAX_EVIDENCE_BYTES } from './chain/block.ts';
import { readEvidence } from './evidence.ts';
import { encodeMessage } from './messages.ts';
import type { State } from './state.ts';

/**
 * Reports misbehavior that this node detected to the driver and its peers, and queues the evidence for the next block.
 */
export function report(s: State, found: Misbehaviour): void {
  if (!recordEvidence(s, found)) return;
  s.fx.send('all', encodeMessage({ t: 'evidence', proofs: [found.proof] }, s.setup.table));
}

/** Records evidence from a peer or a block. Its signatures must already be verified. */
export function recordProof(s: State, proof: Uint8Array): void {
  const evidence = readEvidence(proof);
  if (evidence !== null) recordEvidence(s, { culprit: evidence.culprit, kind: evidence.kind, provable: true, proof });
}

/**
 * Reports evidence to the driver and queues it for a block, at most one proof per culprit. Stops signing once at least
 * 1/3 of the weight is proven faulty. Returns false if the evidence is a duplicate or too large.
 */
function recordEvidence(s: State, found: Misbehaviour): boolean {
  const charge = `${found.culprit}/${found.kind}`;
  if (s.reported.has(charge) || found.proof.length > MAX_EVIDENCE_BYTES) return false;
  s.reported.add(charge);
  s.fx.evidence(found);
  s.guard.suspect(s.now, found.culprit, 'equivocation');
  if (s.chain.isNewEvidence(found.proof) && !s.evidence.has(found.culprit)) s.evidence.set(found.culprit, found.proof);
  if (s.chain.exceedsFaultBound(suspects(s))) s.stopSigning();
  return true;
}

/** Returns the members with evidence against them, whether committed or pending. */
export function suspects(s: State): Set<NodeId> {
  return new Set([...s.chain.convicted, ...s.evidence.keys()]);
}

/** Returns whether a proof is well-formed, and shows a member's offense that has not been reported yet. */
export function isWanted(s: State, proof: Uint8Array): boolean {
  const evidence = readEvidence(proof);
  if (evidence === null || !s.setup.table.has(evidence.culprit)) return false;
  return !s.reported.has(`${evidence.culprit}/${evidence.kind}`);
}
