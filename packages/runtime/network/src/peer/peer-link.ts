import { SUSPECT_PHI, type Lane } from '@hypersync/interface';
import type { ChunkExchange } from '../chunks/chunk-exchange.ts';
import type { Dialled } from '../grpc/dialer.ts';
import type { Call } from '../grpc/listener.ts';
import { DialBack } from './dial-back.ts';
import type { Duplicate } from './duplicate.ts';
import { FLAGS } from './frame.ts';
import { LaneLink, TIMED_OUT, type LaneContext, type LaneOwner } from './lane-link.ts';
import { PhiAccrual } from './phi-accrual.ts';
import type { SendQuota } from './send-quota.ts';
import { StallDetector, type CongestionEvidence } from './stall-detector.ts';
import { NOT_CONNECTED_YET, type PeerAddress, type PeerState, type TransportHandlers } from './transport.ts';

/** State shared by all links of a transport. */
export interface PeerContext extends LaneContext {
  readonly handlers: TransportHandlers;
  readonly chunks: ChunkExchange;
  readonly sendQuota: SendQuota;
  /** Interval between heartbeats, in microseconds. */
  readonly interval: number;
  /** Phi at which a peer is suspected. */
  readonly threshold: number;
  /** Returns the length of a pause of this process that `discountPause` has not been told of yet, in microseconds. */
  readonly pendingPause: () => number;
  /** Called when a peer violates the protocol. */
  fault(peer: PeerAddress, what: string): void;
  /** Called when the `congestion` of a link may have changed. */
  congestionChanged(): void;
}

/** Purpose of a connection: a lane, or a dial-back request (`knock` on the wire). */
export type Purpose = Lane | 'knock';

/** Fractions of the threshold whose crossing is reported to the `suspicion` handler. */
const STEPS = [1 / 8, 1 / 4, 1 / 2, 1, 2];

/** Dial-back requests without a connection after which the other of a peer's two addresses is tried. */
const REQUESTS_PER_ADDRESS = 2;

/** The number of refused processes that a link remembers. */
const MAX_REFUSED = 8;

const RESTARTED = 'the peer has restarted';
const STALLED =
  'data stopped arriving although both nodes run; the likely cause is a wrong MTU or a firewall that drops large packets';
/**
 * Whether a problem explains a disconnection better than an earlier stall does. Problems come from grpc-js and from
 * released peers, which give only text.
 */
const isDefinite = (problem: string): boolean => /HS-\d{4}|ECONNREFUSED|certificate/.test(problem);

/** Where messages wait for a slow link. */
export interface LinkCongestion {
  /** Whether this node or another has a backlog for the peer. */
  readonly toPeer: boolean;
  readonly fromPeer: boolean;
  /** Whether the congestion has lasted, so that packets may be getting lost. */
  readonly isSustained: boolean;
}

/** The link to one peer: its two lanes and its failure detector. */
export class PeerLink {
  readonly #context: PeerContext;
  readonly #lanes: Readonly<Record<Lane, LaneLink>>;
  readonly #detector: PhiAccrual;
  /** Null if this side dials. */
  readonly #dialBack: DialBack | null;
  peer: PeerAddress;
  /** The purposes whose next attempt uses the fallback address. */
  readonly #fallsBack = new Set<Purpose>();
  /** The address that the peer has named, while it is used in place of the known one. */
  #movedTo: string | null = null;
  #unansweredRequests = 0;
  /** When each process that has been refused as a duplicate first called. */
  readonly #refusedAt = new Map<string, number>();
  #heard = false;
  /** Whether a heartbeat has arrived on the current connection, so that the next interval is a valid sample. */
  #steady = false;
  #step = 0;
  #connected = false;
  #isOver = false;
  /** Whether the control lane, which feeds the failure detector, was up at the last change. */
  #controlWasUp = false;
  /** Whether the control lane has closed since the last heartbeat. The peer is suspected until the next one. */
  #isLost = false;
  #problem: string | null = NOT_CONNECTED_YET;
  readonly #stalls = { control: new StallDetector(), bulk: new StallDetector() };
  /**
   * What is known of the path. Unless it is `sound`, new connections must pass a probe.
   *
   * - `silent`: a connection has timed out.
   * - `stalling`: a lane has stalled, and the peer is being told.
   * - `stalled`: the lanes were closed for that, and neither is used until both are back.
   */
  #path: 'sound' | 'silent' | 'stalling' | 'stalled' = 'sound';
  #sentFlags = 0;
  #peerFlags = 0;
  #fragmentBytes = 0;

