import { Metadata, status, type StatusObject } from '@grpc/grpc-js';
import { errorFrom, type Random } from '@hypersync/base';
import type { LaneChunks } from '../chunks/chunk-exchange.ts';
import { retryDelay } from '../primitives/backoff.ts';
import type { FrameStream } from '../grpc/frame-writer.ts';
import { plainReason, type Dialled } from '../grpc/dialer.ts';
import type { Call } from '../grpc/listener.ts';
import { LaneStream, type LaneListener } from './lane-stream.ts';
import type { TransportTime } from '../primitives/time.ts';
import type { HandshakeMessage } from './transport.ts';
import type { DuplicateLimits } from './duplicate-filter.ts';

/** State shared by all lanes of a transport. */
export interface LaneContext {
  readonly time: TransportTime;
  readonly random: Random;
  /** The random ID of this transport, by which peers tell it from earlier processes of the node. */
  readonly process: string;
  /** See `PeerAddress.isEager`. */
  readonly isEager?: () => boolean;
  readonly limits: DuplicateLimits & { readonly queueBytes: number; readonly messageBytes: number };
}

/** The link to a peer, as one of its lanes sees it. */
export interface LaneOwner extends LaneListener {
  /** Called with null when the lane opens, and with a human-readable reason when it is lost or cannot be opened. */
  changed(problem: string | null): void;
  /** Whether a new connection must show that large packets pass before it is used. */
  needsProbe(): boolean;
  /** Whether the lane's heartbeats feed the failure detector. */
  readonly isWatched: boolean;
  readonly chunks: LaneChunks;
}

/** The header of a call, and of its answer, that names the sender's process. Releases before 0.5.0 omit it. */
export const PROCESS_HEADER = 'hypersync-process';

/** The `problem` of a connection that has been silent for too long. */
export const TIMED_OUT = 'the connection timed out';

/** Heartbeat intervals without an incoming frame after which a connection is replaced. */
const SILENT_BEATS = 10;

interface Connection {
  readonly lane: LaneStream;
  /** Whether both sides have accepted the connection. */
  ready: boolean;
  /** The process at the other end; null if it has not named itself. */
  peerProcess: string | null;
  /** Age in heartbeat intervals. */
  age: number;
  /** The last handshake message sent on this connection. */
  sentHandshake: HandshakeMessage | null;
  hangUp(): void;
}

/**
 * One lane to one peer, across successive connections. The dialing side reconnects with backoff when a connection is
 * lost.
 */
export class LaneLink {
  readonly #context: LaneContext;
  readonly #owner: LaneOwner;
  readonly #dial: (() => Dialled) | null;
  #connection: Connection | null = null;
  /** The address dialed last. */
  #address = '';
  #attempt = 0;
  #cancelRetry = (): void => {};
  #ended: (() => void) | null = null;
  /** Number of messages that were rejected, or were still queued when a connection ended. */
  dropped = 0;

  /** @param dial Null if the peer is the dialing side. */
  constructor(context: LaneContext, owner: LaneOwner, dial: (() => Dialled) | null) {
    this.#context = context;
    this.#owner = owner;
    this.#dial = dial;
  }

