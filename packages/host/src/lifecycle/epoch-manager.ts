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

/** Leads a node from epoch to epoch: one mechanism at a time, the last one kept while a peer may need it. */
export class Epochs {
  readonly #parts: NodeParts;
  readonly #events: EpochsEvents;
  readonly #reports: EpochReports;
  readonly #rehearsal: Rehearsal;
  readonly #last: LastEpoch;
  readonly #router: PeerRouter;
  readonly #supervisor: Supervisor;
  /** Has the members sign how each epoch began. */
  readonly notary: Notary;
  #transport: Transport | null = null;
  #member: EpochMember | null = null;
  #catchUp: CatchUp | null = null;
  #offer: Entrance['offer'] = null;
  #invited: readonly ClusterMember[] = [];
  /** The latest epoch that was entered, or tried to: the application's state is its own from then on. */
  #begun = 0;
  #entering = false;
  #excluded: HyperSyncError | null = null;
  /** The exclusion that was only concluded from others' silence and refusals. */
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

  /** Goes on in the epoch that this node was in last, founds the cluster's first, or waits to be let in. */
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

  /** After `start`, once every member of an embedded cluster can receive. */
  async run(): Promise<void> {
    if (this.#member === null) return;
    const member = this.#member;
    const { number } = member.beginning.epoch;
    if (this.#parts.storage.lives.forgotten === number) return this.#forgot(number);
    const over = (): boolean => member !== this.#member || this.ended !== null;
    const options = { session: this.#chance() + 1, news: this.#events.news, over };
    // Also where it fails: it is healed, and nobody else may have a state to offer.
    await member.run().finally(() => void bringState(member, this.#offer, options));
  }

  /** So that members who are to come can be asked; an empty list takes it back. */
  invite(members: readonly ClusterMember[]): void {
    this.#invited = members;
    this.#connect();
  }

  /** Why the present mechanism does not run; null while it does, and on the way into the next epoch. */
  get fault(): HyperSyncError | null {
    return this.#entering ? null : this.member.driver.ended;
  }

  /** Why this node takes part in nothing any more; null while it does. */
  get ended(): HyperSyncError | null {
    return this.#ended ?? this.#excluded;
  }

  /** This node's part in the present epoch, after its end the last one. Throws HS-2020 while there is none. */
  get member(): EpochMember {
    if (this.#member !== null) return this.#member;
    const what = this.#transport === null ? 'has not started' : 'waits to be let into the cluster';
    throw new HyperSyncError(codes.nodeNotRunning, `${this.#parts.self} ${what}.`);
  }

  get isMember(): boolean {
    return this.#member !== null;
  }

  get peers(): readonly PeerState[] {
    return this.#transport?.peers() ?? [];
  }

  /** As the mechanism last said. */
  get leader(): NodeId | null {
    return this.#reports.leader;
  }

  /** What the other members say of where they are. */
  get others(): Pick<CatchUp, 'behind' | 'agreement' | 'absenceOf'> {
    return this.#catchUp ?? { behind: [], agreement: {}, absenceOf: () => null };
  }

  async restart(): Promise<void> {
    await this.member.restart();
    this.#tellAll();
    this.#events.emit({ type: 'node-restarted', node: this.#parts.self });
  }

  /** Makes ready to go on so, or throws what speaks against it. */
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
    // What it has opened by then would be in the way of the next attempt.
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

  /** When all members are here. Not at once: who is no member any more learns it in the last epoch. */
  #letPreviousGoSoon(): void {
    const present = this.#member;
    const isDue = (): boolean => present === this.#member && this.#ended === null;
    if (this.#catchUp?.behind.length === 0) setTimeout(() => isDue() && this.#letPreviousGo(), GRACE_MS).unref();
  }

  #onPeer(peer: PeerState): void {
    this.#events.emit({ type: 'peer', node: this.#parts.self, peer });
    if (peer.connected) {
      // Somebody knows it after all.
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

  /** Of no epoch yet: whom the configuration names is believed, as far as its mechanism would. */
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

  /** To the members of this epoch, and of the last while it is kept. */
  #connect(): void {
    const known = [this.#last.member, this.#member].flatMap((one) => one?.beginning.epoch.members ?? []);
    this.#transport?.connect(contactsOf([...known, ...this.#invited], this.#parts));
  }

  #onSealed(member: EpochMember, end: Sealed): void {
    this.#reports.sealed(end);
    this.#enter(async () => (member === this.#member ? entranceTo(member, end, this.#parts, this.#rehearsal) : null));
  }

  /** Durable first, then the new mechanism, then the switch: a crash at any point goes on from the one or the other. */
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
      // One that missed the end of its epoch is still given decisions, which the new beginning holds already.
      this.#entering = true;
      if (last?.sealed === false)
        await last.retire(new HyperSyncError(codes.clusterStopped, `The cluster is in epoch ${number}.`));
      const entered = await this.#load(beginning);
      this.#letPreviousGo();
      this.#last.member = last?.sealed === true ? last : null;
      this.#become(entered);
      await this.run().catch((thrown: unknown) => this.#onFailure(entered, errorFrom(thrown)));
    };
    const failed = (thrown: unknown): void => {
      this.#fail(errorFrom(thrown));
      // The epoch before is over: without this one there is none. A full disk has room again, some time.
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

  /** Serves nobody any more, but stays for peers who still need the last epoch. */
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
