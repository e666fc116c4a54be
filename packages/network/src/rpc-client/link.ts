import { checkServerIdentity, type SecureContextOptions } from 'node:tls';
import { codes, describeError, errorFrom, HyperSyncError, LIMITS, systemRandom } from '@hypersync/base';
import type { ErrorCode, Random } from '@hypersync/base';
import { parseAddress } from '../primitives/address.ts';
import { retryDelay } from '../primitives/backoff.ts';
import { BatchWriter } from '../rpc/batch-writer.ts';
import { ANSWER_BYTES, CLIENT_METHOD } from '../rpc/messages.ts';
import { plainView } from '../grpc/frame-writer.ts';
import { dial, plainReason, type Dialled } from '../grpc/dialer.ts';
import { nodeOf } from '../tls/identity.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';

export interface LinkOptions {
  readonly addresses: readonly string[];
  readonly token?: string;
  readonly time?: TransportTime;
  readonly random?: Random;
}

export interface LinkOwner {
  /** There is a `writer` now. */
  opened(): void;
  /** Throws for bytes that are none of ours; the connection is ended then. */
  received(frame: Uint8Array): void;
  /** The connection ended; another is looked for. */
  lost(error: HyperSyncError): void;
  /** Every address was tried in vain since the last connection. It goes on trying. */
  unreachable(error: HyperSyncError): void;
}

/** How long an address may take while there are others; doubled with each round, for machines that are only slow. */
const FIRST_DIAL_MS = 2_000;

/** A connection to one of several nodes at a time, tried in the order given. */
export class ClientLink {
  readonly #options: LinkOptions;
  readonly #tls: SecureContextOptions | null;
  readonly #owner: LinkOwner;
  readonly #time: TransportTime;
  writer: BatchWriter | null = null;
  address: string | null = null;
  /** Whom the certificate of the latest connection names. */
  node: string | null = null;
  #next = 0;
  /** Addresses tried in vain, in a row. */
  #failures = 0;
  #cancel = (): void => {};
  #closed = false;

  constructor(options: LinkOptions, tls: SecureContextOptions | null, owner: LinkOwner) {
    this.#options = options;
    this.#tls = tls;
    this.#owner = owner;
    this.#time = options.time ?? systemTime;
    // Later: the owner is still being made.
    this.#cancel = this.#time.wake(this.#time.monotonic(), () => this.#dial());
  }

  /** On to the next address, as if the connection had been lost. */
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
      // A certificate of the cluster's authority that names a node is good wherever it runs.
      mismatch: (shown) => {
        this.node = nodeOf(shown.subjectaltname);
        return this.node === null ? checkServerIdentity(host, shown) : undefined;
      },
      path: CLIENT_METHOD,
      metadata: token === undefined ? {} : { authorization: `Bearer ${token}` },
      frameBytes: ANSWER_BYTES,
      keepalive: true,
    });
  }

  #follow(address: string, { stream, close }: Dialled): void {
    const writer = new BatchWriter(stream);
    const cancelLimit = this.#time.wake(this.#time.monotonic() + this.#dialMs * 1000, close);
    this.#cancel = () => {
      cancelLimit();
      close();
    };
    stream.once('metadata', () => {
      cancelLimit();
      [this.writer, this.address, this.#failures] = [writer, address, 0];
      this.#owner.opened();
    });
    stream.on('data', (frame: Buffer) => {
      try {
        this.#owner.received(plainView(frame));
      } catch {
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

  get #dialMs(): number {
    const { length } = this.#options.addresses;
    const rounds = Math.floor(this.#failures / length);
    return length === 1 ? LIMITS.handshakeMs : Math.min(LIMITS.handshakeMs, FIRST_DIAL_MS * 2 ** rounds);
  }

  /** On to the next address; after all of them, a pause. */
  #failed(error: HyperSyncError): void {
    const { addresses } = this.#options;
    if (++this.#failures % addresses.length !== 0) return this.#dial();
    this.#owner.unreachable(error);
    this.#dialLater(this.#failures / addresses.length);
  }

  #dialLater(attempt: number): void {
    const delay = retryDelay(attempt, this.#options.random ?? systemRandom);
    this.#cancel = this.#time.wake(this.#time.monotonic() + delay * 1000, () => this.#dial());
  }
}

/** Refusals of a node begin with their code. */
function errorOf(address: string, reason: string): HyperSyncError {
  const [, code = '', message = ''] = /^(HS-\d{4}): (.*)$/s.exec(reason) ?? [];
  if (describeError(code) !== null) return new HyperSyncError(code as ErrorCode, `${address}: ${message}`);
  const hint = MISTAKES.find(([sign]) => sign.test(reason))?.[1];
  return new HyperSyncError(codes.connectionLost, `${address}: ${reason}`, hint === undefined ? {} : { hint });
}

/** What waiting does not mend, by the words of the libraries below. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [
    /certificate in certificate chain|unable to verify|unable to get (local )?issuer/,
    'The authority (ca) is not that of this cluster: take its ca.crt.',
  ],
  [
    /does not implement the method|wrong version number|packet length too long|HTTP\/?1/,
    'That is no client_address: look into node.yaml of a node.',
  ],
];
