import type { NodeId } from '@hypersync/interface';
import { isSameCheckpoint, refOf, type BlobRef, type Checkpoint, type CheckpointLog } from '@hypersync/state';
import { includesHonestMember, type FaultModel } from '../epoch/fault-model.ts';
import type { TransferMessage } from '../epoch/transfer-messages.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';

const CHUNK_BYTES = 512 * 1024;
/** Number of blobs fetched at once, each from one peer. */
const PARALLEL_BLOBS = 4;
const CHUNK_TIMEOUT_MS = 15_000;
const POLL_MS = 250;
const LIST_INTERVAL_MS = 25;

export interface TransferPeers {
  readonly send: (to: NodeId, message: TransferMessage) => boolean;
  readonly connected: () => readonly NodeId[];
}

/** The epoch for which a checkpoint is fetched. */
export interface TransferEpoch extends FaultModel {
  readonly number: number;
  /** Called each time that no peer has provided some blob of this checkpoint. It may throw to give up. */
  readonly onUnavailable: (checkpoint: Checkpoint) => void;
}

/** One attempt to fetch one checkpoint. */
interface Attempt {
  readonly head: string;
  readonly signal: AbortSignal;
  /** The number of blobs being fetched from each peer. */
  readonly busy: Map<NodeId, number>;
  /** Peers that timed out or sent wrong data. */
  readonly unreliable: Set<NodeId>;
}

/**
 * Serves this node's blobs to peers, and fetches those that it lacks. Each blob is verified against its hash and stored
 * at once, so any peer can be the source, and an interrupted or superseded transfer keeps what it has.
 */
export class CheckpointTransfer {
  readonly #log: CheckpointLog;
  readonly #peers: TransferPeers;
  readonly #notifier = new ChangeNotifier();
  /** The requested chunks by peer, blob and offset. The value is null until the chunk has arrived. */
  readonly #requested = new Map<string, Uint8Array | null>();
  readonly #listed = new Map<NodeId, readonly Checkpoint[]>();

  constructor(log: CheckpointLog, peers: TransferPeers) {
    this.#log = log;
    this.#peers = peers;
  }

  /** The checkpoints that each peer has last listed. */
  get listed(): ReadonlyMap<NodeId, readonly Checkpoint[]> {
    return this.#listed;
  }

