import { crc32 } from 'node:zlib';
import { errorFrom, sha512Hex, type HyperSyncError } from '@hypersync/base';
import { AbiWriter } from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { nodeRecordFiles, type RecordFiles } from './record-files.ts';
import { encodeChunk, encodeRecordHead, writeEntry, type RecordEntry } from './record-format.ts';
import { RecordRing } from './record-ring.ts';

export interface RecordOptions {
  /** The directory for one epoch on one node. It is created if necessary. */
  readonly directory: string;
  /** Limit on the recording's size on disk, in bytes. The default is 64 MiB. */
  readonly maxBytes?: number;
  /** Called once if recording fails. The node keeps running. */
  readonly onFailure?: (error: HyperSyncError) => void;
  readonly files?: RecordFiles;
}

const MAX_BYTES = 64 * 1024 * 1024;
/** Entries are batched up to this time or size, because one write per entry would dominate the cost of recording. */
const BATCH_MS = 50;
const BATCH_BYTES = 256 * 1024;
/** Limit on the bytes queued for a slow disk. */
const MAX_QUEUED_BYTES = 16 * 1024 * 1024;
/** The shares of the recording's size limit at which a batch is written, and above which a request is dropped. */
const BATCH_SHARE = 1 / 32;
const MAX_REQUEST_SHARE = 1 / 4;

/**
 * Wraps a realm to record its `create` and `step` requests, with a checksum of each reply. The recording keeps the
 * newest calls and the run's first calls, without which nothing can be replayed. Once it reaches its size
 * limit, the calls in between are evicted.
 */
export async function recordRealm(realm: Realm, plugin: AdmittedPlugin, options: RecordOptions): Promise<Realm> {
  const { directory, maxBytes = MAX_BYTES, files = nodeRecordFiles, onFailure = () => {} } = options;
  const head = encodeRecordHead({
    plugin: plugin.id,
    version: plugin.entry.version,
    module: sha512Hex(plugin.module),
  });
  const recorder = new Recorder(await RecordRing.open({ files, directory, maxBytes, head }), onFailure);
  let calls = 0;
  let released = false;
  return {
    async call(operation, request, transfer) {
      if (operation !== 'create' && operation !== 'step') return realm.call(operation, request, transfer);
      const call = calls++;
      recorder.add({ t: 'asked', call, request });
      try {
        const reply = await realm.call(operation, request, transfer);
        recorder.add({ t: 'answered', call, length: reply.length, checksum: crc32(reply) });
        return reply;
      } catch (thrown) {
        // A call that was pending when the node stopped is not a plugin failure.
        if (!released) recorder.add({ t: 'failed', call, code: errorFrom(thrown).code });
        throw thrown;
      }
    },
    async release(reason) {
      released = true;
      await realm.release(reason);
      await recorder.end();
    },
  };
}

/**
 * Writes entries in the background. It drops requests that are too large for the recording, and entries that the disk
 * cannot keep up with. That leaves a gap in the call numbers.
 */
class Recorder {
  readonly #ring: RecordRing;
  readonly #onFailure: (error: HyperSyncError) => void;
  readonly #batchBytes: number;
  readonly #batch = new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #timer: NodeJS.Timeout | null = null;
  #writing: Promise<void> | null = null;
  #failed = false;

  constructor(ring: RecordRing, onFailure: (error: HyperSyncError) => void) {
    this.#ring = ring;
    this.#onFailure = onFailure;
    this.#batchBytes = Math.min(BATCH_BYTES, ring.maxBytes * BATCH_SHARE);
  }

  add(entry: RecordEntry): void {
    const bytes = entry.t === 'asked' ? entry.request.length : 0;
    const isTooLarge = bytes > this.#ring.maxBytes * MAX_REQUEST_SHARE;
    if (this.#failed || isTooLarge || bytes + this.#waitingBytes > MAX_QUEUED_BYTES) return;
    writeEntry(this.#batch, entry);
    if (this.#batch.length >= this.#batchBytes) this.#write();
    else this.#timer ??= setTimeout(() => this.#write(), BATCH_MS).unref();
  }

  async end(): Promise<void> {
    this.#write();
    await this.#writing;
  }

  #write(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    if (this.#batch.length === 0) return;
    const chunk = encodeChunk(this.#batch.written());
    this.#batch.reset();
    this.#waiting.push(chunk);
    this.#waitingBytes += chunk.length;
    this.#writing ??= this.#writeWaiting();
  }

  async #writeWaiting(): Promise<void> {
    try {
      for (let chunk = this.#waiting.shift(); chunk !== undefined; chunk = this.#waiting.shift()) {
        await this.#ring.append(chunk);
        this.#waitingBytes -= chunk.length;
      }
    } catch (thrown) {
      this.#failed = true;
      this.#waiting = [];
      this.#onFailure(errorFrom(thrown));
    }
    this.#writing = null;
  }
}
