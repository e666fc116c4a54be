import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { NodeId, Sealed } from '@hypersync/interface';
import type { PeerState, Transport, TransportHandlers } from '@hypersync/network';
import { Notary } from '../epoch/certifier.ts';
import type { Beginning, ClusterMember, Entrance, Epoch } from '../epoch/epoch.ts';
import { EpochMember, type MemberEvents } from '../epoch/epoch-member.ts';
import { encodePeerMessage, PEER_CHANNEL, type PeerMessage } from '../epoch/peer-messages.ts';
import { orElse } from '../primitives/or-else.ts';
import { CatchUp, GRACE_MS, offeredBeginning, ownEpoch, type OwnEpoch } from './catch-up.ts';
import type { EpochsEvents, NodeParts } from './deps.ts';
import { EpochReports } from './epoch-reports.ts';
import { LastEpoch } from './last-epoch.ts';
import { PeerRouter } from './peer-router.ts';
import {
  contactsOf,
  DISOWNED_MS,
  forgotten,
  isDisowned,
  isRefusal,
  noMemberSince,
  sendToMembers,
  stabilityOf,
} from './peers.ts';
import { rehearse } from './preflight.ts';
import { Rehearsal } from './preload.ts';
import { bringState, entranceTo, stateAt } from './state-transfer.ts';
import { Supervisor } from './supervisor.ts';

/**
 * Takes a node from epoch to epoch. One epoch is current at a time; the previous one keeps running while a slower peer
 * may need it.
 */
export class Epochs {
  readonly #parts: NodeParts;
  readonly #events: EpochsEvents;
  readonly #reports: EpochReports;
  readonly #rehearsal: Rehearsal;
  readonly #last: LastEpoch;
  readonly #router: PeerRouter;
  readonly #supervisor: Supervisor;
  /** Collects the members' signatures on each epoch's genesis. */
  readonly notary: Notary;
  #transport: Transport | null = null;
  #member: EpochMember | null = null;
  #catchUp: CatchUp | null = null;
  #offer: Entrance['offer'] = null;
  #invited: readonly ClusterMember[] = [];
  /**
   * The latest epoch that this node has stored as entered. The application state belongs to it even if loading it
   * failed.
   */
  #begun = 0;
  #entering = false;
  #excluded: HyperSyncError | null = null;
  /** The value of `#excluded` if removal was only inferred from peers' refusals. Such an exclusion can be lifted. */
  #disowned: HyperSyncError | null = null;
  #ended: HyperSyncError | null = null;

