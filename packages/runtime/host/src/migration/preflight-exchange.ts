import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { decodeEpoch, encodeEpoch, type Epoch } from '../epoch/epoch.ts';
import { featureVersionOf } from '../epoch/old-rules.ts';
import type { MigrationMessage, PeerMessage } from '../epoch/peer-messages.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import { movedBetween } from './addresses.ts';
import { remoteErrorFilter } from '../primitives/remote-errors.ts';
import { describeReadiness, readinessOfPeer, type Readiness } from './readiness.ts';

/**
 * A peer's reachability. `pending` means that it is neither connected nor suspected, as just after a start or a brief
 * silence.
 */
export type Presence = 'connected' | 'pending' | 'unreachable';

export interface PreflightDeps {
  readonly self: NodeId;
  readonly notifier: ChangeNotifier;
  readonly send: (to: NodeId, message: PeerMessage) => boolean;
  readonly presence: (member: NodeId) => Presence;
  /** Returns why this node is not connected to a member; null if it is, or if the reason is unknown. */
  readonly connectionProblem?: (member: NodeId) => string | null;
  /** Returns the newest feature version that a member's runtime has declared; null if it has not. */
  readonly declaredFeatureVersion?: (member: NodeId) => number | null;
  /** Connects to prospective members. An empty list disconnects them. */
  readonly invite: (members: Epoch['members']) => void;
  /** Runs this node's preflight checks for an epoch, and throws the first problem found. */
  readonly preflight: (epoch: Epoch, coordinator: NodeId) => Promise<void>;
}

interface ExchangeDeps extends PreflightDeps {
  readonly epochNumber: () => number;
  /** Waits for a condition; resolves to false on timeout. */
  readonly waitUntil: (condition: () => boolean, timeoutMs: number) => Promise<boolean>;
}

/** A `prepare` request of this node, with the answers so far. */
interface Request {
  readonly epoch: Uint8Array;
  readonly featureVersion: number;
  readonly answers: Map<NodeId, Readiness>;
}

/** Slightly longer than the longest reconnect backoff. */
const CONNECT_MS = 6_000;
const PREPARE_MS = 10_000;
/** Limit on unanswered `prepare` requests from one member. */
const MAX_PENDING_PER_PEER = 4;
/** The length to which the `problem` of a `ready` message is cut. */
const MAX_PROBLEM_LENGTH = 1000;
/**
 * How long a peer's `prepare` keeps the phase at `preparing`. It must expire, because a peer that crashes never sends
 * `over`.
 */
const PEER_PREPARE_TTL_MS = CONNECT_MS + PREPARE_MS;

/** Asks the members whether they are ready for an epoch, and answers the same question from them. */
export class PreflightExchange {
  readonly #errorForPeer = remoteErrorFilter('Checking a migration request');
  readonly #deps: ExchangeDeps;
  /** This node's pending `prepare` requests by ID. */
  readonly #requests = new Map<number, Request>();
  /** Number of unanswered `prepare` requests from each peer. They are handled one at a time. */
  readonly #pendingByPeer = new Map<NodeId, number>();
  #answering = Promise.resolve();
  #lastId = 0;
  /** The time and epoch number of each peer's latest `prepare`. */
  readonly #peerPrepares = new Map<NodeId, { readonly at: number; readonly epoch: number }>();
  /** Peers that were sent `prepare` and not yet `over`. */
  readonly #contacted = new Set<NodeId>();

  constructor(deps: ExchangeDeps) {
    this.#deps = deps;
  }

  /** Whether a peer has recently asked this node to prepare an epoch after the current one. */
  get isPeerPreparing(): boolean {
    const current = this.#deps.epochNumber();
    return this.#peerPrepares
      .values()
      .some(({ at, epoch }) => epoch > current && performance.now() - at < PEER_PREPARE_TTL_MS);
  }