  receive(from: NodeId, message: TransferMessage): void {
    switch (message.t) {
      case 'want-blob':
        return void this.#peers.send(from, { ...message, t: 'blob', bytes: this.#chunkFor(message) });
      case 'blob': {
        const key = chunkKey(from, message.blob, message.offset);
        if (this.#requested.has(key)) this.#requested.set(key, message.bytes);
        return this.#notifier.notify();
      }
      case 'want-checkpoints':
        return void this.#peers.send(from, { t: 'checkpoints', checkpoints: this.#log.recent });
      case 'checkpoints':
        this.#listed.set(from, message.checkpoints);
    }
  }

  /**
   * Stores all blobs of a checkpoint and returns it. If the peers no longer have them, it switches to a later
   * checkpoint of the epoch that enough members list that one of them must be honest. It keeps trying until aborted.
   */
  async fetch(wanted: Checkpoint, epoch: TransferEpoch, signal: AbortSignal): Promise<Checkpoint> {
    const abort = (): void => this.#notifier.notify();
    signal.addEventListener('abort', abort);
    try {
      for (let target = wanted; ;) {
        if (await this.#fetchAll(target, signal)) return target;
        epoch.onUnavailable(target);
        await this.#collectLists(signal);
        target = this.#laterThan(target, epoch) ?? target;
      }
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  /** Replaces one damaged blob. Returns false if no peer provides it. */
  repair(ref: BlobRef, signal: AbortSignal): Promise<boolean> {
    return this.#fetchBlob(ref, { head: '', signal, busy: new Map(), unreliable: new Set() });
  }

  /**
   * Gives the peers time to list their checkpoints. It keeps asking meanwhile, because a busy peer replaces all of its
   * checkpoints in that time, and this node would choose one that is gone again and again.
   */
  async #collectLists(signal: AbortSignal): Promise<void> {
    for (let waitedMs = 0; waitedMs < POLL_MS; waitedMs += LIST_INTERVAL_MS) {
      for (const peer of this.#peers.connected()) this.#peers.send(peer, { t: 'want-checkpoints' });
      await this.#notifier.until(() => signal.aborted, LIST_INTERVAL_MS);
      signal.throwIfAborted();
    }
  }

  /**
   * Returns the newest other checkpoint that is not before the target. Where members list different checkpoints for one
   * position, only the one that most of them list counts, so that this node does not copy a diverged state.
   */
  #laterThan(target: Checkpoint, epoch: TransferEpoch): Checkpoint | undefined {
    const listers = (checkpoint: Checkpoint): NodeId[] =>
      epoch.members.flatMap(({ id }) =>
        this.#listed.get(id)?.some((one) => isSameCheckpoint(one, checkpoint)) ? id : [],
      );
    const candidates = [...this.#listed.values()]
      .flat()
      .filter((one) => one.epoch === epoch.number && (target.epoch < one.epoch || target.index <= one.index));
    const isTrusted = (checkpoint: Checkpoint): boolean => {
      const own = listers(checkpoint);
      const rivals = candidates.filter((one) => one.index === checkpoint.index && !isSameCheckpoint(one, checkpoint));
      const isOutvoted = (rival: Checkpoint): boolean =>
        !isVouchedFor(listers(rival)) || listers(rival).length < own.length;
      return isVouchedFor(own) && rivals.every(isOutvoted);
    };
    const isVouchedFor = (ids: readonly NodeId[]): boolean => includesHonestMember(epoch, ({ id }) => ids.includes(id));
    return candidates.sort((a, b) => b.index - a.index).find((one) => !isSameCheckpoint(one, target) && isTrusted(one));
  }

  /** Returns false if some blob is not available from any peer. */
  async #fetchAll(checkpoint: Checkpoint, signal: AbortSignal): Promise<boolean> {
    const attempt: Attempt = { head: checkpoint.head.hash, signal, busy: new Map(), unreliable: new Set() };
    if (this.#log.has(checkpoint.head)) this.#log.verify(checkpoint.head);
    if (!(await this.#fetchBlob(checkpoint.head, attempt))) return false;
    const waiting = [...new Map(this.#log.headOf(checkpoint).blobs.map((ref) => [ref.hash, ref])).values()];
    let isAvailable = true;
    const work = async (): Promise<void> => {
      // Newest first: the oldest segments are the likeliest to be gone from the next checkpoint.
      for (let ref = waiting.pop(); ref !== undefined; ref = isAvailable ? waiting.pop() : undefined)
        if (!(await this.#fetchBlob(ref, attempt))) isAvailable = false;
    };
    for (const result of await Promise.allSettled(Array.from({ length: PARALLEL_BLOBS }, work)))
      if (result.status === 'rejected') throw result.reason;
    return isAvailable;
  }

  async #fetchBlob(ref: BlobRef, attempt: Attempt): Promise<boolean> {
    const { busy, unreliable, signal } = attempt;
    const load = (peer: NodeId): number => busy.get(peer) ?? 0;
    if (this.#log.damaged.has(ref.hash)) await this.#log.repairLocally(ref);
    for (const tried = new Set<NodeId>(); !this.#log.has(ref);) {
      signal.throwIfAborted();
      const candidates = this.#peers.connected().filter((peer) => !tried.has(peer) && !unreliable.has(peer));
      const [peer] = candidates.sort((a, b) => load(a) - load(b));
      if (peer === undefined) return false;
      tried.add(peer);
      busy.set(peer, load(peer) + 1);
      const bytes = await this.#download(peer, ref, attempt);
      busy.set(peer, load(peer) - 1);
      if (bytes !== null) await this.#log.add(ref, bytes);
    }
    return true;
  }

  /** Returns the verified content of a blob, or null if this peer does not provide it. */
  async #download(peer: NodeId, { hash: blob, size }: BlobRef, attempt: Attempt): Promise<Uint8Array | null> {
    const content = Buffer.allocUnsafe(size);
    for (let offset = 0; offset < size; offset += CHUNK_BYTES) {
      const chunk = await this.#request(peer, { t: 'want-blob', head: attempt.head, blob, offset }, attempt.signal);
      if (chunk?.length === 0) return null;
      if (chunk?.length !== Math.min(CHUNK_BYTES, size - offset)) return (attempt.unreliable.add(peer), null);
      content.set(chunk, offset);
    }
    return refOf(content).hash === blob ? content : (attempt.unreliable.add(peer), null);
  }

  async #request(
    peer: NodeId,
    request: Extract<TransferMessage, { t: 'want-blob' }>,
    signal: AbortSignal,
  ): Promise<Uint8Array | null> {
    const key = chunkKey(peer, request.blob, request.offset);
    const isOver = (): boolean => this.#requested.get(key) !== null || signal.aborted;
    this.#requested.set(key, null);
    for (let waitedMs = 0; waitedMs < CHUNK_TIMEOUT_MS && this.#peers.connected().includes(peer); waitedMs += POLL_MS) {
      // The transport may drop either message, for example while a lane reconnects.
      if (waitedMs % (8 * POLL_MS) === 0) this.#peers.send(peer, request);
      if (await this.#notifier.until(isOver, POLL_MS)) break;
    }
    const chunk = this.#requested.get(key) ?? null;
    this.#requested.delete(key);
    return chunk;
  }

  /** An empty chunk says that this node does not have the blob. */
  #chunkFor({ head, blob, offset }: Extract<TransferMessage, { t: 'want-blob' }>): Uint8Array {
    this.#log.pin(head);
    try {
      if (this.#log.has({ hash: blob })) return this.#log.blobs.read(blob, offset, CHUNK_BYTES);
    } catch {
      // The read has reported the damage, and the peer asks another node.
    }
    return new Uint8Array();
  }
}

const chunkKey = (peer: NodeId, blob: string, offset: number): string => `${blob} ${offset} ${peer}`;
