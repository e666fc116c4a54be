import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';
import type { NodeId, Status } from '@hypersync/interface';
import type { EpochMember } from '../member/epoch-member.ts';
import { AUTHORIZATION_MS, faultModelOf, type FaultModel } from '../epoch/fault-model.ts';
import type { Health } from '../health/health.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import { canMoveLeader, leaderModeOf, lineOfSuccession, requireMovable, type LeaderMode } from './succession.ts';

const TOPIC = 'moving the leader';
/** How long an election or an authorized move may take. */
const MOVE_MS = 10_000;

/** Who leads, and who would follow. */
export interface LeaderStatus {
  readonly mode: LeaderMode;
  readonly leader: NodeId | null;
  /** The member that a move without a target chooses; null if there is none. */
  readonly successor: NodeId | null;
}

/** The result of a leadership transfer. */
export interface LeaderMove {
  readonly previous: NodeId;
  readonly leader: NodeId;
}

/** The parts of a node that a move uses. */
export interface LeadershipNode {
  readonly id: NodeId;
  readonly member: EpochMember;
  readonly health: Health;
  readonly ended: HyperSyncError | null;
  readonly peerCalls: Pick<PeerCalls, 'call' | 'serve'>;
  until(condition: () => boolean, timeoutMs: number): Promise<boolean>;
}

/** A member's statement that its operator has asked for another leader. The statement is valid for one term. */
interface MoveRequest {
  readonly epoch: number;
  readonly term: number;
  readonly to: NodeId;
}

const isMoveRequest = shape.record<MoveRequest>({ epoch: shape.count, term: shape.count, to: shape.text });
const isSameTerm = (a: MoveRequest, b: MoveRequest): boolean => a.epoch === b.epoch && a.term === b.term;

/**
 * Moves the leadership at an operator's request. A leader that can only resign is followed by the next member, so each
 * member between it and the target resigns in turn. Each of them checks the authorization for itself.
 */
export class Leadership {
  readonly #node: LeadershipNode;
  /** The latest request of each member. */
  readonly #requests = new Map<NodeId, MoveRequest & { readonly expiresAt: number }>();
  /** The request for which this member hands over, or waits to. */
  #accepted: MoveRequest | null = null;

  constructor(node: LeadershipNode) {
    this.#node = node;
    node.peerCalls.serve(TOPIC, async (bytes, from) => {
      const request = shape.decode(bytes, isMoveRequest);
      if (request === null) throw new HyperSyncError(codes.protocolViolation, 'The request is malformed.');
      this.#receive(from, request);
      return new Uint8Array();
    });
  }

