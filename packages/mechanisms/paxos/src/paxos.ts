import { StateWriter } from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  NodeId,
  Status,
} from '@hypersync/interface';
import { acceptLeader, onAccept, onDecide, onPrepare, onSync } from './acceptor.ts';
import type { Ballot } from './ballot.ts';
import { yieldIfBehind } from './behind.ts';
import { cloneNode, writeNode } from './copy.ts';
import { decisionsOf, deliver } from './delivery.ts';
import { descriptor } from './descriptor.ts';
import { onElectionMessage, onElectionTimer, onNack, onSuspicion, resendHeartbeats } from './election.ts';
import type { Entry } from './entry.ts';
import { askSuccessor, completeHandover, onTakeOver, onTransfer } from './handover.ts';
import { advanceDecided, isServing, leaderTick, onAccepted, onPromise, replicate } from './leader.ts';
import { decodeMessage, type BallotMessage } from './messages.ts';
import { assertIndexes, createNode, flush, type PaxosNode } from './node.ts';
import {
  expireProposals,
  leaderOf,
  onForward,
  onForwardReply,
  onPropose,
  onStop,
  resendForwards,
} from './proposals.ts';
import {
  answerReads,
  confirmReads,
  expireReads,
  hasUnconfirmed,
  onConfirm,
  onConfirmed,
  onRead,
  onReadReply,
  onReadRequest,
  resendReads,
  resendRound,
  startRound,
} from './reads.ts';
import { compact, onFetch, onFetched, onSnapshotPart, retryPull, tryAdopt } from './transfer.ts';

/** A node running Sequence Paxos with Ballot Leader Election (Omni-Paxos: Ng, Haridi and Carbone, 2023). */
export class Paxos implements ConsensusMechanism<'total-order'> {
  readonly descriptor = descriptor;
  readonly #node: PaxosNode;

  private constructor(node: PaxosNode) {
    this.#node = node;
  }

  static create(init: MechanismInit, image: DurableImage): Paxos {
    return new Paxos(createNode(init, image));
  }

  step(now: Micros, inputs: readonly Input<'total-order'>[]): Effects<'total-order'> {
    const node = this.#node;
    const previousDecided = node.decided;
    node.now = now;
    for (const input of inputs) handle(node, input);
    fireTimers(node);
    advance(node);
    assertIndexes(node, previousDecided);
    flush(node);
    return node.fx.take();
  }

  nextDeadline(): Micros {
    const node = this.#node;
    const due = [node.election.endsAt];
    for (const first of [node.proposals.values().next().value, node.reads.values().next().value])
      if (first !== undefined) due.push(first.deadline);
    if (node.handover !== null) due.push(node.handover.deadline);
    if (needsTick(node)) due.push(node.tickAt);
    return Math.min(...due);
  }

