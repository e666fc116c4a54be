import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId } from '@hypersync/interface';
import { isSameCheckpoint, type BlobRef, type Checkpoint, type CheckpointLog } from '@hypersync/state';
import { includesHonestMember, type FaultModel } from '../epoch/fault-model.ts';
import type { TransferMessage } from '../epoch/transfer-messages.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import { BlobFetcher, type Attempt } from '../transfer/blob-fetcher.ts';
import { CHUNK_BYTES } from '../transfer/download.ts';
import type { TransferProgress } from '../transfer/progress.ts';
import type { TransferPeers } from '../transfer/links.ts';
import { POLL_MS } from '../transfer/part-requests.ts';

const onReadFailed = bestEffortErrorHandler('Reading a blob for a peer');

const LIST_INTERVAL_MS = 25;
/** How many of a peer's checkpoints are remembered, so that a slower member can still compare its own. */
const REMEMBERED = 64;
/** How many of the newest checkpoints a fetch tries in place of the one that it wants. A peer keeps this many. */
const ALTERNATIVES = 4;

/** The epoch for which a checkpoint is fetched. */
export interface TransferEpoch extends FaultModel {
  readonly number: number;
  /** Called each time that no peer has provided some blob of this checkpoint. It may throw to give up. */
  readonly onUnavailable: (checkpoint: Checkpoint) => void;
}

/**
 * Serves this node's blobs to peers, and fetches those that it lacks. Each blob is verified against its hash and stored
 * at once, so any peer can be the source, and an interrupted or superseded transfer keeps what it has.
 */
export class CheckpointTransfer {
  readonly #log: CheckpointLog;
  readonly #peers: TransferPeers;
  readonly #parallelBlobs: number;
  readonly #notifier = new ChangeNotifier();
  readonly #fetcher: BlobFetcher;
  /** The blobs that each running `fetch` needs, once it has read a head. */
  readonly #needed = new Map<AbortSignal, readonly BlobRef[]>();
  readonly #listed = new Map<NodeId, readonly Checkpoint[]>();

  constructor(log: CheckpointLog, peers: TransferPeers, parallelBlobs: number) {
    this.#parallelBlobs = parallelBlobs;
    this.#log = log;
    this.#peers = peers;
    this.#fetcher = new BlobFetcher(log, peers);
  }

