import { codes, HyperSyncError } from '@hypersync/base';
import { count, decode, encode, list, record, text } from '@hypersync/base/shape';
import { decodeHead, readVerified, refOf, type BlobRef, type CheckpointLog, type Head } from '@hypersync/state';
import type { CheckpointTransfer } from './checkpoint-transfer.ts';

/** How long a backup stays after its last use, for an upload that goes on or a member that is behind. */
export const HOLD_MS: number = 600_000;
/** The most backups that one epoch keeps durably. Several operators may ask at the same time. */
const MAX_PROMISED = 8;
/** The name of the blob that lists the promised backups. The digest is reversed, so that no content has this hash. */
const MARK = Buffer.from(refOf(Buffer.from('promised backups')).hash, 'hex')
  .reverse()
  .toString('hex');
const MAX_MARK_BYTES = 4096;

/** A backup that the stop sign of an epoch may name. */
interface Promised extends BlobRef {
  readonly epoch: number;
}

const isMark = list(record<Promised>({ hash: text, size: count, epoch: count }));

/**
 * Keeps the backups that are about to be restored among a node's blobs. A backup has the form of a checkpoint, so it
 * travels between the members as one does, and is collected as garbage once nothing holds it.
 */
export class HeldBackups {
  readonly #log: CheckpointLog;
  readonly #transfer: CheckpointTransfer;
  readonly #closing = new AbortController();
  /** The blobs of each backup or upload, and when they may go. */
  readonly #holds = new Map<string, { readonly hashes: Set<string>; until: number }>();
  readonly #fetching = new Map<string, Promise<boolean>>();
  #promised: readonly Promised[];
  #marking: Promise<void> = Promise.resolve();
  /** Why the cluster has rejected a backup, by the hash of its head. */
  readonly rejections: Map<string, HyperSyncError> = new Map();

  constructor(log: CheckpointLog, transfer: CheckpointTransfer) {
    this.#log = log;
    this.#transfer = transfer;
    this.#promised = log.has({ hash: MARK }) ? (decode(log.blobs.read(MARK, 0, MAX_MARK_BYTES), isMark) ?? []) : [];
    for (const head of this.#promised) this.#holdKnown(head);
    log.incomingBlobs = () => this.#heldBlobs();
  }

  /** Aborts when the node stops. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  /** Stores one blob of an upload. */
  async add(upload: string, bytes: Uint8Array): Promise<BlobRef> {
    const ref = refOf(bytes);
    this.#hold(upload, [ref]);
    await this.#log.add(ref, bytes);
    return ref;
  }

  /** Whether this node has all of a backup. */
  has(head: BlobRef): boolean {
    return this.#holdKnown(head)?.every((ref) => this.#log.has(ref)) === true;
  }

  /** @throws HS-2024 if the head is missing or damaged. */
  headOf(head: BlobRef): Head {
    return decodeHead(readVerified(this.#log.blobs, head));
  }

  /** Fetches what this node lacks of a backup. Resolves to false if no peer provides some blob. */
  fetch(head: BlobRef): Promise<boolean> {
    const fetching = this.#fetching.get(head.hash) ?? this.#fetch(head).finally(() => this.#fetching.delete(head.hash));
    this.#fetching.set(head.hash, fetching);
    return fetching;
  }

  /**
   * Keeps a backup until this node has left an epoch, also across restarts. Once the stop sign is decided, the members
   * cannot go on without the backup.
   *
   * @throws HS-2405 if this node lacks a part of it.
   */
  async promise({ hash, size }: BlobRef, epoch: number): Promise<void> {
    if (!this.has({ hash, size })) throw new HyperSyncError(codes.restoreFailed, 'It has not received the backup.');
    const others = this.#promised.filter((one) => one.hash !== hash);
    this.#promised = [...others, { hash, size, epoch }].slice(-MAX_PROMISED);
    const write = async (): Promise<void> => {
      const bytes = encode(this.#promised);
      await this.#log.add({ hash: MARK, size: bytes.length }, bytes);
      // `add` does not replace a blob that exists.
      await this.#log.blobs.write(MARK, bytes);
    };
    await (this.#marking = this.#marking.then(write, write));
  }

  /** Ends the promises of earlier epochs. */
  enter(epoch: number): void {
    for (const { hash } of this.#promised) this.#hold(hash, []);
    this.#promised = this.#promised.filter((one) => one.epoch >= epoch);
  }

  /** Ends the fetches. */
  async close(): Promise<void> {
    this.#closing.abort(new HyperSyncError(codes.nodeNotRunning, 'The node is stopping.'));
    await Promise.allSettled([this.#marking, ...this.#fetching.values()]);
  }

  async #fetch(head: BlobRef): Promise<boolean> {
    const { signal } = this;
    if (this.has(head)) return true;
    if (!(await this.#transfer.repair(head, signal))) return false;
    this.#holdKnown(head);
    return (await this.#transfer.fetchOnce({ epoch: 0, index: 0, head }, signal)) !== null;
  }

  /** Holds a backup, and returns its blobs. Returns null if its head is not here. */
  #holdKnown(head: BlobRef): readonly BlobRef[] | null {
    const bytes = this.#log.has(head) ? this.#log.verify(head) : null;
    const blobs = bytes && decodeHead(bytes).blobs;
    this.#hold(head.hash, [head, ...(blobs ?? [])]);
    return blobs;
  }

  #hold(name: string, refs: readonly BlobRef[]): void {
    const hashes = this.#holds.get(name)?.hashes ?? new Set<string>();
    for (const { hash } of refs) hashes.add(hash);
    this.#holds.set(name, { hashes, until: performance.now() + HOLD_MS });
  }

  #heldBlobs(): ReadonlySet<string> {
    const isNeeded = (name: string): boolean =>
      this.#fetching.has(name) || this.#promised.some(({ hash }) => hash === name);
    for (const [name, { until }] of this.#holds)
      if (until < performance.now() && !isNeeded(name)) this.#holds.delete(name);
    const held = new Set(this.#holds.values().flatMap(({ hashes }) => hashes));
    return this.#promised.length > 0 ? held.add(MARK) : held;
  }
}