  /** Tells the peers that were asked that this node is no longer preparing, and disconnects prospective members. */
  end(): void {
    for (const other of this.#contacted) this.#deps.send(other, { t: 'over' });
    this.#contacted.clear();
    this.#deps.invite([]);
  }

  /** Handles a peer's migration message. */
  receive(from: NodeId, message: MigrationMessage): void {
    if (message.t === 'prepare') return this.#queue(from, message);
    if (message.t === 'over') this.#peerPrepares.delete(from);
    else this.#recordAnswer(from, message);
    this.#deps.notifier.notify();
  }

  /**
   * Repeats unanswered `prepare` requests to a peer that has reconnected. The request or its answer may have
   * been lost with the old connection.
   */
  resendPrepare(peer: NodeId): void {
    for (const [id, { epoch, answers }] of this.#requests)
      if (this.#contacted.has(peer) && !answers.has(peer)) this.#deps.send(peer, { t: 'prepare', id, epoch });
  }

  /**
   * Runs the preflight checks on every current and prospective member, and returns their results. It stops waiting for
   * answers once the current epoch has ended.
   */
  async askAll(to: Epoch, current: Epoch, until: number): Promise<ReadonlyMap<NodeId, Readiness>> {
    const { self, send, presence } = this.#deps;
    const answers = new Map<NodeId, Readiness>();
    const known = new Set(current.members.map((member) => member.id));
    const newcomers = to.members.filter((member) => !known.has(member.id));
    const all = [...known, ...newcomers.map((member) => member.id)].sort();
    const moved = movedBetween(current, to);
    const invited = [...newcomers, ...moved];
    if (invited.length > 0) this.#deps.invite(invited);
    const others = all.filter((member) => member !== self);
    // Always wait for a new member to connect. It may reuse the name of a removed member that still counts as
    // unreachable. A new address at either end may bring an unreachable member back too.
    const isNewLink = (peer: NodeId): boolean => invited.some(({ id }) => id === peer || id === self);
    const isAwaited = (id: NodeId): boolean =>
      isNewLink(id) ? presence(id) !== 'connected' : presence(id) === 'pending';
    const awaited = (): NodeId[] => (this.#deps.epochNumber() === current.number ? others.filter(isAwaited) : []);
    await this.#waitFor(awaited, CONNECT_MS, until);
    // The connection to a member that has moved may still lead to its former process. The new process is asked again
    // when it connects.
    const mayReconnect = moved.map((member) => member.id).filter((member) => presence(member) === 'connected');
    const id = ++this.#lastId;
    const epoch = encodeEpoch(to);
    this.#requests.set(id, { epoch, featureVersion: featureVersionOf(to), answers });
    for (const other of others) {
      this.#contacted.add(other);
      send(other, { t: 'prepare', id, epoch });
    }
    if (all.includes(self)) answers.set(self, await this.#runPreflight(to, self));
    // Do not wait for members that have disconnected: they did not get the request or cannot answer it.
    const isSilent = (other: NodeId): boolean =>
      !answers.has(other) && (presence(other) === 'connected' || mayReconnect.includes(other));
    const silent = (): NodeId[] => (this.#deps.epochNumber() === current.number ? others.filter(isSilent) : []);
    await this.#waitFor(silent, PREPARE_MS, until).finally(() => this.#requests.delete(id));
    return new Map(all.map((member) => [member, answers.get(member) ?? { kind: 'unreachable' }]));
  }

  /**
   * Waits up to `waitMs` for `missing` to become empty. Members still missing then count as unreachable.
   *
   * @throws HS-2017 if the caller's deadline passes first.
   */
  async #waitFor(missing: () => readonly NodeId[], waitMs: number, until: number): Promise<void> {
    const leftMs = until - performance.now();
    const allAnswered = await this.#deps.waitUntil(() => missing().length === 0, Math.min(waitMs, leftMs));
    if (!allAnswered && leftMs < waitMs)
      throw new HyperSyncError(
        codes.requestTimeout,
        `The migration did not start because these members did not answer in time: ${missing().join(', ')}. Nothing has changed.`,
      );
  }

  #recordAnswer(from: NodeId, { id, problem }: Extract<PeerMessage, { t: 'ready' }>): void {
    const request = this.#requests.get(id);
    const declared = this.#deps.declaredFeatureVersion?.(from) ?? null;
    request?.answers.set(from, readinessOfPeer(problem, request.featureVersion, declared));
  }

  #queue(from: NodeId, { id, epoch }: Extract<PeerMessage, { t: 'prepare' }>): void {
    const waiting = this.#pendingByPeer.get(from) ?? 0;
    if (waiting >= MAX_PENDING_PER_PEER) return this.#answer(from, id, { kind: 'busy' });
    this.#pendingByPeer.set(from, waiting + 1);
    this.#answering = this.#answering.then(async () => {
      this.#answer(from, id, await this.#preflightProposal(from, epoch));
      this.#pendingByPeer.set(from, this.#pendingByPeer.get(from)! - 1);
    });
  }

  #answer(to: NodeId, id: number, readiness: Readiness): void {
    const problem = describeReadiness(readiness).slice(0, MAX_PROBLEM_LENGTH).toWellFormed();
    this.#deps.send(to, { t: 'ready', id, problem });
  }

  async #preflightProposal(from: NodeId, bytes: Uint8Array): Promise<Readiness> {
    try {
      const epoch = decodeEpoch(bytes, `The migration request from node "${from}"`);
      this.#peerPrepares.set(from, { at: performance.now(), epoch: epoch.number });
      return await this.#runPreflight(epoch, from);
    } catch (thrown) {
      return { kind: 'unreadable', error: this.#errorForPeer(thrown) };
    }
  }

  async #runPreflight(epoch: Epoch, coordinator: NodeId): Promise<Readiness> {
    try {
      await this.#deps.preflight(epoch, coordinator);
      return { kind: 'ready' };
    } catch (thrown) {
      return { kind: 'failed', error: this.#errorForPeer(thrown) };
    }
  }
}
