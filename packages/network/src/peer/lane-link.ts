import { Metadata, status, type StatusObject } from '@grpc/grpc-js';
import { errorFrom, type Random } from '@hypersync/base';
import { retryDelay } from '../primitives/backoff.ts';
import type { FrameStream } from '../grpc/frame-writer.ts';
import { plainReason, type Dialled } from '../grpc/dialer.ts';
import type { Call } from '../grpc/listener.ts';
import { LaneStream, type LaneListener } from './lane-stream.ts';
import type { TransportTime } from '../primitives/time.ts';
import type { Greeting } from './transport.ts';

/** What every lane of a transport shares. */
export interface LaneContext {
  readonly time: TransportTime;
  readonly random: Random;
  readonly limits: { readonly queueBytes: number; readonly messageBytes: number };
}

export interface LaneOwner extends LaneListener {
  /** The lane opened (null) or was lost, or could not be opened: why, for people. */
  changed(problem: string | null): void;
}

/** Heartbeats without a frame from the other side after which a connection is given up for a new one. */
const SILENT_BEATS = 10;

interface Connection {
  readonly lane: LaneStream;
  /** Both sides have agreed to talk. */
  ready: boolean;
  /** Heartbeats that it has lasted. */
  age: number;
  /** The last one that was sent over it. */
  greeted: Greeting | null;
  hangUp(): void;
}

/** One lane to one peer through all its connections, one at a time. Whoever dials does so again when one is lost. */
export class LaneLink {
  readonly #context: LaneContext;
  readonly #owner: LaneOwner;
  readonly #dial: (() => Dialled) | null;
  #connection: Connection | null = null;
  /** Where it has dialled last. */
  #address = '';
  #attempt = 0;
  #cancelRetry = (): void => {};
  #ended: (() => void) | null = null;
  /** Messages not sent, or lost in the queue of a connection that ended. */
  dropped = 0;

  /** `dial`: null where the peer dials. */
  constructor(context: LaneContext, owner: LaneOwner, dial: (() => Dialled) | null) {
    this.#context = context;
    this.#owner = owner;
    this.#dial = dial;
  }

  start(): void {
    if (this.#dial !== null) this.#open(this.#dial);
  }

  /** The peer is there: not after the usual wait, but now. */
  hurry(): void {
    if (this.#connection !== null || this.#ended !== null || this.#dial === null) return;
    this.#cancelRetry();
    this.#open(this.#dial);
  }

  /** Gives up an attempt at an address that the peer has left: nothing may ever answer there. */
  redirect(hasLeft: (address: string) => boolean): void {
    if (this.#dial === null || this.ready || !hasLeft(this.#address)) return;
    this.#attempt = 0;
    this.hangUp('the peer has moved');
    this.hurry();
  }

  get ready(): boolean {
    return this.#connection?.ready ?? false;
  }

  get queued(): number {
    return this.#connection?.lane.queued ?? 0;
  }

  get roundTrip(): number | null {
    return this.#connection?.lane.roundTrip ?? null;
  }

  send(channel: number, bytes: Uint8Array, greeting: Greeting | null): boolean {
    const connection = this.#connection;
    const allowed = bytes.length <= this.#context.limits.messageBytes && connection?.ready === true;
    const sent = allowed && greet(connection, greeting) && connection.lane.send(channel, bytes);
    if (!sent) this.dropped++;
    return sent;
  }

  /** The peer dialled: if it has done so before, that connection is dead to it. */
  accept(call: Call, hangUp: () => void): void {
    this.hangUp('the peer connected again');
    const connection = this.#begin(call, hangUp);
    call.once('end', () => call.end());
    call.once('close', () => this.#over(connection, 'the peer closed the connection'));
    call.sendMetadata(new Metadata());
    this.#ready(connection);
  }

  /** To be called once per heartbeat interval. */
  beat(): void {
    const connection = this.#connection;
    if (connection === null) return;
    connection.age++;
    const silent = connection.ready ? connection.lane.unheard : connection.age;
    if (silent >= SILENT_BEATS) this.hangUp('nothing was heard for too long');
    else if (connection.ready) connection.lane.beat();
  }

  hangUp(problem: string): void {
    const connection = this.#connection;
    if (connection === null) return;
    this.#over(connection, problem);
    connection.hangUp();
  }

  /** No more connections after this one. Resolves when what was queued has left and the peer knows. */
  async end(): Promise<void> {
    this.#cancelRetry();
    const ended = new Promise<void>((resolve) => (this.#ended = resolve));
    if (this.#connection?.ready !== true) this.hangUp('closed');
    this.#connection?.lane.end();
    if (this.#connection !== null) await ended;
  }

  #open(dial: () => Dialled): void {
    try {
      const { address, stream, close } = dial();
      this.#address = address;
      const connection = this.#begin(stream, close);
      stream.once('metadata', () => this.#ready(connection));
      stream.once('status', ({ code, details }: StatusObject) => {
        this.#over(connection, code === status.OK ? 'the peer closed the connection' : plainReason(details));
        close();
      });
    } catch (error) {
      this.#lost(errorFrom(error).message);
    }
  }

  #begin(stream: FrameStream, hangUp: () => void): Connection {
    const { time, limits } = this.#context;
    const lane: LaneStream = new LaneStream(stream, time, limits, {
      message: (channel, bytes) => {
        // What a connection still brings after its end would pass for words of whoever greeted on the next.
        if ((this.#connection?.lane ?? lane) === lane) this.#owner.message(channel, bytes);
      },
      heartbeat: () => this.#owner.heartbeat(),
      fault: (what) => {
        this.#owner.fault(what);
        this.hangUp(`the peer sent ${what}`);
      },
    });
    this.#connection = { lane, ready: false, age: 0, greeted: null, hangUp };
    return this.#connection;
  }

  #ready(connection: Connection): void {
    if (this.#connection !== connection) return;
    connection.ready = true;
    connection.lane.beat();
    this.#owner.changed(null);
  }

  #over(connection: Connection, problem: string): void {
    if (this.#connection !== connection) return;
    this.#connection = null;
    this.dropped += connection.lane.unsent;
    // One that lasted begins a new series of attempts.
    if (connection.ready && connection.age > SILENT_BEATS) this.#attempt = 0;
    this.#lost(problem);
  }

  #lost(problem: string): void {
    const { time, random } = this.#context;
    const dial = this.#dial;
    if (this.#ended !== null) this.#ended();
    else if (dial !== null) {
      const at = time.monotonic() + retryDelay(this.#attempt++, random) * 1000;
      this.#cancelRetry = time.wake(at, () => this.#open(dial));
    }
    this.#owner.changed(problem);
  }
}

/** False when it is due and there is no room for it. */
function greet(connection: Connection, greeting: Greeting | null): boolean {
  if (greeting === null || greeting === connection.greeted) return true;
  if (!connection.lane.send(greeting.channel, greeting.bytes)) return false;
  connection.greeted = greeting;
  return true;
}
