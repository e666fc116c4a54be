import type { Socket } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import { codes, describeError, errorFrom, HyperSyncError, LIMITS, systemRandom } from '@hypersync/base';
import type { ErrorCode, Random } from '@hypersync/base';
import { parseAddress } from '../primitives/address.ts';
import { clientRetryDelay } from '../primitives/backoff.ts';
import { BatchWriter } from '../rpc/batch-writer.ts';
import {
  CLIENT_METHOD,
  declaredFrameBytes,
  FRAME_BYTES_HEADER,
  MAX_REPLY_BYTES,
  UNDECLARED_REQUEST_BYTES,
} from '../rpc/messages.ts';
import { plainView } from '../grpc/frame-writer.ts';
import { dial, plainReason, type Dialled } from '../grpc/dialer.ts';
import { checkNodeIdentity, serverIdOf } from '../tls/member-identity.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import { RECEIPTS_HEADER, SAMPLE_MS } from '../rpc/progress.ts';
import { Liveness } from './liveness.ts';

export interface LinkOptions {
  readonly addresses: readonly string[];
  readonly token?: string;
  readonly time?: TransportTime;
  readonly random?: Random;
  readonly onProgress?: () => void;
}

export interface LinkOwner {
  /** Called when a connection is up and `writer` is set. */
  opened(): void;
  /** Receives a frame. Throwing on a malformed frame closes the connection. */
  received(frame: Uint8Array): void;
  /** Called when the connection ends. The link reconnects. */
  lost(error: HyperSyncError): void;
  /** Called each time every address has failed in turn. The link keeps retrying. */
  unreachable(error: HyperSyncError): void;
}

/** Dial timeout when there are several addresses. It doubles with each round, to allow for slow machines. */
const FIRST_DIAL_MS = 2_000;

/** Maintains a connection to one of several nodes, trying them in the given order. */
export class ClientLink {
  readonly #options: LinkOptions;
  readonly #tls: SecureContextOptions | null;
  readonly #owner: LinkOwner;
  readonly #time: TransportTime;
  writer: BatchWriter | null = null;
  address: string | null = null;
  /** Identifies the node of the latest connection; see `serverIdOf`. */
  node: string | null = null;
  /** The size of the largest request that the node of the latest connection accepts. */
  maxRequestBytes: number = UNDECLARED_REQUEST_BYTES;
  #liveness: Liveness | null = null;
  #next = 0;
  /** Number of consecutive failed dials. */
  #failures = 0;
  #cancel = (): void => {};
  #closed = false;

  constructor(options: LinkOptions, tls: SecureContextOptions | null, owner: LinkOwner) {
    this.#options = options;
    this.#tls = tls;
    this.#owner = owner;
    this.#time = options.time ?? systemTime;
    // Deferred, because the owner is still being constructed.
    this.#cancel = this.#time.wake(this.#time.monotonic(), () => this.#dial());
  }

  get isCongested(): boolean {
    return this.#liveness?.isCongested === true;
  }

  /** Moves on to the next address, as if the connection had been lost. */
  leave(): void {
    if (this.writer !== null) this.#cancel();
  }

  close(): void {
    this.#closed = true;
    this.#cancel();
  }

  #dial(): void {
    const { addresses } = this.#options;
    const address = addresses[this.#next++ % addresses.length] ?? '';
    try {
      this.#follow(address, this.#call(address));
    } catch (error) {
      this.#failed(errorFrom(error));
    }
  }

  #call(address: string): Dialled {
    const { token } = this.#options;
    const { host } = parseAddress(address);
    return dial({
      address,
      tls: this.#tls,
      mismatch: (shown) => {
        this.node = serverIdOf(shown);
        return checkNodeIdentity(host, shown, this.#tls?.cert as string | undefined);
      },
      path: CLIENT_METHOD,
      metadata: {
        [RECEIPTS_HEADER]: '1',
        [FRAME_BYTES_HEADER]: String(MAX_REPLY_BYTES),
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
      },
      frameBytes: MAX_REPLY_BYTES,
      keepalive: true,
    });
  }

  #follow(address: string, { stream, socket, traffic, close }: Dialled): void {
    const writer = new BatchWriter(stream);
    const cancelLimit = this.#time.wake(this.#time.monotonic() + this.#dialMs * 1000, close);
    let checks: NodeJS.Timeout | undefined;
    this.#cancel = () => {
      cancelLimit();
      clearInterval(checks);
      close();
    };
    stream.once('metadata', (metadata) => {
      cancelLimit();
      this.maxRequestBytes = declaredFrameBytes(metadata, UNDECLARED_REQUEST_BYTES);
      [this.writer, this.address, this.#failures] = [writer, address, 0];
      this.#liveness = new Liveness(traffic);
      checks = setInterval(() => this.#check(socket()), SAMPLE_MS).unref();
      this.#owner.opened();
    });
    stream.on('data', (frame: Buffer) => {
      this.#liveness?.received(frame);
      try {
        this.#owner.received(plainView(frame));
      } catch {
        // The frame is malformed. Closing the stream fails the pending requests.
        close();
      }
    });
    stream.once('status', ({ details }) => {
      this.#cancel();
      const open = this.writer !== null;
      [this.writer, this.address] = [null, null];
      if (this.#closed) return;
      const error = errorOf(address, plainReason(details));
      if (!open) return this.#failed(error);
      this.#owner.lost(error);
      this.#dialLater(0);
    });
  }

  #check(socket: Socket | null): void {
    const verdict = this.#liveness?.check();
    if (verdict === 'transferring') this.#options.onProgress?.();
    if (verdict === 'dead') socket?.destroy();
  }

  get #dialMs(): number {
    const { length } = this.#options.addresses;
    const rounds = Math.floor(this.#failures / length);
    return length === 1 ? LIMITS.handshakeMs : Math.min(LIMITS.handshakeMs, FIRST_DIAL_MS * 2 ** rounds);
  }

  /** Tries the next address, and backs off after a full round. */
  #failed(error: HyperSyncError): void {
    const { addresses } = this.#options;
    if (++this.#failures % addresses.length !== 0) return this.#dial();
    this.#owner.unreachable(error);
    this.#dialLater(this.#failures / addresses.length);
  }

  #dialLater(attempt: number): void {
    const delay = clientRetryDelay(attempt, this.#options.random ?? systemRandom);
    this.#cancel = this.#time.wake(this.#time.monotonic() + delay * 1000, () => this.#dial());
  }
}

/** Converts a stream's status text to an error. Rejections by a node start with their error code. */
function errorOf(address: string, reason: string): HyperSyncError {
  const [, code = '', message = ''] = /^(HS-\d{4}): (.*)$/s.exec(reason) ?? [];
  if (describeError(code) !== null) return new HyperSyncError(code as ErrorCode, `${address}: ${message}`);
  const hint = HINTS.find(([sign]) => sign.test(reason))?.[1];
  return new HyperSyncError(codes.connectionLost, `${address}: ${reason}`, hint === undefined ? {} : { hint });
}

/** Hints for configuration errors, matched on the messages of the TLS and gRPC libraries. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /certificate in certificate chain|unable to verify|unable to get (local )?issuer/,
    'The CA certificate (ca) does not belong to this cluster. Use the ca.crt of the cluster.',
  ],
  [
    /does not implement the method|wrong version number|packet length too long|HTTP\/?1/,
    'This address does not serve clients. Use the client_address from the node.yaml of a node.',
  ],
];