  constructor(parts: NodeParts, events: EpochsEvents) {
    this.#parts = parts;
    this.#events = events;
    this.#reports = new EpochReports(parts.self, events.emit);
    const { openRealm, storage } = parts;
    this.#rehearsal = new Rehearsal({ openRealm, openDisk: (epoch) => storage.openDisk(epoch) });
    this.#last = new LastEpoch(storage);
    this.notary = new Notary({
      self: parts.self,
      now: () => parts.time.monotonic(),
      later: (callback, ms) => void setTimeout(callback, ms).unref(),
      send: (to, message) => this.send(to, message),
      stability: () => stabilityOf(this.peers),
      certified: (certificate) => events.emit({ type: 'certificate', node: parts.self, certificate }),
    });
    this.#router = new PeerRouter({
      current: () => this.#member,
      previous: () => this.#last.member,
      catchUp: () => this.#catchUp,
      certifier: this.notary,
      reports: this.#reports,
      migration: events.peerMessage,
      epochAnnounced: () => this.#letPreviousGoSoon(),
    });
    this.#supervisor = new Supervisor({
      isCurrent: (member) => member === this.#member,
      restart: () => this.restart(),
      restartFailed: (member, error) => this.#onFailure(member, error),
    });
  }

  /** Resumes the latest stored epoch, bootstraps the first epoch, or waits to join. Then opens the transport. */
  async start(): Promise<void> {
    const { storage, founding, joins, network } = this.#parts;
    const known = await storage.latest();
    const entrance = known ?? (joins ? null : { beginning: founding, offer: null });
    if (known === null && entrance !== null) await storage.begin(entrance);
    this.#offer = entrance?.offer ?? null;
    const member = entrance === null ? null : await this.#load(entrance.beginning);
    const handlers: TransportHandlers = {
      message: (from, channel, bytes, lane) => this.#router.receive(from, channel, bytes, lane),
      suspicion: (peer, phi) => {
        this.#member?.driver.suspect(peer, phi);
        this.#events.news.tell();
      },
      changed: (peer) => this.#onPeer(peer),
      greeting: () => this.#catchUp?.greeting ?? null,
    };
    this.#transport = await orElse(network(handlers), async (error) => member?.end(error));
    if (member === null) this.#wait(founding);
    else this.#become(member);
  }

  /**
   * Starts the mechanism. It is separate from `start` so that all nodes of an embedded cluster can receive before any
   * of them sends.
   */
  async run(): Promise<void> {
    if (this.#member === null) return;
    const member = this.#member;
    const { number } = member.beginning.epoch;
    if (this.#parts.storage.lives.forgotten === number) return this.#forgot(number);
    const over = (): boolean => member !== this.#member || this.ended !== null;
    const options = { session: this.#chance() + 1, news: this.#events.news, over };
    // Offer our state even if the start fails: the mechanism will be restarted, and no other member may have a state to
    // offer.
    await member.run().finally(() => void bringState(member, this.#offer, options));
  }

  /** Connects to prospective members so that they can be asked about a migration. An empty list disconnects them. */
  invite(members: readonly ClusterMember[]): void {
    this.#invited = members;
    this.#connect();
  }

  /** Why the current mechanism is not running; null while it runs or the node is switching epochs. */
  get fault(): HyperSyncError | null {
    return this.#entering ? null : this.member.driver.ended;
  }

  /** Why this node no longer participates, because it was stopped or excluded; otherwise null. */
  get ended(): HyperSyncError | null {
    return this.#ended ?? this.#excluded;
  }

  /**
   * This node's member in the latest epoch that it has entered.
   *
   * @throws HS-2020 if it has entered none.
   */
  get member(): EpochMember {
    if (this.#member !== null) return this.#member;
    const what = this.#transport === null ? 'has not started' : 'is waiting to be added to the cluster';
    throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.#parts.self}" ${what}.`);
  }

  get isMember(): boolean {
    return this.#member !== null;
  }

  get peers(): readonly PeerState[] {
    return this.#transport?.peers() ?? [];
  }

  /** The leader that the mechanism last reported. */
  get leader(): NodeId | null {
    return this.#reports.leader;
  }

  /** What the other members have announced about their epochs. */
  get others(): Pick<CatchUp, 'behind' | 'agreement' | 'absenceOf'> {
    return this.#catchUp ?? { behind: [], agreement: {}, absenceOf: () => null };
  }

  async restart(): Promise<void> {
    await this.member.restart();
    this.#tellAll();
    this.#events.emit({ type: 'node-restarted', node: this.#parts.self });
  }

  /** Checks that this node could enter the epoch and preloads its mechanism. Throws the reason if it could not. */
  rehearse(epoch: Epoch): Promise<void> {
    return rehearse(epoch, this.#member, this.#parts, this.#rehearsal);
  }

  send(to: NodeId, message: PeerMessage): boolean {
    const lane = message.t === 'part' ? 'bulk' : 'control';
    return this.#transport?.send(to, PEER_CHANNEL, encodePeerMessage(message), lane) ?? false;
  }

  async end(reason: HyperSyncError, drainMs: number): Promise<void> {
    if (this.#ended !== null) return;
    this.#ended = reason;
    await this.#supervisor.stop();
    await Promise.all([this.#member?.end(reason), this.#last.member?.end(reason), this.#rehearsal.drop()]);
    await this.#transport?.close({ drainMs });
  }

  async #load(beginning: Beginning): Promise<EpochMember> {
    const { self, plugin, machine, keys, time, record } = this.#parts;
    const { epoch } = beginning;
    const member: EpochMember = new EpochMember(self, beginning, stateAt(beginning, machine), {
      plugin: plugin(epoch.mechanism),
      keys: keys(epoch.members),
      time,
      seed: this.#chance,
      remembersSince: this.#member?.remembersSince,
      openRealm: (wanted) => this.#rehearsal.openRealm(wanted),
      ...(record === undefined ? {} : { record }),
      openDisk: (number) => this.#rehearsal.openDisk(number),
      send: (to, bytes, lane) => sendToMembers(this.#transport, epoch, to, bytes, lane),
      events: this.#eventsOf(() => member),
    });
    // On failure, close what was opened so far, which would block the next attempt.
    await orElse(member.load(), (error) => member.end(error));
    return member;
  }

  #eventsOf(member: () => EpochMember): MemberEvents {
    const node = this.#parts.self;
    const { emit, news } = this.#events;
    return {
      decided: (decision, applied) => emit({ type: 'decision', node, decision, applied }),
      evidence: (report) => {
        this.notary.saw(report);
        this.#reports.evidence(report);
      },
      membership: (membership) => emit({ type: 'membership', node, membership }),
      sealed: (end) => this.#onSealed(member(), end),
      status: (status) => {
        if (member() === this.#member) this.#reports.status(status);
      },
      stepped: () => news.tell(),
      failed: (error) => this.#onFailure(member(), error),
    };
  }

  /**
   * Drops the previous epoch once all members have entered this one. It waits out a grace period first, because removed
   * members learn of their removal in the previous epoch.
   */
  #letPreviousGoSoon(): void {
    const present = this.#member;
    const isDue = (): boolean => present === this.#member && this.#ended === null;
    if (this.#catchUp?.behind.length === 0) setTimeout(() => isDue() && this.#letPreviousGo(), GRACE_MS).unref();
  }

  #onPeer(peer: PeerState): void {
    this.#events.emit({ type: 'peer', node: this.#parts.self, peer });
    if (peer.connected) {
      // A peer accepts this node, so it has not been removed after all.
      if (this.#excluded !== null && this.#excluded === this.#disowned) this.#excluded = null;
      this.#catchUp?.tell(peer.id);
      this.notary.tell(peer.id);
    } else if (isRefusal(peer)) setTimeout(() => this.#lookAround(), DISOWNED_MS).unref();
    this.#events.news.tell();
  }

  #lookAround(): void {
    if (this.#excluded !== null || !isDisowned(this.#member, this.peers)) return;
    this.#disowned = noMemberSince(this.#parts.self, null);
    this.#exclude(this.#disowned);
  }

  /**
   * Waits to join a first epoch. Until then, trusts the configured members within the configured mechanism's fault
   * bounds.
   */
  #wait({ epoch: { members, mechanism, config } }: Beginning): void {
    const { self, plugin } = this.#parts;
    this.invite(members);
    const peers = members.filter(({ id }) => id !== self);
    const none = { epoch: 0, record: '', digest: '', bytes: new Uint8Array() };
    this.#follow({ ...none, self, members: peers, config, faults: plugin(mechanism).descriptor.faults });
  }

  #follow(own: OwnEpoch): void {
    this.#catchUp ??= new CatchUp({
      now: () => this.#parts.time.monotonic() / 1000,
      later: (callback, ms) => void setTimeout(callback, ms).unref(),
      send: (to, message) => this.send(to, message),
      adopt: (from, bytes) => this.#adopt(from, bytes),
      lives: this.#parts.storage.lives,
      runs: () => this.#member?.driver.ended === null,
      forgot: (epoch) => this.#forgot(epoch),
    });
    this.#catchUp.enter(own);
  }

  async #adopt(from: NodeId, bytes: Uint8Array): Promise<boolean> {
    const beginning = await offeredBeginning(from, bytes, this.#parts, this.#rehearsal, this.#events.emit);
    if (beginning !== null) this.#enter(async () => ({ beginning, offer: null }));
    return beginning !== null;
  }

  #become(member: EpochMember): void {
    const own = ownEpoch(member);
    const { epoch, members } = own;
    const { mechanism } = member.beginning.epoch;
    const { self, plugin, keys } = this.#parts;
    this.#invited = [];
    this.#excluded = null;
    this.#reports.begin();
    this.#member = member;
    this.#connect();
    this.#follow(own);
    this.#letPreviousGoSoon();
    this.#tellAll();
    this.#router.epochEntered();
    this.#events.emit({ type: 'epoch', node: self, epoch, mechanism, convictions: member.beginning.convictions });
    const { module } = plugin(mechanism);
    const { record, digest: beginning } = own;
    this.notary.enter({ epoch, mechanism, record, beginning, members, plugin: module, keys: keys(members) });
    this.#events.news.tell();
  }

  #tellAll(): void {
    for (const { id } of this.peers) this.#catchUp?.tell(id);
  }

  /** Connects to the members of the current epoch, of the previous one while it runs, and to prospective members. */
  #connect(): void {
    const known = [this.#last.member, this.#member].flatMap((one) => one?.beginning.epoch.members ?? []);
    this.#transport?.connect(contactsOf([...known, ...this.#invited], this.#parts));
  }

  #onSealed(member: EpochMember, end: Sealed): void {
    this.#reports.sealed(end);
    this.#enter(async () => (member === this.#member ? entranceTo(member, end, this.#parts, this.#rehearsal) : null));
  }

  /**
   * Queues a transition to the epoch that `find` returns. It stores the genesis, loads the new mechanism and then
   * switches, so after a crash at any point the node resumes in either the old or the new epoch.
   */
  #enter(find: () => Promise<Entrance | null>): void {
    const change = async (): Promise<void> => {
      const entrance = await find();
      if (entrance === null || entrance.beginning.epoch.number < this.#begun) return;
      const { beginning } = entrance;
      const { number, members } = beginning.epoch;
      if (this.#ended !== null || number <= (this.#member?.beginning.epoch.number ?? 0)) return;
      if (!members.some(({ id }) => id === this.#parts.self))
        return this.#exclude(noMemberSince(this.#parts.self, number));
      await this.#parts.storage.begin(entrance);
      this.#begun = number;
      this.#offer = entrance.offer;
      const last = this.#member;
      // A member that missed the end of its epoch could still deliver decisions that the new genesis already includes,
      // so it is stopped.
      this.#entering = true;
      if (last?.sealed === false)
        await last.retire(new HyperSyncError(codes.clusterStopped, `The cluster has moved on to epoch ${number}.`));
      const entered = await this.#load(beginning);
      this.#letPreviousGo();
      this.#last.member = last?.sealed === true ? last : null;
      this.#become(entered);
      await this.run().catch((thrown: unknown) => this.#onFailure(entered, errorFrom(thrown)));
    };
    const failed = (thrown: unknown): void => {
      this.#fail(errorFrom(thrown));
      // The previous epoch has ended, so retrying is the only way forward. The cause, such as a full disk, may be
      // temporary.
      if (this.#parts.heals) this.#supervisor.scheduleTransition(() => this.#enter(find));
      else this.#catchUp?.missed();
    };
    this.#supervisor.enqueue(() =>
      change()
        .catch(failed)
        .finally(() => (this.#entering = false)),
    );
  }

  #forgot(epoch: number): void {
    const error = forgotten(this.#parts.self, epoch);
    this.#parts.storage.lives.noteForgotten(epoch);
    this.#member?.retire(error).catch((thrown: unknown) => this.#fail(errorFrom(thrown)));
    this.#exclude(error);
  }

  /** Stops serving clients, but stays connected for peers that still need the last epoch. */
  #exclude(error: HyperSyncError): void {
    if (this.#excluded !== null || this.#member === null) return;
    this.#excluded = error;
    this.#fail(error);
  }

  #letPreviousGo(): void {
    const isConnected = this.#last.member !== null;
    const present = this.#member?.beginning.epoch.number ?? 0;
    this.#last.drop(present).catch((thrown: unknown) => this.#fail(errorFrom(thrown)));
    if (isConnected) this.#connect();
  }

  #onFailure(member: EpochMember, error: HyperSyncError): void {
    if (member !== this.#member) return;
    this.#fail(error);
    this.#tellAll();
    if (this.#parts.heals) this.#supervisor.scheduleRestart(member);
  }

  readonly #chance = (): number => new DataView(this.#parts.random.bytes(4).buffer).getUint32(0);

  #fail(error: HyperSyncError): void {
    this.#events.emit({ type: 'node-failed', node: this.#parts.self, error });
    this.#events.news.tell();
  }
}
