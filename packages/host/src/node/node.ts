import { codes, HyperSyncError } from '@hypersync/base';
import type { AdaptiveQuorumManager } from '@hypersync/governance';
import type { Descriptor, NodeId, Status } from '@hypersync/interface';
import { SessionPool, type PeerState } from '@hypersync/network';
import type { EpochCertificate } from '../epoch/certifier.ts';
import type { Convicted } from '../epoch/convictions.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { endsWithAll } from '../epoch/fault-model.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { NodeParts } from '../lifecycle/deps.ts';
import { Epochs } from '../lifecycle/epoch-manager.ts';
import { exportState } from '../lifecycle/state-export.ts';
import { Migration, type Presence } from '../migration/coordinator.ts';
import { plainConfig } from '../plugins/config.ts';
import type { EventStream, Lagged } from '../primitives/event-stream.ts';
import type { News } from '../primitives/notifier.ts';
import {
  Proposing,
  Reading,
  type Callee,
  type Caller,
  type CallOptions,
  type Committed,
  type ProposeOptions,
  type ReadAnswer,
  type ReadOptions,
} from '../requests/calls.ts';
import { ask, DEFAULT_PATIENCE } from '../requests/retry.ts';
import type { Proposal } from '../state/operations.ts';
import type { SavedState } from '../state/saved-state.ts';
import { NodeRecord } from '../telemetry/node-stats.ts';
import type { Traces } from '../telemetry/traces.ts';
import { observedParts } from './instrument.ts';

/** One node of a cluster, through its epochs. Made by `createNode`, and by `startCluster` for clusters in one process. */
export class Node {
  readonly id: NodeId;
  readonly #heals: boolean;
  readonly #callee: Callee;
  readonly #epochs: Epochs;
  readonly #events: EventStream<NodeEvent>;
  readonly #news: News;
  readonly #sessions: SessionPool;
  /** Asks for the next epoch, and answers others who do. */
  readonly migration: Migration;
  /** What it has counted since its start. */
  readonly record: NodeRecord;
  readonly #witness: (event: NodeEvent) => void;
  readonly #traces: Traces | undefined;
  readonly #release: NodeParts['release'];

