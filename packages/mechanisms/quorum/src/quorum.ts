import { StateWriter } from '@hypersync/consensus-kit';
import {
  SUSPECT_PHI,
  type ConsensusMechanism,
  type DurableImage,
  type Effects,
  type Input,
  type MechanismInit,
  type Micros,
  type NodeId,
  type Status,
} from '@hypersync/interface';
import { cloneNode, writeNode } from './copy.ts';
import { descriptor } from './descriptor.ts';
import { registersIn, statementsIn } from './message-signatures.ts';
import { decodeMessage, type Message } from './messages.ts';
import { createNode, flush, onDurable, type QuorumNode } from './node.ts';
import {
  expire,
  onOwnDurable,
  onPropose,
  onQuery,
  onQueryReply,
  onRead,
  onSigned,
  onStore,
  onStoreReply,
  retransmit,
} from './operations.ts';
import { helloDeadline, notePresence, probePeers, sendHello } from './presence.ts';
import type { Tag } from './register.ts';
import { repair } from './repair.ts';
import { onRequest } from './requests.ts';
import { driveScans, onRange, onRangePage, scanDeadline } from './scans.ts';
import { beginSealing, driveSealing, onFrontier, onFrontierPage, onStop, sealingDeadline } from './seal.ts';
import { driveStopVote, isWaiting, stopVoteDeadline } from './stop-votes.ts';
import { collectionDeadline, driveCollection, onCollect, onCollectReply } from './tombstones.ts';

/** A replica and coordinator of atomic registers (Attiya, Bar-Noy, Dolev 1995; Lynch, Shvartsman 1997). */
export class Quorum implements ConsensusMechanism<'register'> {
  readonly descriptor = descriptor;
  readonly #node: QuorumNode;

  private constructor(node: QuorumNode) {
    this.#node = node;
  }

  static create(init: MechanismInit, image: DurableImage): Quorum {
    const node = createNode(init, image);
    if (node.frozen !== null) beginSealing(node);
    return new Quorum(node);
  }

  step(now: Micros, inputs: readonly Input<'register'>[]): Effects<'register'> {
    const node = this.#node;
    node.now = now;
    for (const input of inputs) handle(node, input);
    expire(node);
    retransmit(node);
    driveScans(node);
    driveCollection(node);
    repair(node);
    probePeers(node);
    driveStopVote(node);
    driveSealing(node);
    flush(node);
    return node.fx.take();
  }

  nextDeadline(): Micros | null {
    const node = this.#node;
    const first = node.operations.values().next().value;
    const work = first === undefined ? Infinity : Math.min(first.deadline, node.resendAt);
    const hints = node.hints.size === 0 ? Infinity : node.repairAt;
    const end = Math.min(stopVoteDeadline(node), sealingDeadline(node) ?? Infinity);
    const due = Math.min(work, hints, scanDeadline(node), collectionDeadline(node), helloDeadline(node), end);
    return due === Infinity ? null : due;
  }

  status(): Status<'register'> {
    const node = this.#node;
    return {
      role: 'replica',
      leader: null,
      term: 0,
      position: null,
      ready: node.frozen === null && node.hasQuorums,
      detail: {
        keys: node.registers.size - node.tombstones.size,
        bytes: node.bytes,
        stateBytes: node.bytes,
        quotaBytes: node.settings.maxBytes,
        hints: node.hints.size,
        pending: node.operations.size,
        ceiling: node.ceiling,
        boot: node.boot,
        frozen: node.frozen !== null,
        sealed: node.sealed,
        dropped: node.dropped + node.signed.dropped,
      },
    };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter(1024);
    writeNode(this.#node, state);
    return state.digest();
  }

  clone(): Quorum {
    return new Quorum(cloneNode(this.#node));
  }

  /** This replica's tags by key, for invariant checks. */
  tags(): ReadonlyMap<string, Tag> {
    return new Map([...this.#node.registers].map(([key, register]) => [key, register.tag]));
  }
}

function handle(node: QuorumNode, input: Input<'register'>): void {
  switch (input.t) {
    case 'message':
      onMessage(node, input.from, input.bytes);
      return;
    case 'propose':
      onPropose(node, input);
      return;
    case 'read':
      onRead(node, input);
      return;
    case 'request':
      onRequest(node, input);
      return;
    case 'stop':
      onStop(node, input);
      return;
    case 'durable':
      onDurable(node, input.token);
      onOwnDurable(node);
      return;
    case 'signed':
      onSigned(node, input.token, input.signature);
      return;
    case 'verified': {
      const examined = node.signed.verified(input.token, input.valid);
      if (examined?.isGenuine) onVerified(node, examined.from, examined.message);
      return;
    }
    case 'suspicion':
      notePresence(node, input.node, { isReachable: input.phi < SUSPECT_PHI });
      return;
    case 'time':
    case 'transfer': // this input and those below are not used
    case 'reconfigure':
    case 'clock':
    case 'compact':
      return;
  }
}

function onMessage(node: QuorumNode, from: NodeId, bytes: Uint8Array): void {
  const message = node.peers.includes(from) ? decodeMessage(node.epoch, bytes) : null;
  if (message !== null && node.hints.size > 0) node.heard.add(from);
  if (message !== null && isWaiting(node)) node.awake.add(from);
  if (message !== null) notePresence(node, from, { isReachable: true });
  if (message === null || isTooNew(node, message)) node.dropped++;
  else if (node.signed.admit(node.fx, from, message, bytes.length, (m) => statementsIn(node, m)))
    onVerified(node, from, message);
}

/**
 * Whether a message carries a tombstone although the feature version has none. Storing it would prevent a rollback,
 * because an older plugin could not read it from this member's disk.
 */
function isTooNew(node: QuorumNode, message: Message): boolean {
  return !node.hasDeletes && registersIn(node, message).some(({ register }) => register.isDeleted === true);
}

function onVerified(node: QuorumNode, from: NodeId, message: Message): void {
  if (message.type === 'frontier') onFrontier(node, from, message);
  else if (message.type === 'frontier-page') onFrontierPage(node, from, message);
  else if (node.frozen === null) serve(node, from, message);
}

/** Handles a register message. A frozen replica ignores these and retransmits its stop sign instead. */
function serve(node: QuorumNode, from: NodeId, m: Exclude<Message, { type: 'frontier' | 'frontier-page' }>): void {
  switch (m.type) {
    case 'query':
      onQuery(node, from, m);
      return;
    case 'query-reply':
      onQueryReply(node, from, m);
      return;
    case 'store':
      onStore(node, from, m);
      return;
    case 'store-reply':
      onStoreReply(node, from, m);
      return;
    case 'range':
      onRange(node, from, m);
      return;
    case 'range-page':
      onRangePage(node, from, m);
      return;
    case 'collect':
      onCollect(node, from, m);
      return;
    case 'collect-reply':
      onCollectReply(node, from, m);
      return;
    case 'hello':
      if (m.asks) sendHello(node, from, { asks: false });
      return;
  }
}
