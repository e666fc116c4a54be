import { hashKey, type Signed } from '@hypersync/consensus-kit';
import { attestationStatement, proposalStatement, type AttestationData } from './chain/attestation.ts';
import { makeBlock, MAX_BUNDLES, MAX_EVIDENCE } from './chain/block.ts';
import type { ChainState } from './chain/chain-state.ts';
import type { Evidence } from './slashing/offences.ts';
import {
  isRequestDue,
  isValidating,
  MAX_REQUESTS,
  readRequestStatement,
  requestStatement,
  type Request,
} from './chain/registry.ts';
import { importBlock, raiseCheckpoints, takeAttestation } from './importing.ts';
import { encodeMessage } from './messages.ts';
import type { State } from './state.ts';
import { advance, proposerOf } from './chain/transition.ts';
import type { TreeNode } from './tree.ts';

/** The bytes reserved in a block for each attestation. */
const ATTESTATION_BYTES = 512;

/** Enters a slot. This ends the proposer boost, and lets the attestations of earlier slots count. */
export function openSlot(s: State, slot: number): void {
  s.slot = slot;
  s.fork.boosted = null;
  for (const attestation of s.waitingVotes.splice(0)) {
    if (attestation.data.slot < slot) s.fork.attest(attestation);
    else s.waitingVotes.push(attestation);
  }
}

/** Raises local suspicion of the current slot's proposer if its block has not arrived. */
export function missProposer(s: State): void {
  const proposer = proposerOf(s.present, s.slot, s.rules);
  const isMissing = s.fork.head(s.tree, s.slot).slot < s.slot && s.tree.countAt(s.slot, proposer) === 0;
  if (isMissing) s.guard.suspect(s.now, proposer, 'silence');
}

/**
 * Performs the work at the start of a staking epoch: prunes the pools, updates the checkpoints and makes our own
 * request.
 */
export function openEpoch(s: State): void {
  s.attestations.prune(s.epochAt(s.slot) - 1);
  for (const node of s.tree.nodes) if (s.tree.get(node.key) !== undefined) raiseCheckpoints(s, node);
  s.pruneRequests();
  requestExitOrActivation(s);
}

/** Broadcasts our undecided bundles that the head's chain lacks. */
export function resendBundles(s: State): void {
  const onChain = bundlesBelow(s, s.fork.head(s.tree, s.slot));
  for (const bundle of s.requestTracker.undecided) {
    if (onChain.has(bundle.key)) continue;
    s.broadcastBundle(encodeMessage({ t: 'bundles', bundles: [bundle] }, s.setup.shape));
  }
}

/** Proposes a block if the current slot is ours. */
export function propose(s: State): void {
  s.proposerChecked = s.slot;
  const head = s.fork.head(s.tree, s.slot);
  if (head.slot >= s.slot || !s.protection.allowsProposal(s.slot)) return;
  const state = advance(head.state, s.slot, s.rules);
  const { self, table, journal, config } = s.setup;
  if (proposerOf(state, s.slot, s.rules) !== self) return;
  const attestations = s.attestations.select(state, s.slot, s.rules);
  const bundles = s.pool.select(
    { bytes: config.maxBlockBytes - attestations.length * ATTESTATION_BYTES, count: MAX_BUNDLES },
    bundlesBelow(s, head),
    s.slot,
  );
  const block = makeBlock(
    {
      slot: s.slot,
      proposer: self,
      parentRoot: head.state.root,
      bundles,
      attestations,
      evidence: evidenceFor(s, state),
      requests: [...s.requests.values()].filter((one) => isRequestDue(state, one, s.rules)).slice(0, MAX_REQUESTS),
    },
    table,
  );
  const token = s.fx.persist([journal.protection(s.protection.markProposal(s.slot))]);
  const statement = proposalStatement(block.slot, block.root);
  s.pendingStatements.set(hashKey(statement), { token, block, data: null, signature: null });
  s.authenticator.sign(s.fx, statement);
}

/** Returns the evidence for a block on this branch: one piece per culprit that is not slashed on it yet. */
function evidenceFor(s: State, state: ChainState): Evidence[] {
  const found = new Map<string, Evidence>();
  for (const evidence of s.guard.provenEvidence()) {
    if (!state.slashed.has(evidence.culprit)) found.set(evidence.culprit, evidence);
  }
  return [...found.values()].slice(0, MAX_EVIDENCE);
}

/** Requests our own exit or activation if the `standby` setting calls for it. */
export function requestExitOrActivation(s: State): void {
  const sequence = s.ownRequest;
  const known = s.requests.get(s.setup.self);
  if (sequence === null) return;
  if (known?.sequence === sequence) broadcastRequest(s, known);
  else s.authenticator.sign(s.fx, requestStatement(sequence));
}

function broadcastRequest(s: State, request: Request): void {
  s.requests.set(request.validator, request);
  s.fx.send('all', encodeMessage({ t: 'requests', requests: [request] }, s.setup.shape));
}

function bundlesBelow(s: State, head: TreeNode): Set<string> {
  return new Set(s.tree.pathTo(head.key).flatMap(({ signed }) => signed?.block.bundles.map(({ key }) => key) ?? []));
}

/** Attests to the head and to the current staking epoch's checkpoint, unless that could get us slashed. */
export function attest(s: State): void {
  const head = s.fork.head(s.tree, s.slot);
  const state = advance(head.state, s.slot, s.rules);
  const { self, journal } = s.setup;
  if (!isValidating(state, self, state.epoch)) return;
  const data: AttestationData = {
    slot: s.slot,
    head: head.state.root,
    source: state.justified,
    target: state.current,
  };
  if (!s.protection.allowsAttestation(data)) return;
  const token = s.fx.persist([journal.protection(s.protection.markAttestation(data))]);
  const statement = attestationStatement(data);
  s.pendingStatements.set(hashKey(statement), { token, block: null, data, signature: null });
  s.authenticator.sign(s.fx, statement);
}

/**
 * Handles the host's signature for one of our statements, which is sent once its slashing protection record is durable.
 */
export function dutySigned(s: State, { payload, signature }: Signed): void {
  const request = readRequestStatement(payload);
  if (request !== null) broadcastRequest(s, { validator: s.setup.self, sequence: request, signature });
  const key = hashKey(payload);
  const pending = s.pendingStatements.get(key);
  if (pending === undefined) return;
  const { token, block, data } = pending;
  s.pendingStatements.set(key, { ...pending, signature });
  s.lastSigned.set(block === null ? 'attestation' : 'proposal', { payload, token });
  const { shape, self } = s.setup;
  if (block !== null) {
    const bytes = encodeMessage({ t: 'block', signed: { block, signature } }, shape);
    s.fx.send('all', bytes, { lane: 'bulk', after: token });
  } else {
    const attestations = [{ data, validator: self, signature }];
    s.fx.send('all', encodeMessage({ t: 'attestations', attestations }, shape), { after: token });
  }
  countOwn(s);
}

/** Imports our own blocks and attestations once they are durable. Only then may they be served to peers. */
export function countOwn(s: State): void {
  const { self } = s.setup;
  for (const [key, { token, block, data, signature }] of s.pendingStatements) {
    if (signature === null || token > s.fx.durable) continue;
    s.pendingStatements.delete(key);
    if (block !== null) importBlock(s, { block, signature }, self, 'gossip');
    else takeAttestation(s, { data, validator: self, signature });
  }
}
