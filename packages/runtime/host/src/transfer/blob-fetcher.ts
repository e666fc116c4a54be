import type { NodeId } from '@hypersync/interface';
import { refOf, type BlobRef, type CheckpointLog } from '@hypersync/state';
import type { TransferMessage } from '../epoch/transfer-messages.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import { CHUNK_BYTES, PartialBlob } from './partial-blob.ts';
import { Silence } from './silence.ts';

const POLL_MS = 250;
/** After this long without a byte, the request is repeated. After `GIVE_UP_MS`, another peer is asked. */
const RESEND_MS = 2000;
const GIVE_UP_MS = 15_000;
/** A link that needs longer than this for a whole chunk carries less than 10 Mbit/s. */
const SLOW_CHUNK_MS = 400;
/** The time for a smaller chunk says more about the round trip than about the rate. */
const MIN_SAMPLE_BYTES = CHUNK_BYTES / 4;

export interface TransferPeers {
  readonly send: (to: NodeId, message: TransferMessage) => boolean;
  readonly connected: () => readonly NodeId[];
  /** Returns a number that changes while a large message from the peer is arriving. */
  readonly progress: (from: NodeId) => number;
}

/** One attempt to fetch the blobs of one checkpoint. */
export interface Attempt {
  readonly head: string;
  readonly signal: AbortSignal;
  /** Peers that timed out or sent wrong data. */
  readonly unreliable: Set<NodeId>;
}

/**
 * Downloads, verifies and stores blobs. Another peer continues where one has stopped. Over a slow link it asks for one
 * chunk at a time and saves each, so other messages wait behind one chunk at most, and a restart loses no more.
 */
export class BlobFetcher {
  readonly #log: CheckpointLog;
  readonly #peers: TransferPeers;
  readonly #notifier = new ChangeNotifier();
  readonly #downloads = new Map<string, PartialBlob>();
  /** The requested chunks by peer, blob and offset. The value is null until the chunk has arrived. */
  readonly #requested = new Map<string, Uint8Array | null>();
  /** The number of blobs being fetched from each peer. */
  readonly #busy = new Map<NodeId, number>();
  /** Whether the last chunk from each peer was slow. */
  readonly #isSlow = new Map<NodeId, boolean>();
  #isLinkFast = false;

  constructor(log: CheckpointLog, peers: TransferPeers) {
    this.#log = log;
    this.#peers = peers;
  }

  /** Returns how much of a blob this node has. */
  bytesOf(ref: BlobRef): number {
    return this.#log.has(ref) ? ref.size : (this.#downloads.get(ref.hash)?.length ?? 0);
  }

  receive(from: NodeId, { blob, offset, bytes }: Extract<TransferMessage, { t: 'blob' }>): void {
    const key = chunkKey(from, blob, offset);
    if (this.#requested.has(key)) this.#requested.set(key, bytes);
    this.#notifier.notify();
  }

  /** Stores a blob unless it is stored already. Returns false if no peer provides it. */
  async fetch(ref: BlobRef, attempt: Attempt): Promise<boolean> {
    const { signal } = attempt;
    if (this.#log.damaged.has(ref.hash)) await this.#log.repairLocally(ref);
    while (!this.#log.has(ref) && !this.#mayStart(ref)) {
      await this.#notifier.next(POLL_MS);
      signal.throwIfAborted();
    }
    if (this.#log.has(ref)) return true;

    const blob = new PartialBlob(this.#log, ref);
    const wake = (): void => this.#notifier.notify();
    this.#downloads.set(ref.hash, blob);
    signal.addEventListener('abort', wake);
    try {
      await blob.load();
      return await this.#fetchFromAny(blob, attempt);
    } finally {
      signal.removeEventListener('abort', wake);
      this.#downloads.delete(ref.hash);
      wake();
    }
  }

  #mayStart({ hash, size }: BlobRef): boolean {
    return !this.#downloads.has(hash) && (this.#isLinkFast || size < MIN_SAMPLE_BYTES || this.#downloads.size === 0);
  }

  async #fetchFromAny(blob: PartialBlob, attempt: Attempt): Promise<boolean> {
    const load = (peer: NodeId): number => this.#busy.get(peer) ?? 0;
    const slowness = (peer: NodeId): number => Number(this.#isSlow.get(peer) ?? false);
    for (const tried = new Set<NodeId>(); !this.#log.has(blob.ref);) {
      attempt.signal.throwIfAborted();
      const candidates = this.#peers.connected().filter((peer) => !tried.has(peer) && !attempt.unreliable.has(peer));
      const [peer] = candidates.sort((a, b) => slowness(a) - slowness(b) || load(a) - load(b));
      if (peer === undefined) return false;
      tried.add(peer);
      this.#busy.set(peer, load(peer) + 1);
      await this.#fetchFrom(peer, blob, attempt).finally(() => this.#busy.set(peer, load(peer) - 1));
    }
    return true;
  }

  async #fetchFrom(peer: NodeId, blob: PartialBlob, attempt: Attempt): Promise<void> {
    const isOnlySource = blob.length === 0;
    while (blob.nextChunkBytes > 0) {
      if (!this.#isLinkFast) await blob.save();
      const chunk = await this.#request(peer, blob, attempt);
      if (chunk?.length !== blob.nextChunkBytes) {
        if (chunk?.length !== 0) attempt.unreliable.add(peer);
        return attempt.signal.aborted ? undefined : blob.save();
      }
      blob.append(chunk);
    }

    const isIntact = refOf(blob.content).hash === blob.ref.hash;
    if (isIntact) await this.#log.add(blob.ref, blob.content);
    await blob.clear();
    if (isIntact) return;
    if (isOnlySource) attempt.unreliable.add(peer);
    else await this.#fetchFrom(peer, blob, attempt);
  }

  /** Returns the next chunk of a blob, empty if the peer lacks it, or null if the peer does not answer. */
  async #request(peer: NodeId, { ref, length: offset }: PartialBlob, attempt: Attempt): Promise<Uint8Array | null> {
    const request = { t: 'want-blob', head: attempt.head, blob: ref.hash, offset } as const;
    const key = chunkKey(peer, ref.hash, offset);
    const isOver = (): boolean => this.#requested.get(key) !== null || attempt.signal.aborted;
    const silence = new Silence(() => this.#peers.progress(peer));
    const began = performance.now();
    this.#requested.set(key, null);
    this.#peers.send(peer, request);
    while (!(await this.#notifier.until(isOver, POLL_MS))) {
      silence.poll(POLL_MS);
      if (silence.ms >= GIVE_UP_MS || !this.#peers.connected().includes(peer)) break;
      // The transport may drop either message, for example while a lane reconnects.
      if (silence.hasCompleted(RESEND_MS)) this.#peers.send(peer, request);
    }

    const chunk = this.#requested.get(key) ?? null;
    this.#requested.delete(key);
    if (chunk !== null) this.#recordRate(peer, chunk.length, performance.now() - began);
    return chunk;
  }

  #recordRate(peer: NodeId, bytes: number, ms: number): void {
    if (bytes < MIN_SAMPLE_BYTES) return;
    // The other downloads have shared the link meanwhile.
    const chunks = (this.#downloads.size * bytes) / CHUNK_BYTES;
    this.#isLinkFast = ms < chunks * SLOW_CHUNK_MS;
    this.#isSlow.set(peer, !this.#isLinkFast);
    this.#notifier.notify();
  }
}

const chunkKey = (peer: NodeId, blob: string, offset: number): string => `${blob} ${offset} ${peer}`;
