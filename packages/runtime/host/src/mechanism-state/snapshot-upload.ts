import { isUtf8 } from 'node:buffer';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { SnapshotPart } from '@hypersync/kv-model';
import { SnapshotReader, type SavedState, type SavedValues, type SnapshotHead } from '@hypersync/state';
import { unfitKey } from './backup.ts';

const LINE_FEED = 0x0a;
/** How long an upload waits for its next part. */
const IDLE_MS = 60_000;
/** The memory that an entry takes besides its bytes. */
const ENTRY_BYTES = 400;

/** The content of an uploaded file. */
export interface UploadedState extends SavedState, Pick<SnapshotHead, 'security'> {
  readonly leasedKeys: number;
}

/** Receives one snapshot file at a time, so that all of it is verified before any of it is restored. */
export class SnapshotUploads {
  readonly #maxBytes: number;
  #current: { readonly owner: string; readonly file: PartialFile; readonly expiry: NodeJS.Timeout } | null = null;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Returns the state after the last part, or after an empty part that follows a complete file. Otherwise it
   * returns null.
   *
   * @throws HS-2405 if the part does not continue the current upload.
   * @throws HS-1008 or HS-2029 if the file is too large or damaged, which ends the upload.
   */
  receive(client: string, { id, offset, data, more }: SnapshotPart): UploadedState | null {
    const owner = JSON.stringify([client, id]);
    const file = offset > 0 && this.#current?.owner === owner ? this.#current.file : new PartialFile(this.#maxBytes);
    if (offset !== file.length) {
      const message = `This node has ${file.length} bytes of the upload, so it cannot continue at offset ${offset}.`;
      throw new HyperSyncError(codes.restoreFailed, message, { details: { retryable: false } });
    }

    this.#discard();
    file.append(data);
    if (!more) return file.end();
    this.#current = { owner, file, expiry: setTimeout(() => this.#discard(), IDLE_MS).unref() };
    return data.length === 0 && file.isComplete ? file.end() : null;
  }

  #discard(): void {
    clearTimeout(this.#current?.expiry);
    this.#current = null;
  }
}

class PartialFile {
  length = 0;
  readonly #maxBytes: number;
  readonly #reader = new SnapshotReader('that was uploaded');
  readonly #entries: SavedValues[] = [];
  #line: Uint8Array[] = [];
  #lineBytes = 0;
  #leasedKeys = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get isComplete(): boolean {
    return this.#reader.isComplete;
  }

  append(data: Uint8Array): void {
    this.length += data.length;
    if (this.length + ENTRY_BYTES * this.#entries.length > this.#maxBytes)
      throw tooLarge('The snapshot', this.#maxBytes);

    let from = 0;
    for (let end = data.indexOf(LINE_FEED); end >= 0; end = data.indexOf(LINE_FEED, from)) {
      this.#extendLine(data.subarray(from, end));
      this.#endLine();
      from = end + 1;
    }
    if (from < data.length) this.#extendLine(data.subarray(from));
  }

  end(): UploadedState {
    if (this.#lineBytes > 0) this.#endLine();
    return { ...this.#reader.end(), entries: this.#entries, leasedKeys: this.#leasedKeys };
  }

  #extendLine(bytes: Uint8Array): void {
    this.#line.push(bytes);
    this.#lineBytes += bytes.length;
    if (this.#lineBytes > LIMITS.snapshotLineBytes) throw tooLarge('A line of the snapshot', LIMITS.snapshotLineBytes);
  }

  #endLine(): void {
    const entry = this.#reader.read(Buffer.concat(this.#line).toString());
    this.#line = [];
    this.#lineBytes = 0;
    if (entry === null) return;
    const { key, keyBytes, values, types, saved } = entry;
    if (!isUtf8(keyBytes)) throw unfitKey(key, 'is not UTF-8');
    if (entry.lease !== 0) this.#leasedKeys++;
    this.#entries.push({ key, values, ...(types && { types }), ...(saved && { saved }) });
  }
}

function tooLarge(what: string, maxBytes: number): HyperSyncError {
  return new HyperSyncError(codes.limitExceeded, `${what} needs more than ${maxBytes} bytes. Nothing was restored.`);
}
