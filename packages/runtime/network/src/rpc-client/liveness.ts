import type { Traffic } from '../grpc/dialer.ts';
import { ArrivalMeter, SAMPLE_MS } from '../rpc/progress.ts';

/** A node answers the keepalive pings, so a connection that is silent for this long is dead. */
const SILENT_MS = 5000;
/** Node.js reads nothing from an HTTP/2 connection during a write, which the kernel may take in steps of a megabyte. */
const BLOCKED_MS = 15_000;
/** A transfer does not show in every sample. */
const CONGESTED_MS = 5000;

/**
 * Tells a slow connection from a dead one. A ping waits behind the large messages in either direction, so any arriving
 * byte counts as its answer. Checks are counted instead of time, so a pause of this process is not held against a node.
 */
export class Liveness {
  readonly #traffic: Traffic;
  readonly #replies: ArrivalMeter;
  #previous: Traffic = { bytesRead: 0, bytesUnsent: 0 };
  #hasReceipt = false;
  #silentMs = 0;
  #sinceTransferMs = Number.POSITIVE_INFINITY;

  constructor(traffic: Traffic) {
    this.#traffic = traffic;
    this.#replies = new ArrivalMeter(traffic);
  }

  /** Whether a new request or its reply is likely to wait behind a large message. */
  get isCongested(): boolean {
    return this.#sinceTransferMs < CONGESTED_MS;
  }

  received(frame: Uint8Array): void {
    this.#replies.noteFrame();
    if (frame.length === 0) this.#hasReceipt = true;
  }

  /** To be called every `SAMPLE_MS`. Returns `transferring` if a large message has made progress. */
  check(): 'alive' | 'transferring' | 'dead' {
    const { bytesRead, bytesUnsent } = this.#traffic;
    const isDownloading = this.#replies.sample();
    const isUploading = this.#hasReceipt || bytesUnsent !== this.#previous.bytesUnsent;
    const isTransferring = isDownloading || isUploading;
    const isSilent = !isTransferring && bytesRead === this.#previous.bytesRead;

    this.#previous = { bytesRead, bytesUnsent };
    this.#hasReceipt = false;
    this.#silentMs = isSilent ? this.#silentMs + SAMPLE_MS : 0;
    this.#sinceTransferMs = isTransferring ? 0 : this.#sinceTransferMs + SAMPLE_MS;
    if (this.#silentMs >= (bytesUnsent > 0 ? BLOCKED_MS : SILENT_MS)) return 'dead';
    return isTransferring ? 'transferring' : 'alive';
  }
}