  start(): void {
    if (this.#dial !== null) this.#open(this.#dial);
  }

  /** Dials immediately, skipping the backoff, because the peer is known to be up. */
  dialNow(): void {
    if (this.#connection !== null || this.#ended !== null || this.#dial === null) return;
    this.#cancelRetry();
    this.#open(this.#dial);
  }

  /** Abandons a connection attempt to an address that the peer has left, where nothing may ever answer. */
  redirect(hasLeft: (address: string) => boolean): void {
    if (this.#dial === null || this.ready || !hasLeft(this.#address)) return;
    this.#attempt = 0;
    this.hangUp('the peer changed its address');
    this.dialNow();
  }

  get ready(): boolean {
    return this.#connection?.ready ?? false;
  }

  /** Whether the lane is open to a process other than the given one. It is false if either process is unnamed. */
  leadsElsewhere(process: string | null): boolean {
    return process !== null && (this.peerProcess ?? process) !== process;
  }

  get peerProcess(): string | null {
    return this.#connection?.peerProcess ?? null;
  }

  /** The stream of the current connection, once that is ready. */
  get stream(): LaneStream | null {
    return this.#connection?.ready === true ? this.#connection.lane : null;
  }

  get queued(): number {
    return this.#connection?.lane.queued ?? 0;
  }

  get roundTrip(): number | null {
    return this.#connection?.lane.roundTrip ?? null;
  }

  send(channel: number, bytes: Uint8Array, handshake: HandshakeMessage | null): boolean {
    const connection = this.#connection;
    const allowed = bytes.length <= this.#context.limits.messageBytes && connection?.ready === true;
    const sent = allowed && sendHandshake(connection, handshake) && connection.lane.send(channel, bytes);
    if (!sent) this.dropped++;
    return sent;
  }

  /** Accepts a connection from the peer. It replaces any earlier one, which the peer evidently considers dead. */
  accept(call: Call, hangUp: () => void): void {
    this.hangUp('the peer reconnected');
    const connection = this.#begin(call, hangUp);
    call.once('end', () => call.end());
    call.once('close', () => this.#onClosed(connection, 'the peer closed the connection'));
    const answer = new Metadata();
    answer.set(PROCESS_HEADER, this.#context.process);
    call.sendMetadata(answer);
    this.#onAccepted(connection, call.metadata);
  }

  /** Must be called once per heartbeat interval. */
  beat(): void {
    const connection = this.#connection;
    if (connection === null) return;
    connection.age++;
    const silent = connection.ready ? connection.lane.silentBeats : connection.age;
    if (silent >= SILENT_BEATS) this.hangUp(TIMED_OUT);
    else if (connection.ready) connection.lane.beat(this.#owner.isWatched);
  }

  hangUp(problem: string): void {
    const connection = this.#connection;
    if (connection === null) return;
    this.#onClosed(connection, problem);
    connection.hangUp();
  }

  /** Stops reconnecting. Resolves when the queue is drained and the peer has seen the stream end. */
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
      stream.once('metadata', (answer: Metadata) => this.#onAccepted(connection, answer));
      stream.once('status', ({ code, details }: StatusObject) => {
        this.#onClosed(connection, code === status.OK ? 'the peer closed the connection' : plainReason(details));
        close();
      });
    } catch (error) {
      this.#lost(errorFrom(error).message);
    }
  }

  #begin(stream: FrameStream, hangUp: () => void): Connection {
    const { time, limits } = this.#context;
    const listener: LaneListener = {
      message: (channel, bytes) => {
        // Drop late messages from a replaced connection: they would be interpreted under the handshake of the new one.
        if ((this.#connection?.lane ?? lane) === lane) this.#owner.message(channel, bytes);
      },
      heartbeat: () => this.#owner.heartbeat(),
      flags: (flags) => {
        if (this.#connection?.lane === lane) this.#owner.flags(flags);
      },
      backlogChanged: () => this.#owner.backlogChanged(),
      fragment: (bytes) => this.#owner.fragment(bytes),
      fault: (what) => {
        this.#owner.fault(what);
        this.hangUp(`the peer sent ${what}`);
      },
    };
    const lane: LaneStream = new LaneStream(stream, time, limits, listener, this.#owner.chunks);
    this.#connection = { lane, ready: false, peerProcess: null, age: 0, sentHandshake: null, hangUp };
    return this.#connection;
  }

  #onAccepted(connection: Connection, headers: Metadata): void {
    connection.peerProcess = processIn(headers);
    if (this.#owner.needsProbe()) connection.lane.sendProbe(() => this.#ready(connection));
    else this.#ready(connection);
  }

  #ready(connection: Connection): void {
    if (this.#connection !== connection) return;
    connection.ready = true;
    connection.lane.beat(this.#owner.isWatched);
    this.#owner.changed(null);
  }

  #onClosed(connection: Connection, problem: string): void {
    if (this.#connection !== connection) return;
    this.#connection = null;
    this.dropped += connection.lane.unsent;
    // A connection that stayed up long enough resets the backoff.
    if (connection.ready && connection.age > SILENT_BEATS) this.#attempt = 0;
    this.#lost(problem);
  }

  #lost(problem: string): void {
    const { time, random } = this.#context;
    const dial = this.#dial;
    if (this.#ended !== null) this.#ended();
    else if (dial !== null) {
      const at = time.monotonic() + retryDelay(this.#attempt++, random, this.#context.isEager?.()) * 1000;
      this.#cancelRetry = time.wake(at, () => this.#open(dial));
    }
    this.#owner.changed(problem);
  }
}

/** Returns the sender's process ID from the headers of a call or its answer, or null if the sender omits it. */
export function processIn(headers: Metadata): string | null {
  return headers.get(PROCESS_HEADER)[0]?.toString() ?? null;
}

/** Sends the handshake message unless this connection already has. Returns false if the queue has no space for it. */
function sendHandshake(connection: Connection, handshake: HandshakeMessage | null): boolean {
  if (handshake === null || handshake === connection.sentHandshake) return true;
  if (!connection.lane.send(handshake.channel, handshake.bytes)) return false;
  connection.sentHandshake = handshake;
  return true;
}
