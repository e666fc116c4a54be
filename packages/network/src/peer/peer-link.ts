import { SUSPECT_PHI, type Lane } from '@hypersync/interface';
import type { Dialled } from '../grpc/dialer.ts';
import type { Call } from '../grpc/listener.ts';
import { Knocking } from './dial-back.ts';
import { LaneLink, type LaneContext, type LaneOwner } from './lane-link.ts';
import { PhiAccrual } from './phi-accrual.ts';
import type { PeerAddress, PeerState, TransportHandlers } from './transport.ts';

export interface PeerContext extends LaneContext {
  readonly handlers: TransportHandlers;
  /** Microseconds between heartbeats. */
  readonly interval: number;
  /** The phi from which a peer counts as suspect. */
  readonly threshold: number;
  /** A peer broke the protocol. */
  fault(peer: PeerAddress, what: string): void;
}

/** What a connection is for: to ask the peer to dial, where that is its part. */
export type Purpose = Lane | 'knock';

/** Shares of the threshold that are told when phi crosses them. */
const STEPS = [1 / 8, 1 / 4, 1 / 2, 1, 2];

/** One peer: its two lanes, and what is known of its health. */
export class PeerLink {
  readonly #context: PeerContext;
  readonly #lanes: Readonly<Record<Lane, LaneLink>>;
  readonly #detector: PhiAccrual;
  /** Null where this side dials. */
  readonly #knocking: Knocking | null;
  /** An address that changes counts from the next attempt on. */
  peer: PeerAddress;
  #heard = false;
  /** Heard on this connection already: the next silence counts. */
  #steady = false;
  #step = 0;
  #connected = false;
  #isOver = false;
  /** Over the lane of the heartbeats. */
  #couldHear = false;
  #problem: string | null = 'not connected so far';

  /** `dials`: this side does, and not the peer. */
  constructor(
    peer: PeerAddress,
    context: PeerContext,
    dials: boolean,
    dial: (peer: PeerAddress, purpose: Purpose) => Dialled,
  ) {
    this.peer = peer;
    this.#context = context;
    this.#detector = new PhiAccrual(context.interval, context.time.monotonic());
    const link = (lane: Lane): LaneLink =>
      new LaneLink(context, this.#ownerOf(lane), dials ? () => dial(this.peer, lane) : null);
    this.#lanes = { control: link('control'), bulk: link('bulk') };
    const knock = (): Dialled => dial(this.peer, 'knock');
    this.#knocking = dials ? null : new Knocking(context, knock, (problem) => this.refuse(problem));
    this.#knocking?.begin();
    this.#lanes.control.start();
    this.#lanes.bulk.start();
  }

  get state(): PeerState {
    const { control, bulk } = this.#lanes;
    const phi = this.#detector.phi(this.#context.time.monotonic());
    return {
      ...this.peer,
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

  /** The peer cannot dial by itself, or would not know yet that it can. */
  knocked(): void {
    this.#lanes.control.hurry();
    this.#lanes.bulk.hurry();
  }

  /** Addresses have changed. Connections that work stay. */
  redirect(hasLeft: (address: string) => boolean): void {
    this.#lanes.control.redirect(hasLeft);
    this.#lanes.bulk.redirect(hasLeft);
    if (this.#connected || this.#isOver) return;
    this.#knocking?.end();
    this.#knocking?.begin();
  }

  /** The peer came and was refused, or refuses us. */
  refuse(problem: string): void {
    if (!this.#connected) this.#changed(problem);
  }

  /** For so many microseconds nobody could be heard here. */
  excuse(duration: number): void {
    this.#detector.excuse(this.#context.time.monotonic(), duration);
  }

  beat(): void {
    this.#lanes.control.beat();
    this.#lanes.bulk.beat();
  }

  /** Tells the owner when phi has crossed a step since the last look. */
  watch(): void {
    const share = this.#detector.phi(this.#context.time.monotonic()) / this.#context.threshold;
    const step = STEPS.filter((value) => share >= value).length;
    if (step === this.#step) return;
    this.#step = step;
    this.#context.handlers.suspicion(this.peer.id, share * SUSPECT_PHI);
  }

  async end(): Promise<void> {
    this.#isOver = true;
    this.#knocking?.end();
    await Promise.all([this.#lanes.control.end(), this.#lanes.bulk.end()]);
  }

  hangUp(problem: string): void {
    this.#lanes.control.hangUp(problem);
    this.#lanes.bulk.hangUp(problem);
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

  /** The first after an absence says nothing about the peer's rhythm. */
  #heartbeat(): void {
    const now = this.#context.time.monotonic();
    if (this.#steady) this.#detector.heartbeat(now);
    else this.#detector.resume(now);
    this.#heard = this.#steady = true;
    this.watch();
  }

  #changed(problem: string | null): void {
    const canHear = this.#lanes.control.ready;
    if (this.#couldHear && !canHear) this.#context.handlers.suspicion(this.peer.id, SUSPECT_PHI);
    this.#couldHear = canHear;
    const connected = this.#lanes.control.ready && this.#lanes.bulk.ready;
    if (connected) this.#knocking?.end();
    else if (!this.#isOver) this.#knocking?.begin();
    if (connected === this.#connected && (connected || problem === null || problem === this.#problem)) return;
    this.#connected = connected;
    this.#problem = connected ? null : (problem ?? this.#problem ?? 'half connected');
    this.#context.handlers.changed(this.state);
  }
}
