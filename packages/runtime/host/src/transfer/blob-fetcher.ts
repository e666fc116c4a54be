import type { NodeId } from '@hypersync/interface';
import { refOf, type BlobRef, type CheckpointLog } from '@hypersync/state';
import type { TransferMessage } from '../epoch/transfer-messages.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import { CHUNK_BYTES, Download, type PartReader } from './download.ts';
import type { TransferPeers } from './links.ts';
import { PartRequests, POLL_MS } from './part-requests.ts';
import { SavedChunks } from './saved-chunks.ts';

/** A link that needs longer than this for a whole chunk carries less than 10 Mbit/s. */
const SLOW_CHUNK_MS = 400;
/** The time for a smaller chunk says more about the round trip than about the rate. */
const MIN_SAMPLE_BYTES = CHUNK_BYTES / 4;

/** One attempt to fetch the blobs of one checkpoint. */
export interface Attempt {
  readonly head: string;
  readonly signal: AbortSignal;
  /** Peers that timed out or sent wrong data. */
  readonly unreliable: Set<NodeId>;
}

/**
 * Downloads, verifies and stores blobs. If a peer stops answering, the download continues from another peer. Over a
 * slow link it asks for one chunk at a time and saves each, so other messages wait behind one chunk at most, and a
 * restart loses no more.
 */
export class BlobFetcher {
  readonly #log: CheckpointLog;
  readonly #peers: TransferPeers;
  readonly #notifier = new ChangeNotifier();
  readonly #requests: PartRequests;
  readonly #downloads = new Map<string, Download>();
  /** The number of blobs being fetched from each peer. */
  readonly #busy = new Map<NodeId, number>();
  /** Whether the last chunk from each peer was slow. */
  readonly #isSlow = new Map<NodeId, boolean>();
  /** Whether the last measured chunk, from any peer, was fast. */
  #isLinkFast = false;

  constructor(log: CheckpointLog, peers: TransferPeers) {
    this.#log = log;
    this.#peers = peers;
    this.#requests = new PartRequests(peers);
  }

  /** Returns how much of a blob this node has. */
  bytesOf(ref: BlobRef): number {
    return this.#log.has(ref) ? ref.size : (this.#downloads.get(ref.hash)?.progress.bytes ?? 0);
  }

  receive(from: NodeId, { blob, offset, bytes }: Extract<TransferMessage, { t: 'blob' }>): void {
    // An empty chunk says that the peer lacks the blob.
    const total = bytes.length === 0 ? 0 : (this.#downloads.get(blob)?.progress.totalBytes ?? 0);
    this.#requests.receive(from, blob, offset, { total, bytes });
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

    const isIntact = (content: Uint8Array): boolean => refOf(content).hash === ref.hash;
    const download = new Download({ size: { exactly: ref.size }, minPartBytes: CHUNK_BYTES, isIntact });
    this.#downloads.set(ref.hash, download);
    try {
      return await this.#fetchFromAny(ref, download, attempt);
    } finally {
      this.#downloads.delete(ref.hash);
      this.#notifier.notify();
    }
  }

  /** A blob is not downloaded twice at once. Until the link is known to be fast, a large blob waits for all others. */
  #mayStart({ hash, size }: BlobRef): boolean {
    return !this.#downloads.has(hash) && (this.#isLinkFast || size < MIN_SAMPLE_BYTES || this.#downloads.size === 0);
  }

  /** Tries each connected peer once, except the unreliable ones. Fast peers come first, and then the least busy. */
  async #fetchFromAny(ref: BlobRef, download: Download, attempt: Attempt): Promise<boolean> {
    const chunks = new SavedChunks(this.#log, ref.hash);
    for await (const chunk of chunks.load(ref.size)) download.resume(chunk);
    const load = (peer: NodeId): number => this.#busy.get(peer) ?? 0;
    const slowness = (peer: NodeId): number => Number(this.#isSlow.get(peer) ?? false);
    for (const tried = new Set<NodeId>(); !this.#log.has(ref);) {
      attempt.signal.throwIfAborted();
      const candidates = this.#peers.connected().filter((peer) => !tried.has(peer) && !attempt.unreliable.has(peer));
      const [peer] = candidates.sort((a, b) => slowness(a) - slowness(b) || load(a) - load(b));
      if (peer === undefined) return false;
      tried.add(peer);

      const read: PartReader = async (offset) => {
        if (!this.#isLinkFast || offset === 0) await chunks.save(download.received);
        const request = { t: 'want-blob', head: attempt.head, blob: ref.hash, offset } as const;
        const began = performance.now();
        const part = await this.#requests.request(peer, request, attempt.signal);
        if (part !== null) this.#recordRate(peer, part.bytes.length, performance.now() - began);
        return part;
      };
      this.#busy.set(peer, load(peer) + 1);
      const transfer = await download.from(peer, read).finally(() => this.#busy.set(peer, load(peer) - 1));
      if (transfer.kind === 'silent' || transfer.kind === 'faulty') attempt.unreliable.add(peer);
      if (transfer.kind === 'done') await this.#log.add(ref, Buffer.from(transfer.content.buffer));
      else if (!attempt.signal.aborted) await chunks.save(download.received);
    }
    await chunks.clear();
    return true;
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
