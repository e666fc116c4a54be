import { batchSignature, type Signed } from '@hypersync/consensus-kit';
import type { CheckedMessage } from '@hypersync/consensus-kit/replica';
import type { NodeId } from '@hypersync/interface';
import { attestationSigned, proposalStatement, type Attestation } from './chain/attestation.ts';
import type { SignedBlock } from './chain/block.ts';
import { requestSigned } from './chain/registry.ts';
import { snapshots } from './compacting.ts';
import { importBlock, takeAttestation, takeRequest, want, wantHead } from './importing.ts';
import { decodeMessage, type Message } from './messages.ts';
import { accuse, sendTestimony } from './slashing/accountability.ts';
import { evidenceSigned } from './slashing/offences.ts';
import type { State } from './state.ts';
import { onBlocks, onFetch, onKnownBlocks, onStatus } from './sync.ts';

/** Decodes and filters a peer's message, and handles it once all its signatures are verified. */
export function receive(s: State, from: NodeId, bytes: Uint8Array): void {
  const message = decodeMessage(bytes, s.setup.shape);
  if (message === null) return s.refuse(from, 'malformed');
  s.pacemaker?.unreachable.heard(s.now, from);
  const useful = filterMessage(s, from, message);
  if (useful === null) return;
  const outcome = s.verify(from, useful, bytes.length, () => statementsOf(s, from, useful));
  if (outcome === 'valid') dispatch(s, from, useful);
  else if (outcome === 'flood') s.refuse(from, 'flood');
}

/**
 * Removes the parts of a message that are not worth verifying: those that are known, untimely or unrequested, and the
 * attestations of anyone but the sender. Returns null if nothing is left. Dropping a block can trigger a fetch.
 */
function filterMessage(s: State, from: NodeId, message: Message): Message | null {
  switch (message.t) {
    case 'bundles': {
      const bundles = message.bundles.filter((bundle) => s.isNewBundle(bundle));
      return bundles.length === 0 ? null : { ...message, bundles };
    }
    case 'block':
      return screenGossipedBlock(s, message.signed, from) ? message : null;
    case 'attestations': {
      const attestations = message.attestations.filter((one) => one.validator === from && isVoteTimely(s, one));
      return attestations.length === 0 ? null : { ...message, attestations };
    }
    case 'blocks': {
      if (!message.blocks.some((signed) => isNew(s, signed))) onKnownBlocks(s, from, message);
      const blocks = message.blocks.filter((signed) => isNew(s, signed) && !isFromTheFuture(s, signed.block.slot));
      return blocks.length === 0 || s.wanted.size === 0 ? null : { ...message, blocks };
    }
    case 'requests': {
      const requests = message.requests.filter((request) => s.wantsRequest(request));
      return requests.length === 0 ? null : { ...message, requests };
    }
    case 'compaction':
      return s.compaction.wants(message.message, s.ledger.index) ? message : null;
    case 'status':
    case 'fetch':
    case 'testimony':
      return message;
  }
}

function isNew(s: State, { block }: SignedBlock): boolean {
  return block.slot > s.tree.root.slot && s.tree.get(block.key) === undefined;
}

/**
 * Returns whether a slot is too far ahead to accept its messages. If slots follow the clock, the tolerance is a quarter
 * of a slot plus our clock error. Otherwise it is one staking epoch, because a peer enters the next epoch as soon as it
 * has the justifying block, which may not have reached us yet.
 */
function isFromTheFuture(s: State, slot: number): boolean {
  if (s.pacemaker !== null) return s.epochAt(slot) > s.epochAt(s.slot) + 1;
  return !s.clock.isKnown || s.clock.timeOf(slot) > s.now + s.clock.error + Math.floor(s.setup.slotMicros / 4);
}

/** Returns whether to verify a block now. If only its parent is missing, this schedules a fetch of its chain. */
function screenGossipedBlock(s: State, signed: SignedBlock, from: NodeId): boolean {
  const { block } = signed;
  if (!isNew(s, signed) || isFromTheFuture(s, block.slot) || block.size > s.setup.config.maxBlockBytes) return false;
  if (s.tree.get(block.parentKey) !== undefined) return true;
  want(s, block.root, from);
  return false;
}

function isVoteTimely(s: State, { data }: Attestation): boolean {
  const epoch = s.epochAt(s.slot);
  if (s.epochAt(data.slot) !== data.target.epoch || isFromTheFuture(s, data.slot)) return false;
  return data.target.epoch + 1 >= epoch;
}

function statementsOf(s: State, from: NodeId, message: Message): Signed[] {
  switch (message.t) {
    case 'bundles':
      return message.bundles.map(batchSignature);
    case 'block':
      return blockSigned(s, message.signed);
    case 'attestations':
    case 'testimony':
      return message.attestations.map(attestationSigned);
    case 'requests':
      return message.requests.map(requestSigned);
    case 'blocks':
      return message.blocks.flatMap((signed) => blockSigned(s, signed));
    case 'compaction':
      return s.compaction.statements(from, message.message);
    case 'status':
    case 'fetch':
      return [];
  }
}

function blockSigned(s: State, { block, signature }: SignedBlock): Signed[] {
  return [
    { signer: block.proposer, payload: proposalStatement(block.slot, block.root), signature },
    ...s.pool.unverified(block.bundles),
    ...block.attestations.map(attestationSigned),
    ...block.evidence.flatMap(evidenceSigned),
    ...block.requests.map(requestSigned),
  ];
}

/** Handles a message whose signatures the host has checked. */
export function onChecked(s: State, { from, message, valid }: CheckedMessage<Message>): void {
  if (valid) dispatch(s, from, message);
  else s.refuse(from, 'bad-signature');
}

function dispatch(s: State, from: NodeId, message: Message): void {
  switch (message.t) {
    case 'bundles':
      for (const bundle of message.bundles) s.pool.add(bundle, s.ledger);
      return;
    case 'block':
      importBlock(s, message.signed, from, 'gossip');
      return;
    case 'attestations':
      for (const attestation of message.attestations) {
        takeAttestation(s, attestation);
        wantHead(s, attestation.data.head, from);
      }
      return;
    case 'blocks':
      for (const { block } of message.blocks)
        for (const attestation of block.attestations) checkSlashable(s, attestation);
      return onBlocks(s, from, message);
    case 'requests':
      for (const request of message.requests) takeRequest(s, request);
      return;
    case 'testimony':
      for (const attestation of message.attestations) checkSlashable(s, attestation);
      if (message.wantsAnswer) sendTestimony(s, from, null);
      return;
    case 'status':
      return onStatus(s, from, message);
    case 'fetch':
      return onFetch(s, from, message);
    case 'compaction':
      return snapshots.receive(s, from, message.message);
  }
}

/**
 * Checks a verified attestation for slashable offenses without counting it. Attestations for future slots are ignored,
 * or a member could use them to evict its real ones from the slasher.
 */
function checkSlashable(s: State, attestation: Attestation): void {
  const { slot, target } = attestation.data;
  if (s.epochAt(slot) !== target.epoch || isFromTheFuture(s, slot)) return;
  accuse(s, attestation.validator, s.slasher.attestation(attestation));
}
