import { SUSPECT_PHI, type Lane } from '@hypersync/interface';
import type { Dialled } from '../grpc/dialer.ts';
import type { Call } from '../grpc/listener.ts';
import { DialBack } from './dial-back.ts';
import { LaneLink, type LaneContext, type LaneOwner } from './lane-link.ts';
import { PhiAccrual } from './phi-accrual.ts';
import type { PeerAddress, PeerState, TransportHandlers } from './transport.ts';

export interface PeerContext extends LaneContext {
  readonly handlers: TransportHandlers;
  /** Interval between heartbeats, in microseconds. */
  readonly interval: number;
  /** Phi at which a peer is suspected. */
  readonly threshold: number;
  /** Returns the length of a pause of this process that `discountPause` has not been told of yet, in microseconds. */
  readonly pendingPause: () => number;
  /** Called when a peer violates the protocol. */
  fault(peer: PeerAddress, what: string): void;
}

/** Purpose of a connection: a lane, or a dial-back request (`knock` on the wire). */
export type Purpose = Lane | 'knock';

/** Fractions of the threshold whose crossing is reported to the `suspicion` handler. */
const STEPS = [1 / 8, 1 / 4, 1 / 2, 1, 2];

/** Dial-back requests without a connection after which the other of a peer's two addresses is tried. */
const REQUESTS_PER_ADDRESS = 2;

/** The link to one peer: its two lanes and its failure detector. */
export class PeerLink {
  readonly #context: PeerContext;
  readonly #lanes: Readonly<Record<Lane, LaneLink>>;
  readonly #detector: PhiAccrual;
  /** Null if this side dials. */
  readonly #dialBack: DialBack | null;
  /** A changed address takes effect at the next connection attempt. */
  peer: PeerAddress;
  /** The address that the peer has named, while it is used in place of the known one. */
  #movedTo: string | null = null;
  #unansweredRequests = 0;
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
  #problem: string | null = 'not connected yet';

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
    const link = (lane: Lane): LaneLink =>
      new LaneLink(context, this.#ownerOf(lane), dials ? () => dial(this.peer, lane, this.#movedTo) : null);
    this.#lanes = { control: link('control'), bulk: link('bulk') };
    const requestDial = (): Dialled => dial(this.peer, 'knock');
    this.#dialBack = dials ? null : new DialBack(context, requestDial, (problem) => this.refuse(problem));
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

  send(channel: number, bytes: Uint8Array, lane: Lane): boolean {
    return this.#lanes[lane].send(channel, bytes, this.#context.handlers.greeting?.() ?? null);
  }

  accept(lane: Lane, call: Call, hangUp: () => void): void {
    this.#lanes[lane].accept(call, hangUp);
  }

  /** Handles a dial-back request by dialing both lanes immediately. `named` is where the peer says that it listens. */
  onDialBack(named: string | null = null): void {
    if (this.peer.mayMove === true && !this.#connected) this.#chooseAddress(named === this.peer.address ? null : named);
    this.#lanes.control.dialNow();
    this.#lanes.bulk.dialNow();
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

  /** The two addresses take turns, because the named one is useless behind a NAT or a proxy. */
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
        if (lane === 'control') this.#heartbeat();
      },
      fault: (what) => this.#context.fault(this.peer, what),
      changed: (problem) => {
        if (lane === 'control' && problem !== null) this.#steady = false;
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

  #changed(problem: string | null): void {
    const controlIsUp = this.#lanes.control.ready;
    if (this.#controlWasUp && !controlIsUp) {
      this.#isLost = true;
      this.checkSuspicion();
    }
    this.#controlWasUp = controlIsUp;
    const connected = this.#lanes.control.ready && this.#lanes.bulk.ready;
    if (connected) this.#dialBack?.end();
    else if (!this.#isOver) this.#dialBack?.begin();
    if (connected === this.#connected && (connected || problem === null || problem === this.#problem)) return;
    if (connected) this.#unansweredRequests = 0;
    else if (this.#connected) this.#movedTo = null;
    this.#connected = connected;
    this.#problem = connected ? null : (problem ?? this.#problem ?? 'only one of two lanes is connected');
    this.#context.handlers.changed(this.state);
  }
}