  /** @internal Nodes of one embedded cluster share the last two. */
  constructor(parts: NodeParts, events: EventStream<NodeEvent>, news: News) {
    this.id = parts.self;
    this.#heals = parts.heals;
    this.#sessions = new SessionPool(parts.random);
    this.#events = events;
    this.#news = news;
    this.record = new NodeRecord(parts.time);
    const { attemptMs, retries } = parts.patience ?? DEFAULT_PATIENCE;
    const timeoutMs = attemptMs * (1 + retries);
    this.#callee = { attemptMs, timeoutMs, news, record: this.record, member: () => this.#runningMember() };
    this.#witness = parts.witness ?? (() => undefined);
    this.#traces = parts.traces;
    this.#release = parts.release;
    this.#epochs = new Epochs(observedParts(parts, this.record), {
      emit: (event) => {
        this.emit(event);
        if (event.type === 'peer' && event.peer.connected) this.migration.askAgain(event.peer.id);
      },
      news: this.#news,
      peerMessage: (from, message) => this.migration.receive(from, message),
    });
    this.migration = new Migration({
      self: this.id,
      member: () => this.member,
      ended: () => this.ended,
      behind: () => this.#epochs.others.behind,
      agreement: () => this.#epochs.others.agreement,
      news,
      send: (to, message) => this.#epochs.send(to, message),
      descriptorOf: (mechanism) => parts.plugin(mechanism).descriptor,
      defaultsOf: (mechanism) => plainConfig(parts.plugin(mechanism).entry.config),
      presence: (member) => presenceOf(this.peers.find(({ id }) => id === member)),
      invite: (members) => this.#epochs.invite(members),
      rehearse: (epoch) => this.#epochs.rehearse(epoch),
    });
  }

  /** Loads the mechanism and connects; from then on the node can receive. */
  load(): Promise<void> {
    return this.#epochs.start();
  }

  /** Starts the mechanism from what is durable. Throws HS-2009 to HS-2011. */
  run(): Promise<void> {
    return this.#epochs.run();
  }

  async start(): Promise<void> {
    await this.load();
    await this.run();
  }

  /** @internal This node's part in the present epoch. */
  get member(): EpochMember {
    return this.#epochs.member;
  }

  /** Why it takes part in nothing any more: stopped, or no member since an epoch. Null while it does. */
  get ended(): HyperSyncError | null {
    return this.#epochs.ended;
  }

  /** False for a newcomer that waits to be let in. */
  get isMember(): boolean {
    return this.#epochs.isMember;
  }

  get epoch(): Epoch {
    return this.member.beginning.epoch;
  }

  /** Whom the epochs before this one have convicted, oldest first; `certificate` covers it. */
  get convictions(): readonly Convicted[] {
    return this.member.beginning.convictions ?? [];
  }

  /** Who signed how the present epoch began; null until enough have, and where members have no keys. */
  get certificate(): EpochCertificate | null {
    return this.#epochs.notary.certificate;
  }

  /** @internal How much agreement certificates ask for, by late evidence; null before the first epoch. */
  get quorum(): AdaptiveQuorumManager | null {
    return this.#epochs.notary.quorum;
  }

  /** Of the present mechanism. */
  get descriptor(): Descriptor {
    return this.member.descriptor;
  }

  get peers(): readonly PeerState[] {
    return this.#epochs.peers;
  }

  /** Why a member that can be reached takes no part; null when it does, as far as is known. */
  absenceOf(peer: NodeId): string | null {
    return this.#epochs.others.absenceOf(peer);
  }

  /** As this node knows it; null for mechanisms without one. */
  get leader(): NodeId | null {
    return this.#epochs.leader;
  }

  /** Whether its mechanism can decide something now, as it last said. */
  get isReady(): boolean {
    return this.isMember && this.fault === null && this.member.driver.lastStatus?.ready === true;
  }

  /** Why its mechanism does not run; null while it does. */
  get fault(): HyperSyncError | null {
    return this.#epochs.fault;
  }

  /**
   * Proposes and waits until the class's promise covers it; repeats what is safe to repeat, also into the next epoch. Throws
   * HS-2019 (no such operation), HS-2018 (rejected), HS-2017 (no answer in time: it may still take effect), HS-2058 (it may have taken
   * effect, and must not be repeated), HS-2020, HS-2021.
   */
  propose(proposal: Proposal, options: ProposeOptions = {}): Promise<Committed> {
    const proposeIn = (session: Proposing['session']): Promise<Committed> =>
      new Promise((resolve, reject) =>
        ask(new Proposing(this.#callee, { resolve, reject }, proposal, session, options), this.#callee),
      );
    const { session } = options;
    return this.#traced('propose', options, () =>
      session === undefined ? this.#sessions.use((id, sequence) => proposeIn({ id, sequence })) : proposeIn(session),
    );
  }

  /** @internal As `propose`, for the client service, where thousands wait at once. */
  proposeFor(caller: Caller<Committed>, proposal: Proposal, options: ProposeOptions): void {
    const { session } = options;
    if (session === undefined || this.#traces !== undefined) tell(caller, this.propose(proposal, options));
    else ask(new Proposing(this.#callee, caller, proposal, session, options), this.#callee);
  }

  /**
   * Reads a key at the given level (default: the mechanism's strongest). Total order: from the state machine, once it has
   * applied what the read must see. Throws as `propose`.
   */
  read(key: string, options: ReadOptions = {}): Promise<ReadAnswer> {
    const read = (): Promise<ReadAnswer> =>
      new Promise((resolve, reject) => ask(new Reading(this.#callee, { resolve, reject }, key, options), this.#callee));
    return this.#traced('read', options, read);
  }

  /** @internal As `read`, likewise. */
  readFor(caller: Caller<ReadAnswer>, key: string, options: ReadOptions): void {
    if (this.#traces !== undefined) tell(caller, this.read(key, options));
    else ask(new Reading(this.#callee, caller, key, options), this.#callee);
  }

  /**
   * All keys and values: with one order of all operations no older than this call, where members only hear of each other's writes
   * what this one has heard of. Throws HS-2019 where neither is so or the application has no form by keys; otherwise as `read`.
   */
  async entries(options: CallOptions = {}): Promise<SavedState> {
    const mechanism = this.descriptor.id;
    if (endsWithAll(this.descriptor)) return { mechanism, ...(await exportState(this.member)) };
    await this.read('', options);
    const { descriptor, beginning, state } = this.member;
    const entries = descriptor.guarantee === 'total-order' ? state.machine.entries?.() : undefined;
    if (entries === undefined)
      throw new HyperSyncError(
        codes.unsupportedOperation,
        `${mechanism} cannot be saved while it runs, as keys and values.`,
        {
          hint: 'Mechanisms with one order of all operations can: migrate to one first.',
        },
      );
    const position = { class: 'total-order', epoch: beginning.epoch.number, index: state.applied } as const;
    return { mechanism: descriptor.id, position, entries };
  }

  /** What the mechanism says of itself now. Throws what ended it. */
  status(): Promise<Status> {
    return this.member.driver.status();
  }

  /** From now on; ends when the node stops. A reader that falls far behind is told how many events it lost. */
  events(): AsyncIterableIterator<NodeEvent | Lagged> {
    return this.#events.subscribe();
  }

  /** True as soon as `condition` holds, looked at after every step of this node; false when the time is over. */
  until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return this.#news.until(condition, timeoutMs);
  }

  /** Ends the mechanism as a crash would (what was not flushed is lost) and starts it again from what is durable. */
  async restart(): Promise<void> {
    if (this.ended !== null) throw this.ended;
    await this.#epochs.restart();
  }

  /** Hands leadership on, or tells those who watch it that it goes; waits for open calls (at most `drainMs`, default 1,000), then ends everything. */
  async stop(options: { readonly drainMs?: number } = {}): Promise<void> {
    const drainMs = options.drainMs ?? 1000;
    if (drainMs > 0) await this.#leaveInOrder(drainMs);
    await this.#epochs.end(new HyperSyncError(codes.clusterStopped, `${this.id} was stopped.`), drainMs);
    this.#news.tell();
    this.record.close();
    this.#events.close();
    this.#release?.();
  }

  /** @internal Tells everybody who follows this node. */
  emit(event: NodeEvent): void {
    this.record.saw(event);
    this.#witness(event);
    this.#events.push(event);
  }

  #traced<T extends Committed | ReadAnswer>(
    name: string,
    { traceparent }: CallOptions,
    request: () => Promise<T>,
  ): Promise<T> {
    return this.#traces === undefined ? request() : this.#traces.span(name, traceparent, request);
  }

  #runningMember(): EpochMember {
    if (this.ended !== null) throw this.ended;
    const { member, fault } = this;
    if (fault === null || this.#heals) return member;
    throw new HyperSyncError(codes.nodeNotRunning, `${this.id} does not run: ${fault.message}`);
  }

  async #leaveInOrder(drainMs: number): Promise<void> {
    if (!this.isMember) return;
    const { driver, descriptor } = this.member;
    if (driver.ended !== null) return;
    const { leader, transfer } = descriptor.capabilities;
    const isMissed = !leader || this.leader === this.id;
    if (isMissed && this.epoch.members.length > 1 && transfer === true) {
      void driver.transfer(null);
      await this.#news.until(() => this.leader !== this.id, drainMs);
    }
    await this.#news.until(() => driver.openTickets === 0, drainMs);
  }
}

function tell<T>(caller: Caller<T>, answer: Promise<T>): void {
  answer.then(
    (value) => caller.resolve(value),
    (error: unknown) => caller.reject(error),
  );
}

/** Gone: heard before, and suspected since. */
function presenceOf(peer: PeerState | undefined): Presence {
  if (peer === undefined) return 'awaited';
  if (peer.connected) return 'here';
  return peer.suspected ? 'gone' : 'awaited';
}