  status(): Status<'total-order'> {
    const node = this.#node;
    const { leading, following } = node;
    const index = decisionsOf(node);
    return {
      role: leading !== null ? 'leader' : 'follower',
      leader: leaderOf(node),
      term: node.promise.n,
      position: index === 0 ? null : { class: 'total-order', epoch: node.epoch, index },
      ready: leading !== null ? isServing(node) : following !== null,
      detail: {
        phase: leading?.phase ?? 'follow',
        promise: ballotText(node.promise),
        accepted: ballotText(node.accepted),
        ballot: ballotText(node.election.ballot),
        connected: node.election.connected,
        pulling: node.pull !== null,
        decided: node.decided,
        delivered: node.delivered,
        length: node.log.length,
        base: node.log.base,
        snapshotIndex: node.snapshot.index,
        stateTooLarge: node.stateTooLarge,
        boot: node.boot,
        pending: node.proposals.size + node.reads.size,
        sealed: node.sealedAt > 0,
        dropped: node.dropped,
      },
    };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter(1024);
    writeNode(this.#node, state);
    return state.digest();
  }

  clone(): Paxos {
    return new Paxos(cloneNode(this.#node));
  }

  /** Returns the acceptor state. Used by invariant checks. */
  acceptor(): {
    readonly promise: Ballot;
    readonly accepted: Ballot;
    readonly decided: number;
    readonly length: number;
  } {
    const { promise, accepted, decided, log } = this.#node;
    return { promise, accepted, decided, length: log.length };
  }

  /** Returns the entry at a log index. Used by invariant checks. */
  entryAt(index: number): Entry | undefined {
    return this.#node.log.at(index);
  }
}

function ballotText({ n, pid }: Ballot): string {
  return `${n}.${pid}`;
}

function handle(node: PaxosNode, input: Input<'total-order'>): void {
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
    case 'stop':
      onStop(node, input);
      return;
    case 'durable':
      node.fx.noteDurable(input.token);
      node.log.durable(node.fx.durable);
      return;
    case 'compact':
      compact(node, input.index, input.state);
      return;
    case 'suspicion':
      onSuspicion(node, input.node, input.phi);
      return;
    case 'transfer':
      onTransfer(node, input);
      return;
    case 'time':
    case 'signed':
    case 'verified':
    case 'reconfigure': // Paxos does not declare these capabilities.
    case 'clock':
      return;
  }
}

function onMessage(node: PaxosNode, from: NodeId, bytes: Uint8Array): void {
  const message = node.peers.includes(from) ? decodeMessage(node.epoch, bytes) : null;
  if (message === null) node.dropped++;
  else if (message.type === 'heartbeat' || message.type === 'heartbeat-reply') onElectionMessage(node, from, message);
  else if (message.type === 'prepare') onPrepare(node, from, message.ballot);
  else onBallotMessage(node, from, message);
}

function onBallotMessage(node: PaxosNode, from: NodeId, m: Exclude<BallotMessage, { type: 'prepare' }>): void {
  switch (m.type) {
    case 'sync':
      if (acceptLeader(node, from, m.ballot)) onSync(node, from, m);
      return;
    case 'accept':
      if (acceptLeader(node, from, m.ballot)) onAccept(node, from, m);
      return;
    case 'decide':
      if (acceptLeader(node, from, m.ballot)) onDecide(node, m);
      return;
    case 'confirm':
      if (acceptLeader(node, from, m.ballot)) onConfirm(node, from, m);
      return;
    case 'promise':
      onPromise(node, from, m);
      return;
    case 'accepted':
      onAccepted(node, from, m);
      return;
    case 'take-over':
      onTakeOver(node, from, m.ballot);
      return;
    case 'nack':
      onNack(node, from, m);
      return;
    case 'fetch':
      onFetch(node, from, m);
      return;
    case 'fetched':
      onFetched(node, from, m);
      return;
    case 'snapshot':
      onSnapshotPart(node, from, m);
      return;
    case 'confirmed':
      onConfirmed(node, from, m);
      return;
    case 'forward':
      onForward(node, from, m);
      return;
    case 'forward-reply':
      onForwardReply(node, from, m);
      return;
    case 'read':
      onReadRequest(node, from, m);
      return;
    case 'read-reply':
      onReadReply(node, m);
      return;
  }
}

function fireTimers(node: PaxosNode): void {
  if (node.now >= node.election.endsAt) onElectionTimer(node);
  expireProposals(node);
  expireReads(node);
  if (node.now < node.tickAt) return;
  node.tickAt = node.now + node.settings.heartbeatInterval;
  resendHeartbeats(node);
  leaderTick(node);
  askSuccessor(node);
  yieldIfBehind(node);
  retryPull(node);
  resendForwards(node);
  resendReads(node);
  resendRound(node);
}

function needsTick(node: PaxosNode): boolean {
  const { election, peers, leading, pull, following } = node;
  if (leading !== null || pull !== null) return true;
  if (election.polls === 'all' && election.replies.size < peers.length) return true;
  return following !== null && (node.unacked.size > 0 || hasUnconfirmed(node));
}

/** Finishes a step: advances the phase and the decided index, delivers entries, replicates and answers reads. */
function advance(node: PaxosNode): void {
  tryAdopt(node);
  advanceDecided(node);
  completeHandover(node); // It reads `opened`, which `deliver` clears.
  deliver(node);
  startRound(node);
  confirmReads(node);
  replicate(node);
  answerReads(node);
}