  get mode(): LeaderMode {
    return leaderModeOf(this.#node.member.descriptor, this.#mechanismStatus);
  }

  /**
   * The term of a stable leader in this epoch; null if there is none or it is uncertain. A Byzantine replica can be
   * alone in a view that never starts, whereas the members of a crash-tolerant cluster adopt the highest term.
   */
  get term(): number | null {
    const { mode } = this;
    const status = this.#mechanismStatus;
    if (status === null || mode === 'rotating' || mode === 'none') return null;
    return status.ready || this.#node.member.descriptor.faults.model === 'crash' ? status.term : null;
  }

  get status(): LeaderStatus {
    const { mode } = this;
    const leader = this.#mechanismStatus?.leader ?? null;
    return { mode, leader, successor: mode === 'movable' && leader !== null ? this.#successorOf(leader) : null };
  }

  /**
   * Makes a member the leader, by default the next healthy one, and waits until it leads. Under a Byzantine mechanism,
   * members with more than a third of the weight must receive the same request within 30 s.
   *
   * @throws HS-2019 if the mechanism has no leader that can be moved.
   * @throws HS-2090 if the target is no healthy member.
   * @throws HS-2091 if the target does not lead in time.
   * @throws HS-2092 if too few members have received the request.
   */
  async move(target?: NodeId): Promise<LeaderMove> {
    const node = this.#node;
    if (node.ended !== null) throw node.ended;
    requireMovable(node.member.descriptor.id, this.mode);
    await node.until(() => this.#established !== null, MOVE_MS);
    const established = this.#established;
    if (established === null) throw notMoved(`Node "${node.id}" knows no leader that could hand over.`);

    const { leader, epoch, term } = established;
    const to = target ?? this.#successorOf(leader);
    if (to === null) throw unfit(`No healthy member can take over from "${leader}".`);
    if (to === leader) return { previous: leader, leader };
    this.#requireHealthy(to);

    const request = { epoch, term, to };
    // The leader is told last, because the others accept the request only while its term lasts.
    await Promise.allSettled(this.#intermediaries(leader, to).map((id) => this.#send(id, request)));
    await this.#send(leader, request);
    if (!this.#isAuthorized(leader, to, [node.id])) await this.#awaitAuthorization(request);
    if (await node.until(() => this.#established?.leader === to, MOVE_MS)) return { previous: leader, leader: to };
    throw node.ended ?? notMoved(`Node "${to}" did not take over from "${leader}" within ${MOVE_MS / 1000} s.`);
  }

  get #mechanismStatus(): Status | null {
    return this.#node.member.driver.lastStatus;
  }

  get #model(): FaultModel {
    const { genesis, descriptor } = this.#node.member;
    return faultModelOf(descriptor, genesis.epoch);
  }

  /** Whether the leader can hand over to a member of its choice, instead of only resigning. */
  get #canChooseSuccessor(): boolean {
    return this.#node.member.descriptor.capabilities.transfer === true;
  }

  /** The leader and its term; null during an election. */
  get #established(): { readonly leader: NodeId; readonly epoch: number; readonly term: number } | null {
    const status = this.#mechanismStatus;
    if (status?.ready !== true || status.leader === null) return null;
    return { leader: status.leader, epoch: this.#node.member.genesis.epoch.number, term: status.term };
  }

  /** Returns the number of terms that have begun since that of a request; Infinity if they cannot be compared. */
  #termsSince({ epoch, term }: MoveRequest): number {
    const status = this.#mechanismStatus;
    return status !== null && this.#node.member.genesis.epoch.number === epoch ? status.term - term : Infinity;
  }

  #successorOf(leader: NodeId): NodeId | null {
    const up = new Set(this.#node.health.members.filter(({ state }) => state === 'up').map(({ id }) => id));
    return lineOfSuccession(this.#model, leader).find((id) => up.has(id)) ?? null;
  }

  /** Returns the members that must pass the leadership on before it reaches the target. */
  #intermediaries(leader: NodeId, to: NodeId): readonly NodeId[] {
    const line = lineOfSuccession(this.#model, leader);
    return this.#canChooseSuccessor || !line.includes(to) ? [] : line.slice(0, line.indexOf(to));
  }

  #requireHealthy(target: NodeId): void {
    const { members } = this.#node.health;
    const member = members.find(({ id }) => id === target);
    const name = JSON.stringify(target.slice(0, 80));
    if (member === undefined)
      throw unfit(`Node ${name} is not a member. The members are ${members.map(({ id }) => id).join(', ')}.`);
    if (member.state !== 'up') throw unfit(`Node ${name} cannot lead, because its state is "${member.state}".`);
  }

  /**
   * Whether enough members have asked for the move. A leader needs nobody's consent to a move in which no other member
   * has to resign.
   */
  #isAuthorized(leader: NodeId, to: NodeId, askers: readonly NodeId[]): boolean {
    const isOwnChoice =
      leader === this.#node.id && askers.includes(leader) && this.#intermediaries(leader, to).length === 0;
    return isOwnChoice || canMoveLeader(this.#model, leader, askers);
  }

  async #awaitAuthorization(request: MoveRequest): Promise<void> {
    if (await this.#node.until(() => this.#termsSince(request) > 0, AUTHORIZATION_MS)) return;
    throw new HyperSyncError(
      codes.tooFewAuthorizers,
      `The leader has not moved. Members with more than a third of the weight must each receive the request within ${AUTHORIZATION_MS / 1000} s.`,
    );
  }

  async #send(member: NodeId, request: MoveRequest): Promise<void> {
    if (member === this.#node.id) return this.#receive(member, request);
    try {
      await this.#node.peerCalls.call(member, TOPIC, shape.encode(request));
    } catch (thrown) {
      throw notMoved(`Node "${member}" did not accept the request. ${errorFrom(thrown).message}`);
    }
  }

  /**
   * Records a request for the present term, if this member leads or must pass the leadership on. The member starts to
   * hand over once enough members have asked for the same target.
   */
  #receive(from: NodeId, request: MoveRequest): void {
    const { id: self } = this.#node;
    const { to } = request;
    const leader = this.#mechanismStatus?.leader ?? null;
    if (this.mode !== 'movable' || leader === null || leader === to || this.#termsSince(request) !== 0) return;
    if (leader === self) this.#requireHealthy(to);
    else if (!this.#intermediaries(leader, to).includes(self)) return;

    const now = performance.now();
    this.#requests.set(from, { ...request, expiresAt: now + AUTHORIZATION_MS });
    const askers = [...this.#requests]
      .filter(([, other]) => isSameTerm(other, request) && other.to === to && other.expiresAt > now)
      .map(([id]) => id);
    const isUnderWay = this.#accepted !== null && isSameTerm(this.#accepted, request);
    if (!isUnderWay && this.#isAuthorized(leader, to, askers)) void this.#handOver(request);
  }

  /** Hands over as soon as this member leads, unless the leadership has gone full circle since the request. */
  async #handOver(request: MoveRequest): Promise<void> {
    const { id: self, member } = this.#node;
    const { driver, genesis } = member;
    const to = this.#canChooseSuccessor ? request.to : null;
    const lastTerm = request.term + genesis.epoch.members.length - 1;
    const isTurn = (): boolean => driver.lastStatus?.leader === self && driver.lastStatus.term <= lastTerm;
    this.#accepted = request;
    const hasTurn = await this.#node.until(isTurn, MOVE_MS);
    if (hasTurn && this.#accepted === request) await driver.transfer(to);
    if (this.#accepted === request) this.#accepted = null;
  }
}

const unfit = (message: string): HyperSyncError => new HyperSyncError(codes.unfitLeader, message);
const notMoved = (message: string): HyperSyncError => new HyperSyncError(codes.leaderNotMoved, message);
