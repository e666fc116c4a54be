import type { Socket } from 'node:net';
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
import type { CredentialSource, Presented } from '../tls/credential-source.ts';
import { checkNodeIdentity, serverIdOf } from '../tls/member-identity.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import { RECEIPTS_HEADER, SAMPLE_MS } from '../rpc/progress.ts';
import { Liveness } from './liveness.ts';
import {
  findMisconfiguration,
  isMisconfigured,
  misconfigurationError,
  probeMisconfiguration,
} from './misconfiguration.ts';

/** Where and how a {@link ClientLink} connects. */
export interface LinkOptions {
  readonly addresses: readonly string[];
  readonly token?: string;
  readonly time?: TransportTime;
  readonly random?: Random;
  readonly onProgress?: () => void;
}

/** Receives the events of a {@link ClientLink}. */
export interface LinkOwner {
  /** Called when a connection is up and `writer` is set. */
  opened(): void;
  /** Called when the node accepts a newer certificate than the connection has. The owner should call `reconnect`. */
  renewed(): void;
  /** Receives a frame. Throwing on a malformed frame closes the connection. */
  received(frame: Uint8Array): void;
  /** Called when the connection ends. The link reconnects. */
  lost(error: HyperSyncError): void;
  /** Called each time every address has failed in turn. The link keeps retrying. */
  unreachable(error: HyperSyncError): void;
}

/** Dial timeout when there are several addresses. It doubles with each round, to allow for slow machines. */
const FIRST_DIAL_MS = 2_000;
/**
 * How often the link looks for a renewed certificate, and how long it waits after it has tried a renewed certificate.
 */
const RENEWAL = { checkMs: 2000, retryMs: 30_000 } as const;

/** Maintains a connection to one of several nodes, trying them in the given order. */
export class ClientLink {
  readonly #options: LinkOptions;
  readonly #tls: CredentialSource | null;
  readonly #owner: LinkOwner;
  readonly #time: TransportTime;
  writer: BatchWriter | null = null;
  address: string | null = null;
  /** Identifies the node of the latest connection; see `serverIdOf`. */
  node: string | null = null;
  /** The size of the largest request that the node of the latest connection accepts. */
  maxRequestBytes: number = UNDECLARED_REQUEST_BYTES;
  #liveness: Liveness | null = null;
  /** The credentials of the latest connection. */
  #presented: Presented | null = null;
  #checkRenewalAt = 0;
  #probe: Dialled | null = null;
  #next = 0;
  /** Number of consecutive failed dials. */
  #failures = 0;
  /** Why each address has failed in the current round. */
  #round: HyperSyncError[] = [];
  #hasConnected = false;
  /** Ends the connection, the dial or the wait for one. The requests in flight get `cause` instead of gRPC's reason. */
  #cancel: (cause?: HyperSyncError) => void = () => {};
  #closed = false;

