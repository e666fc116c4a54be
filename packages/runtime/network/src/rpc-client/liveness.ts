/** Interval at which a connection is checked. */
export const LIVENESS_CHECK_MS = 500;

/** A node answers the keepalive pings, so a connection that is silent for this long is dead. */
const SILENT_MS = 5000;
/** Fewer bytes than this between two checks may be only pings. */
const MIN_PROGRESS_BYTES = 1024;
/** A smaller request does not hold up a ping noticeably. */
const LARGE_REQUEST_BYTES = 32 * 1024;
/** An upload shows no progress to its sender, so it is assumed to move at 512 kbit/s, for a limited time. */
const UPLOAD_BYTES_PER_MS = 64;
const MAX_UPLOAD_MS = 20_000;

/**
 * Tells a slow connection from a dead one. A ping waits behind the large messages in either direction, so any arriving
 * byte counts as its answer. Checks are counted instead of time, so a pause of this process is not held against a node.
 */
export class Liveness {
  /** The sizes of the large requests without a reply, by ID. */
  readonly #uploads = new Map<number, number>();
  #uploadingMs = 0;
  #silentMs = 0;
  #bytesRead = 0;
  #hasReply = false;

  sent(id: number, bytes: number): void {
    if (bytes < LARGE_REQUEST_BYTES) return;
    if (this.#uploads.size === 0) this.#uploadingMs = 0;
    this.#uploads.set(id, bytes);
  }

  answered(id: number): void {
    this.#hasReply = true;
    if (this.#uploads.size > 0 && this.#uploads.delete(id)) this.#uploadingMs = 0;
  }

  /** Returns `transferring` while a large message is on its way. */
  check(bytesRead: number): 'alive' | 'transferring' | 'dead' {
    const arrived = bytesRead - this.#bytesRead;
    const isDownloading = arrived >= MIN_PROGRESS_BYTES && !this.#hasReply;
    const [oldest = 0] = this.#uploads.values();
    this.#uploadingMs += LIVENESS_CHECK_MS;
    const isUploading = this.#uploadingMs <= Math.min(MAX_UPLOAD_MS, oldest / UPLOAD_BYTES_PER_MS);

    this.#bytesRead = bytesRead;
    this.#hasReply = false;
    this.#silentMs = arrived > 0 || isUploading ? 0 : this.#silentMs + LIVENESS_CHECK_MS;
    if (this.#silentMs >= SILENT_MS) return 'dead';
    return isDownloading || isUploading ? 'transferring' : 'alive';
  }
}