  /** @param dials Whether this side dials. */
  constructor(
    peer: PeerAddress,
    context: PeerContext,
    dials: boolean,
    dial: (peer: PeerAddress, purpose: Purpose, movedTo?: string | null) => Dialled,
  ) {
    this.peer = peer;
    this.#context = context;
    this.#detector = new PhiAccrual(context.interval, context.time.monotonic());
    const laneContext = { ...context, isEager: () => this.peer.isEager === true };
    const link = (lane: Lane): LaneLink =>
      new LaneLink(
        laneContext,
        this.#ownerOf(lane),
        dials ? () => dial(this.#nextTarget(lane), lane, this.#movedTo) : null,
      );
    this.#lanes = { control: link('control'), bulk: link('bulk') };
    const requestDial = (): Dialled => dial(this.#nextTarget('knock'), 'knock');
    this.#dialBack = dials ? null : new DialBack(laneContext, requestDial, (problem) => this.refuse(problem));
    this.#dialBack?.begin();
    this.#lanes.control.start();
    this.#lanes.bulk.start();
  }

  get state(): PeerState {
    const { control, bulk } = this.#lanes;
    const phi = this.#phi;
    return {
      id: this.peer.id,
      address: this.#movedTo ?? this.peer.address,
      connected: this.#connected,
      phi: this.#heard ? phi : Number.POSITIVE_INFINITY,
      suspected: this.#heard && phi >= this.#context.threshold,
      roundTrip: control.roundTrip,
      queued: control.queued + bulk.queued,
      dropped: control.dropped + bulk.dropped,
      problem: this.#problem,
    };
  }

  /** See `Transport.bulkProgress`. */
  get fragmentBytes(): number {
    return this.#fragmentBytes;
  }

  get congestion(): LinkCongestion {
    const now = this.#context.time.monotonic();
    const flags = this.#connected && this.#step <= STEPS.indexOf(1) ? this.#peerFlags : 0;
    return {
      toPeer: this.#hasBacklog || (flags & FLAGS.congested) !== 0,
      fromPeer: (flags & FLAGS.backlog) !== 0,
      isSustained: Object.values(this.#lanes).some(({ stream }) => stream?.backlog.isSustained(now)),
    };
  }

  /** Tells the peer whether this node has a backlog for it, and whether any member has one for this node. */
  announceCongestion(isCongested: boolean): void {
    const flags = (this.#hasBacklog ? FLAGS.backlog : 0) | (isCongested ? FLAGS.congested : 0);
    const { stream } = this.#lanes.control;
    if (flags === this.#sentFlags || stream === null || this.#path === 'stalling') return;
    this.#sentFlags = flags;
    stream.sendFlags(flags);
  }

  /** Whether the peer is disconnected because large packets do not seem to pass. */
  get isStalled(): boolean {
    return this.#problem === STALLED;
  }

  /** Sends large packets in both directions, so that the link stalls if the path drops them. */
  probe(): void {
    if (this.#connected) this.#lanes.bulk.stream?.probe();
  }

  /** Disconnects the peer if a lane has stalled. Must be called every `PROGRESS_CHECK_MS`. */
  checkProgress(congestion: CongestionEvidence): void {
    if (this.#path === 'stalling') return this.#closeStalled();
    const control = this.#lanes.control.stream;
    const bulk = this.#lanes.bulk.stream;
    if (control === null || bulk === null) return;

    const ofControl = this.#stalls.control.check(control.progress, bulk.progress, congestion);
    const ofBulk = this.#stalls.bulk.check(bulk.progress, control.progress, congestion);
    if (ofControl === 'waiting') bulk.sendMark();
    if (ofBulk === 'waiting') control.sendMark();
    control.markSent();
    bulk.markSent();
    if (ofControl !== 'stalled' && ofBulk !== 'stalled') return;

    this.#path = 'stalling';
    control.sendFlags(FLAGS.stalled);
    bulk.sendFlags(FLAGS.stalled);
  }

  send(channel: number, bytes: Uint8Array, lane: Lane): boolean {
    if (this.#path === 'stalled' || !this.#context.sendQuota.admit(this.peer.id, lane, bytes.length)) {
      this.#lanes[lane].dropped++;
      return false;
    }
    return this.#lanes[lane].send(channel, bytes, this.#context.handlers.greeting?.() ?? null);
  }

  accept(lane: Lane, call: Call, hangUp: () => void): void {
    this.#lanes[lane].accept(call, hangUp);
  }

  /**
   * Checks a call against the process that holds the link, and asks that process to prove that it still runs. Returns
   * null unless another process than the caller holds the link, and is not suspected.
   */
  checkCaller(process: string | null): Duplicate | null {
    const { connected, suspected } = this.state;
    const { control } = this.#lanes;
    if (process === null || !connected || suspected || !control.leadsElsewhere(process)) return null;
    if (this.#refusedAt.size >= MAX_REFUSED && !this.#refusedAt.has(process)) this.#refusedAt.clear();
    const firstCall = this.#refusedAt.getOrInsert(process, this.#context.time.monotonic());
    if (control.stream !== null && control.stream.answeredAt > firstCall) return 'proven';
    control.stream?.askWithNextBeat();
    return 'unproven';
  }

  /**
   * Handles a dial-back request by dialing both lanes immediately.
   * @param named Where the peer says that it listens.
   * @param process The process that asks, which replaces the connected one. `checkCaller` decides whether it may.
   */
  onDialBack(named: string | null = null, hasMoved = false, process: string | null = null): void {
    const { connected, suspected } = this.state;
    if (connected || suspected) this.#closeLanesExceptTo(process);
    // A live process has lost the link, and may be the one that listens at the known address.
    if (connected && !suspected && !this.#connected) this.#unansweredRequests = REQUESTS_PER_ADDRESS;
    const { address, fallbackAddress, mayMove = false } = this.peer;
    const isOnlyAddress = named === address && fallbackAddress === undefined;
    if ((mayMove || hasMoved) && !this.#connected) this.#chooseAddress(isOnlyAddress ? null : named);
    this.#lanes.control.dialNow();
    this.#lanes.bulk.dialNow();
  }

  /** Replaces what is known of the peer. Working connections are kept. */
  update(peer: PeerAddress): void {
    const before = this.peer;
    this.peer = peer;
    if (peer.address === before.address && peer.announcesMove === before.announcesMove) return;
    this.#movedTo = null;
    this.#fallsBack.clear();
    this.redirect((address) => peer.address !== before.address && address !== peer.address);
  }

  /** Restarts pending connection attempts after addresses have changed. Working connections are kept. */
  redirect(hasLeft: (address: string) => boolean): void {
    this.#lanes.control.redirect(hasLeft);
    this.#lanes.bulk.redirect(hasLeft);
    if (this.#connected || this.#isOver) return;
    this.#dialBack?.end();
    this.#dialBack?.begin();
  }

  /** Records that this node rejected the peer, or the peer rejected this node. */
  refuse(problem: string): void {
    if (!this.#connected) this.#changed(problem);
  }

  /** Discounts a pause of this process, in microseconds, from the peer's silence. */
  discountPause(duration: number): void {
    this.#detector.discountPause(this.#context.time.monotonic(), duration);
  }

  beat(): void {
    this.#lanes.control.beat();
    this.#lanes.bulk.beat();
  }

  /** Calls the `suspicion` handler if phi has crossed a step since the last check. */
  checkSuspicion(): void {
    const silence = this.#phi / this.#context.threshold;
    const share = this.#isLost ? Math.max(silence, 1) : silence;
    const step = STEPS.filter((value) => share >= value).length;
    if (step === this.#step) return;
    this.#step = step;
    this.#context.handlers.suspicion(this.peer.id, share * SUSPECT_PHI);
  }

  async end(): Promise<void> {
    this.#isOver = true;
    this.#dialBack?.end();
    await Promise.all([this.#lanes.control.end(), this.#lanes.bulk.end()]);
  }

  hangUp(problem: string): void {
    this.#lanes.control.hangUp(problem);
    this.#lanes.bulk.hangUp(problem);
  }

  /** The current suspicion level. After a pause, a caller may ask before the timer that discounts the pause has run. */
  get #phi(): number {
    const { time, pendingPause } = this.#context;
    return this.#detector.phi(time.monotonic() - pendingPause());
  }

  get #hasBacklog(): boolean {
    const now = this.#context.time.monotonic();
    return Object.values(this.#lanes).some(({ stream }) => stream?.backlog.isMoving(now));
  }

  /** A connection can outlast the peer's process, and would swallow messages until it times out. */
  #closeLanesExceptTo(process: string | null): void {
    for (const lane of Object.values(this.#lanes)) if (lane.leadsElsewhere(process)) lane.hangUp(RESTARTED);
  }

  #closeStalled(): void {
    this.#path = 'stalled';
    this.hangUp(STALLED);
  }

  #onFlags(flags: number): void {
    if ((flags & FLAGS.stalled) !== 0) return this.#closeStalled();
    if (flags === this.#peerFlags) return;
    this.#peerFlags = flags;
    this.#context.congestionChanged();
  }

  #onLaneLost(lane: Lane, problem: string): void {
    if (lane === 'control') {
      this.#steady = false;
      this.#sentFlags = 0;
      this.#peerFlags = 0;
    }
    if (this.#path === 'stalling') this.#closeStalled();
    else if (this.#path === 'sound' && problem === TIMED_OUT) this.#path = 'silent';
  }

  #nextTarget(purpose: Purpose): PeerAddress {
    const { fallbackAddress } = this.peer;
    if (fallbackAddress === undefined || this.#movedTo !== null) return this.peer;
    if (this.#fallsBack.delete(purpose)) return { ...this.peer, address: fallbackAddress };
    this.#fallsBack.add(purpose);
    return this.peer;
  }

  /**
   * Alternates between the known address and the address that the peer has named, which is useless behind a NAT or a
   * proxy.
   */
  #chooseAddress(named: string | null): void {
    const isItsTurn = Math.floor(this.#unansweredRequests / REQUESTS_PER_ADDRESS) % 2 === 1;
    this.#unansweredRequests++;
    const movedTo = isItsTurn ? named : null;
    if (movedTo === this.#movedTo) return;
    this.#movedTo = movedTo;
    this.redirect((address) => address !== movedTo);
  }

  #ownerOf(lane: Lane): LaneOwner {
    return {
      message: (channel, bytes) => this.#context.handlers.message(this.peer.id, channel, bytes, lane),
      heartbeat: () => {
        if (lane === 'control' && this.#path !== 'stalled' && this.#lanes.control.ready) this.#heartbeat();
      },
      flags: (flags) => this.#onFlags(flags),
      backlogChanged: () => this.#context.congestionChanged(),
      fragment: (bytes) => {
        if (lane === 'bulk') this.#fragmentBytes += bytes;
      },
      chunks: this.#context.chunks.forLane(this.peer.id, lane),
      isWatched: lane === 'control',
      needsProbe: () => this.#path !== 'sound',
      fault: (what) => this.#context.fault(this.peer, what),
      changed: (problem) => {
        if (problem === null) this.#closeLanesExceptTo(this.#lanes[lane].peerProcess);
        else this.#onLaneLost(lane, problem);
        this.#changed(problem);
      },
    };
  }

  /** The first heartbeat after a reconnect is not a valid sample of the peer's interval. */
  #heartbeat(): void {
    const now = this.#context.time.monotonic();
    if (this.#steady) this.#detector.heartbeat(now);
    else this.#detector.resume(now);
    this.#heard = this.#steady = true;
    this.#isLost = false;
    this.checkSuspicion();
  }

  #changed(cause: string | null): void {
    const followsStall = this.#path === 'stalled' && cause !== null && !isDefinite(cause);
    const problem = followsStall ? STALLED : cause;
    const controlIsUp = this.#lanes.control.ready;
    if (this.#controlWasUp && !controlIsUp) {
      this.#isLost = true;
      this.checkSuspicion();
    }
    this.#controlWasUp = controlIsUp;
    const connected = this.#lanes.control.ready && this.#lanes.bulk.ready;
    if (connected) {
      this.#path = 'sound';
      this.#dialBack?.end();
    } else if (!this.#isOver) this.#dialBack?.begin();
    if (connected === this.#connected && (connected || problem === null || problem === this.#problem)) return;
    if (connected) {
      this.#fallsBack.clear();
      this.#unansweredRequests = 0;
    } else if (this.#connected) this.#movedTo = null;
    this.#connected = connected;
    this.#problem = connected ? null : (problem ?? this.#problem ?? 'only one of two lanes is connected');
    this.#context.handlers.changed(this.state);
  }
}