  constructor(options: LinkOptions, tls: CredentialSource | null, owner: LinkOwner) {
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
  leave(cause?: HyperSyncError): void {
    if (this.address === null) return;
    const code = cause?.code === codes.noQuorum ? cause.code : codes.connectionLost;
    this.#cancel(new HyperSyncError(code, `${this.address}: ${cause?.message ?? 'The client has left this node.'}`));
  }

  /** Connects to the same node again. */
  reconnect(): void {
    this.#next--;
    this.#cancel(errorOf(this.address ?? '', 'The client is changing to its renewed certificate.'));
  }

  close(): void {
    this.#closed = true;
    this.#cancel();
  }

  #dial(): void {
    const { addresses } = this.#options;
    const address = addresses[this.#next++ % addresses.length] ?? '';
    try {
      this.#presented = this.#tls?.() ?? null;
      this.#follow(address, this.#call(address, this.#presented));
    } catch (error) {
      this.#failed(errorFrom(error));
    }
  }

  #call(address: string, tls: Presented | null): Dialled {
    const { token = tls?.token } = this.#options;
    const { host } = parseAddress(address);
    return dial({
      address,
      tls,
      mismatch: (shown) => {
        this.node = serverIdOf(shown);
        return checkNodeIdentity(host, shown, tls?.cert as string | undefined);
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
    const dialMs = this.#dialMs;
    const cancelLimit = this.#time.wake(this.#time.monotonic() + dialMs * 1000, () =>
      cancel(errorOf(address, `The node did not answer within ${dialMs / 1000} s.`)),
    );
    let checks: NodeJS.Timeout | undefined;
    let ownCause: HyperSyncError | undefined;
    const cancel = (cause?: HyperSyncError): void => {
      ownCause ??= cause;
      cancelLimit();
      clearInterval(checks);
      this.#endProbe();
      close();
    };
    this.#cancel = cancel;
    stream.once('metadata', (metadata) => {
      cancelLimit();
      this.maxRequestBytes = declaredFrameBytes(metadata, UNDECLARED_REQUEST_BYTES);
      this.writer = writer;
      this.address = address;
      this.#failures = 0;
      this.#round = [];
      this.#hasConnected = true;
      this.#checkRenewalAt = 0;
      this.#liveness = new Liveness(traffic);
      checks = setInterval(() => this.#superviseConnection(socket()), SAMPLE_MS).unref();
      this.#owner.opened();
    });
    stream.on('data', (frame: Buffer) => {
      this.#liveness?.received(frame);
      try {
        this.#owner.received(plainView(frame));
      } catch {
        // The owner only decodes the frame and settles promises, so any error means that the frame is malformed.
        cancel(errorOf(address, 'The node has sent a malformed frame.'));
      }
    });
    stream.once('status', ({ details }) => {
      this.#cancel();
      const open = this.writer !== null;
      this.writer = null;
      this.address = null;
      if (this.#closed) return;
      if (!open)
        return ownCause === undefined ? void this.#diagnose(address, plainReason(details)) : this.#failed(ownCause);
      const error = ownCause ?? errorOf(address, plainReason(details));
      // If the files hold a newer certificate, a refusal of the old certificate is worth a retry.
      const isOutdated = error.code === codes.clientUnauthenticated && this.#renewal() !== null;
      this.#owner.lost(isOutdated ? new HyperSyncError(codes.connectionLost, error.message) : error);
      this.#dialLater(0);
    });
  }

  /** Reports a failed dial with its cause. */
  async #diagnose(address: string, reason: string): Promise<void> {
    const error = errorOf(address, reason);
    if (error.code !== codes.connectionLost) return this.#failed(error);
    const mistake =
      this.#tls === null && !this.#hasConnected
        ? await probeMisconfiguration(reason, 'client_address', parseAddress(address))
        : findMisconfiguration(reason, 'client_address');
    if (!this.#closed) this.#failed(mistake === null ? error : misconfigurationError(address, mistake));
  }

  #superviseConnection(socket: Socket | null): void {
    const verdict = this.#liveness?.check();
    if (verdict === 'transferring') this.#options.onProgress?.();
    if (verdict === 'dead') socket?.destroy();
    else if (this.#time.monotonic() >= this.#checkRenewalAt) this.#probeRenewal();
  }

  /** Returns the current credentials if their certificate or token is not the connection's, and otherwise null. */
  #renewal(): Presented | null {
    const tls = this.#tls?.() ?? null;
    return tls?.cert === this.#presented?.cert && tls?.token === this.#presented?.token ? null : tls;
  }

  /**
   * Tries a renewed certificate on a second connection, so that a bad certificate does not end a working connection.
   */
  #probeRenewal(): void {
    const tls = this.#renewal();
    this.#checkRenewalAt = this.#time.monotonic() + (tls === null ? RENEWAL.checkMs : RENEWAL.retryMs) * 1000;
    this.#endProbe();
    if (tls === null || this.address === null) return;
    const probe = (this.#probe = this.#call(this.address, tls));
    probe.stream.resume().once('metadata', () => {
      if (this.#probe !== probe) return;
      this.#endProbe();
      this.#owner.renewed();
    });
  }

  #endProbe(): void {
    this.#probe?.close();
    this.#probe = null;
  }

  get #dialMs(): number {
    const { length } = this.#options.addresses;
    const rounds = Math.floor(this.#failures / length);
    return length === 1 ? LIMITS.handshakeMs : Math.min(LIMITS.handshakeMs, FIRST_DIAL_MS * 2 ** rounds);
  }

  /** Tries the next address, and backs off after a full round. */
  #failed(error: HyperSyncError): void {
    const { addresses } = this.#options;
    this.#round.push(error);
    if (++this.#failures % addresses.length !== 0) return this.#dial();
    this.#owner.unreachable(errorOfRound(this.#round.splice(0), this.#hasConnected));
    this.#dialLater(this.#failures / addresses.length);
  }

  #dialLater(attempt: number): void {
    const delay = clientRetryDelay(attempt, this.#options.random ?? systemRandom);
    this.#cancel = this.#time.wake(this.#time.monotonic() + delay * 1000, () => this.#dial());
  }
}

/** Converts a stream's status text to an error. Released nodes send their error code only at the start of this text. */
function errorOf(address: string, reason: string): HyperSyncError {
  const [, code = '', message = ''] = /^(HS-\d{4}): (.*)$/s.exec(reason) ?? [];
  if (describeError(code) !== null) return new HyperSyncError(code as ErrorCode, `${address}: ${message}`);
  return new HyperSyncError(codes.connectionLost, `${address}: ${reason}`);
}

/**
 * Returns the error for a round in which every address has failed. The error ends the caller's retries if a node has
 * refused the client, or if every address is misconfigured. A client that has connected before keeps retrying, because
 * its settings have worked.
 */
function errorOfRound(errors: readonly HyperSyncError[], hasConnected: boolean): HyperSyncError {
  const refusal = errors.find(({ code }) => code === codes.clientUnauthenticated);
  if (refusal !== undefined) return refusal;
  const failures = errors.filter(({ code }) => code === codes.connectionLost);
  if (failures.length === 0) return errors.at(-1)!;

  const { hint, details } = failures.find(isMisconfigured) ?? failures[0]!;
  const isFinal = !hasConnected && failures.every(isMisconfigured);
  const causes = errors.map(({ message }) => (message.endsWith('.') ? message : `${message}.`));
  return new HyperSyncError(codes.connectionLost, causes.join(' '), { hint, details: isFinal ? details : {} });
}
