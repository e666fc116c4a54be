import { isUtf8 } from 'node:buffer';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { SnapshotPart } from '@hypersync/kv-model';
import {
  SnapshotReader,
  type SavedState,
  type SavedValues,
  type SnapshotEntry,
  type SnapshotHead,
} from '@hypersync/state';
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
    if (offset !== file.length) throw offsetError(file.length, offset);

    this.#discard();
    file.append(data, !more);
    if (!more) return file.end();
    this.#current = { owner, file, expiry: setTimeout(() => this.#discard(), IDLE_MS).unref() };
    return data.length === 0 && file.isComplete ? file.end() : null;
  }

  #discard(): void {
    clearTimeout(this.#current?.expiry);
    this.#current = null;
  }
}

/** Parses a snapshot file whose parts may be cut anywhere. */
export class SnapshotParts {
  length = 0;
  readonly reader: SnapshotReader = new SnapshotReader('that was uploaded');
  #line: Uint8Array[] = [];
  #lineBytes = 0;

  /** Returns the entries that a part completes. */
  append(data: Uint8Array, isLast: boolean): readonly SnapshotEntry[] {
    this.length += data.length;
    const entries: (SnapshotEntry | null)[] = [];
    let from = 0;
    for (let end = data.indexOf(LINE_FEED); end >= 0; end = data.indexOf(LINE_FEED, from)) {
      this.#extendLine(data.subarray(from, end));
      entries.push(this.#endLine());
      from = end + 1;
    }
    if (from < data.length) this.#extendLine(data.subarray(from));
    if (isLast && this.#lineBytes > 0) entries.push(this.#endLine());
    return entries.filter((entry) => entry !== null);
  }

  #extendLine(bytes: Uint8Array): void {
    this.#line.push(bytes);
    this.#lineBytes += bytes.length;
    if (this.#lineBytes > LIMITS.snapshotLineBytes) throw tooLarge('A line of the snapshot', LIMITS.snapshotLineBytes);
  }

  #endLine(): SnapshotEntry | null {
    const line = Buffer.concat(this.#line).toString();
    this.#line = [];
    this.#lineBytes = 0;
    return this.reader.read(line);
  }
}

class PartialFile {
  readonly #maxBytes: number;
  readonly #parts = new SnapshotParts();
  readonly #entries: SavedValues[] = [];
  #leasedKeys = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get length(): number {
    return this.#parts.length;
  }

  get isComplete(): boolean {
    return this.#parts.reader.isComplete;
  }

  append(data: Uint8Array, isLast: boolean): void {
    if (this.length + data.length + ENTRY_BYTES * this.#entries.length > this.#maxBytes)
      throw tooLarge('The snapshot', this.#maxBytes);
    const entries = this.#parts.append(data, isLast);
    if (this.#parts.reader.head?.application !== undefined) throw noApplicationError();
    for (const { key, keyBytes, values, types, saved, lease } of entries) {
      if (!isUtf8(keyBytes)) throw unfitKey(key, 'is not UTF-8');
      if (lease !== 0) this.#leasedKeys++;
      this.#entries.push({ key, values, ...(types && { types }), ...(saved && { saved }) });
    }
  }

  end(): UploadedState {
    return { ...this.#parts.reader.end(), entries: this.#entries, leasedKeys: this.#leasedKeys };
  }
}

/** Returns the error for a part that does not continue an upload of this length. */
export function offsetError(length: number, offset: number): HyperSyncError {
  const message = `This node has ${length} bytes of the upload, so it cannot continue at offset ${offset}.`;
  return new HyperSyncError(codes.restoreFailed, message, { details: { retryable: false } });
}

/** Returns the error for an application's backup in a cluster that holds keys. */
export function noApplicationError(): HyperSyncError {
  return new HyperSyncError(
    codes.applicationMismatch,
    "The backup is the snapshot of an application's state machine, but this cluster holds keys. Nothing was restored.",
    { hint: 'Restore it into a cluster whose members run that application, under a total-order mechanism.' },
  );
}

function tooLarge(what: string, maxBytes: number): HyperSyncError {
  return new HyperSyncError(codes.limitExceeded, `${what} needs more than ${maxBytes} bytes. Nothing was restored.`);
}