  /** Null unless a checkpoint is being fetched. */
  get progress(): TransferProgress | null {
    const blobs = [...this.#needed.values()].at(-1);
    if (blobs === undefined) return null;
    return {
      bytes: blobs.reduce((sum, ref) => sum + this.#fetcher.bytesOf(ref), 0),
      totalBytes: blobs.reduce((sum, { size }) => sum + size, 0),
    };
  }

  /** The checkpoints that each peer has last listed, after those that it has listed earlier. */
  get listed(): ReadonlyMap<NodeId, readonly Checkpoint[]> {
    return this.#listed;
  }

  receive(from: NodeId, message: TransferMessage): void {
    switch (message.t) {
      case 'want-blob':
        return void this.#peers.send(from, { ...message, t: 'blob', bytes: this.#chunkFor(message) });
      case 'blob':
        return this.#fetcher.receive(from, message);
      case 'want-checkpoints':
        return void this.#peers.send(from, { t: 'checkpoints', checkpoints: this.#log.recent });
      case 'checkpoints':
        this.#listed.set(from, extendList(this.#listed.get(from) ?? [], message.checkpoints));
    }
  }

  /**
   * Fetches and stores all blobs of a checkpoint, and returns the checkpoint. If the peers no longer have the blobs, it
   * switches to a later checkpoint of the epoch, which at least one honest member must have listed. It keeps trying
   * until `signal` is aborted.
   */
  async fetch(wanted: Checkpoint, epoch: TransferEpoch, signal: AbortSignal): Promise<Checkpoint> {
    const abort = (): void => this.#notifier.notify();
    signal.addEventListener('abort', abort);
    try {
      const tried: Checkpoint[] = [];
      for (let target = wanted; ;) {
        if (await this.#fetchAll(target, signal)) return target;
        epoch.onUnavailable(target);
        tried.push(target);
        await this.#collectLists(signal);
        // A peer withholds its newest checkpoints until they are confirmed, so earlier ones get their turn too.
        const untried = trustedCheckpoints(this.#listed, wanted, epoch)
          .slice(0, ALTERNATIVES)
          .find((one) => !tried.some((other) => isSameCheckpoint(one, other)));
        if (untried === undefined) tried.length = 0;
        target = untried ?? wanted;
      }
    } finally {
      this.#needed.delete(signal);
      signal.removeEventListener('abort', abort);
    }
  }

  /**
   * Stores all blobs of exactly this checkpoint, and returns their size. Returns null if some blob is not available
   * from any peer.
   */
  async fetchOnce(checkpoint: Checkpoint, signal: AbortSignal): Promise<number | null> {
    try {
      if (!(await this.#fetchAll(checkpoint, signal))) return null;
      return this.#needed.get(signal)!.reduce((sum, { size }) => sum + size, 0);
    } finally {
      this.#needed.delete(signal);
    }
  }

  /** Replaces one damaged blob. Returns false if no peer provides it. */
  repair(ref: BlobRef, signal: AbortSignal): Promise<boolean> {
    return this.#fetcher.fetch(ref, { head: '', signal, unreliable: new Set() });
  }

  /**
   * Gives the peers time to list their checkpoints. The question is repeated meanwhile, because a busy peer replaces
   * all its checkpoints within that time. With an old list, this node would keep choosing checkpoints that no longer
   * exist.
   */
  async #collectLists(signal: AbortSignal): Promise<void> {
    for (let waitedMs = 0; waitedMs < POLL_MS; waitedMs += LIST_INTERVAL_MS) {
      for (const peer of this.#peers.connected()) this.#peers.send(peer, { t: 'want-checkpoints' });
      await this.#notifier.until(() => signal.aborted, LIST_INTERVAL_MS);
      signal.throwIfAborted();
    }
  }

  /** Returns false if some blob is not available from any peer. */
  async #fetchAll(checkpoint: Checkpoint, signal: AbortSignal): Promise<boolean> {
    const attempt: Attempt = { head: checkpoint.head.hash, signal, unreliable: new Set() };
    if (this.#log.has(checkpoint.head)) this.#log.verify(checkpoint.head);
    if (!(await this.#fetcher.fetch(checkpoint.head, attempt))) return false;
    const waiting = [...new Map(this.#log.headOf(checkpoint).blobs.map((ref) => [ref.hash, ref])).values()];
    this.#needed.set(signal, [...waiting]);
    let isAvailable = true;
    const work = async (): Promise<void> => {
      // Newest first: the oldest segments are the likeliest to be gone from the next checkpoint.
      for (let ref = waiting.pop(); ref !== undefined; ref = isAvailable ? waiting.pop() : undefined)
        if (!(await this.#fetcher.fetch(ref, attempt))) isAvailable = false;
    };
    for (const result of await Promise.allSettled(Array.from({ length: this.#parallelBlobs }, work)))
      if (result.status === 'rejected') throw result.reason;
    return isAvailable;
  }

  /** Returns the requested chunk of a blob. An empty chunk tells the peer that this node does not have the blob. */
  #chunkFor({ head, blob, offset }: Extract<TransferMessage, { t: 'want-blob' }>): Uint8Array {
    this.#log.pin(head);
    try {
      if (this.#log.has({ hash: blob })) return this.#log.blobs.read(blob, offset, CHUNK_BYTES);
    } catch (thrown) {
      // A failed read reports the damage by itself, and the empty chunk makes the peer ask another node.
      onReadFailed(thrown);
    }
    return new Uint8Array();
  }
}

/** Continues a peer's list of checkpoints. An empty list shows that the peer has discarded its state. */
function extendList(earlier: readonly Checkpoint[], listed: readonly Checkpoint[]): readonly Checkpoint[] {
  const [first] = listed;
  const kept = earlier.filter(({ epoch, index }) => epoch === first?.epoch && index < first.index);
  return [...kept, ...listed].slice(-REMEMBERED);
}

/**
 * Returns the checkpoints of the epoch that are not before `wanted` and that at least one honest member has listed,
 * newest first. If several such checkpoints have one position, only one that more members list than any other counts,
 * so that this node does not copy a diverged state.
 */
function trustedCheckpoints(
  listed: ReadonlyMap<NodeId, readonly Checkpoint[]>,
  wanted: Checkpoint,
  epoch: TransferEpoch,
): readonly Checkpoint[] {
  const listers = new Map<string, { readonly checkpoint: Checkpoint; readonly ids: Set<NodeId> }>();
  for (const { id } of epoch.members)
    for (const checkpoint of listed.get(id) ?? []) {
      const key = `${checkpoint.epoch} ${checkpoint.index} ${checkpoint.head.hash}`;
      listers.set(key, { checkpoint, ids: (listers.get(key)?.ids ?? new Set<NodeId>()).add(id) });
    }
  const vouched = [...listers.values()]
    .filter(
      ({ checkpoint: one }) => one.epoch === epoch.number && (wanted.epoch < one.epoch || wanted.index <= one.index),
    )
    .filter(({ ids }) => includesHonestMember(epoch, ({ id }) => ids.has(id)));
  return vouched
    .filter((one) =>
      vouched.every(
        (rival) => rival === one || rival.checkpoint.index !== one.checkpoint.index || rival.ids.size < one.ids.size,
      ),
    )
    .map(({ checkpoint }) => checkpoint)
    .sort((a, b) => b.index - a.index);
}
