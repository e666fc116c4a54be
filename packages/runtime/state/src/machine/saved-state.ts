import { isUtf8 } from 'node:buffer';
import { createHash, type Hash } from 'node:crypto';
import { codes, HyperSyncError, isHyperSyncError, LIMITS, parseJson, toUtf8, type JsonValue } from '@hypersync/base';
import type { KeyedValues, Position } from '@hypersync/interface';
import { isWideIdOf, type KeyEntry, type SavedEntry, type WideLeaseId } from '@hypersync/kv-model';
import { isApplicationRecord, type ApplicationRecord } from './application-record.ts';
import { CHUNK_BYTES } from './application.ts';

/** A key with its values as an application reads them. The other lists have one item for each value. */
export interface SavedValues extends KeyedValues {
  /** The data types, with null for plain bytes. Absent if all values are plain. */
  readonly types?: readonly (string | null)[];
  /** What the mechanism needs to rebuild each value. Absent if the values are enough. */
  readonly saved?: readonly (Uint8Array | null)[];
}

/** A cluster's key-value state as of one position. */
export interface SavedState {
  readonly mechanism: string;
  readonly position: Position;
  readonly entries: readonly SavedValues[];
  /** Set if the entries record their types. Otherwise a typed value cannot be told from plain bytes. */
  readonly typed?: true | undefined;
  /** Set if the entries are only those that a migration dropped or changed. */
  readonly partial?: true;
  /** @internal Set if this member gave its own copy without asking a quorum, so acknowledged writes may be missing. */
  readonly localMember?: string | undefined;
}

/** The header of a snapshot file. */
export interface SnapshotHead extends Omit<SavedState, 'entries'> {
  /** When the snapshot was taken, in ISO 8601, UTC. */
  readonly at: string;
  /** The ID of the cluster. It is absent if the cluster had none, or the node ran a release before 0.6.0. */
  readonly cluster?: string | undefined;
  /** Present if the file has the snapshot of this application. Each entry is then a chunk, as its only value. */
  readonly application?: ApplicationRecord;
  /** Present if that snapshot is the one from before the first command. */
  readonly isInitial?: true;
  /** The recent operations that an application's snapshot includes, as a deduplication table in base64. */
  readonly operations?: string;
  /** The revision of the built-in store. Absent, like the fields below, if the cluster had no revisions. */
  readonly revision?: number;
  /** The lease that kept the revision from being compacted during the backup. */
  readonly hold?: number;
  /** The TTL of each lease in seconds, by lease ID. */
  readonly leases?: Readonly<Record<string, number>>;
  /** The security settings that were in force, unless they were the defaults. It is up to the reader to check them. */
  readonly security?: unknown;
  /** The cluster's key records, if it has any. It is up to the reader to check them. */
  readonly credentials?: unknown;
  /** The IDs of the leases that have an owner, by owner. */
  readonly leaseOwners?: Readonly<Record<string, readonly number[]>>;
  /** The wide IDs of the leases that have one, by lease ID. */
  readonly wideLeases?: Readonly<Record<string, WideLeaseId>>;
}

/** An entry of a snapshot file. */
export interface SnapshotEntry extends SavedValues, Omit<SavedEntry, 'key' | 'value' | 'owner' | 'type' | 'siblings'> {
  /** The exact key. It differs from `key` if it is not UTF-8. */
  readonly keyBytes: Uint8Array;
}

/**
 * Encodes a snapshot as newline-delimited JSON: a header, one line per key with its values in base64, and a trailer.
 * The trailer holds the number of entries and the SHA-256 of all earlier lines, so that truncation is detected. Readers
 * ignore fields that they do not know.
 */
export class SnapshotWriter {
  readonly #digest = createHash('sha256');
  #entries = 0;

  get entries(): number {
    return this.#entries;
  }

  header(head: SnapshotHead): string {
    return this.#line({ schemaVersion: 1, kind: 'snapshot', ...head });
  }

  applicationHeader(head: SnapshotHead, record: ApplicationRecord, operations: Uint8Array): string {
    const { restored: _, ...application } = record;
    return this.header({ application, ...head, operations: toBase64(operations) });
  }

  /** The line has no key, so that earlier releases refuse the file instead of taking its chunks for keys. */
  chunk(bytes: Uint8Array): string {
    this.#entries++;
    return this.#line({ chunk: toBase64(bytes) });
  }

  entry({ key, values, types, saved }: SavedValues, fields: object = {}): string {
    this.#entries++;
    const encoded = saved?.map((bytes) => bytes && toBase64(bytes));
    return this.#line({ key, values: values.map(toBase64), types, saved: encoded, ...fields });
  }

  /** The line depends on nothing but the entry, so every member writes the same for one revision. */
  storeEntry({ key, value, createRevision, modRevision, version, lease }: KeyEntry): string {
    const keyBase64 = isUtf8(key) ? undefined : bufferOf(key).toString('base64');
    const fields = { keyBase64, createRevision, modRevision, version, lease: lease === 0 ? undefined : lease };
    return this.entry({ key: bufferOf(key).toString(), values: [value] }, fields);
  }

  trailer(): string {
    return `${JSON.stringify({ entries: this.#entries, sha256: this.#digest.digest('hex') })}\n`;
  }

  #line(value: object): string {
    const text = `${JSON.stringify(value)}\n`;
    this.#digest.update(text);
    return text;
  }
}

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
const toBase64 = (bytes: Uint8Array): string => bufferOf(bytes).toString('base64');
const fromBase64 = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64'));

/** Encodes a state that is in memory, as {@link SnapshotWriter} describes. */
export function* snapshotLines(
  state: SavedState,
  at: string,
  security?: unknown,
  credentials?: unknown,
  cluster?: string,
): Generator<string> {
  const { mechanism, position, entries, typed, localMember } = state;
  const writer = new SnapshotWriter();
  yield writer.header({ mechanism, position, at, cluster, security, credentials, typed, localMember });
  for (const entry of entries) yield writer.entry(entry);
  yield writer.trailer();
}

/** Encodes the snapshot of an application whose chunks are at hand. */
export function* applicationLines(
  head: SnapshotHead,
  application: ApplicationRecord,
  operations: Uint8Array,
  chunks: Iterable<Uint8Array>,
): Generator<string> {
  const writer = new SnapshotWriter();
  yield writer.applicationHeader(head, application, operations);
  for (const chunk of chunks) yield writer.chunk(chunk);
  yield writer.trailer();
}

type Fields = Readonly<Record<string, JsonValue>>;

/**
 * Parses the output of {@link SnapshotWriter} line by line. Its methods throw HS-2029 if the snapshot is malformed,
 * modified or truncated.
 */
export class SnapshotReader {
  readonly #source: string;
  readonly #digest: Hash = createHash('sha256');
  #head: SnapshotHead | null = null;
  #entries = 0;
  #complete = false;

  constructor(source: string) {
    this.#source = source;
  }

  /** The number of entries so far. An application's initial state counts as none, like a store without keys. */
  get entries(): number {
    return this.#head?.isInitial === true ? 0 : this.#entries;
  }

  /** Whether the trailer has been read. */
  get isComplete(): boolean {
    return this.#complete;
  }

  /** Null until the first line has been read. */
  get head(): SnapshotHead | null {
    return this.#head;
  }

  /** The SHA-256 of the header and the entries read so far, in hex. */
  get sha256(): string {
    return this.#digest.copy().digest('hex');
  }

  /**
   * Returns the header once all lines have been read.
   *
   * @throws HS-2029 if the snapshot is truncated.
   */
  end(): SnapshotHead {
    if (this.#head !== null && this.#complete) return this.#head;
    throw this.#corrupt('is truncated');
  }

  /** Parses one line, given without its line break. Returns null for the header and the trailer. */
  read(line: string): SnapshotEntry | null {
    if (this.#complete) throw this.#corrupt('has data after its trailer');
    const value = this.#parse(line);
    if (typeof value['sha256'] === 'string') return this.#close(value);
    this.#digest.update(`${line}\n`);
    if (this.#head === null) {
      if (!isHeader(value)) throw this.#corrupt('does not start with a valid header');
      this.#head = value as unknown as SnapshotHead;
      return null;
    }
    const entry = this.#head.application === undefined ? entryOf(value, this.#head) : chunkOf(value);
    if (entry === null) throw this.#corrupt(`has an invalid entry in line ${this.#entries + 2}`);
    this.#entries++;
    return entry;
  }

  #parse(line: string): Fields {
    const limits = { maxBytes: LIMITS.snapshotLineBytes, maxDepth: 8, source: this.#source };
    try {
      return Object(parseJson(toUtf8(line), limits)) as Fields;
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
      throw this.#corrupt(`is truncated or damaged in line ${this.#head === null ? 1 : this.#entries + 2}`);
    }
  }

  #close({ entries, sha256 }: Fields): null {
    if (entries !== this.#entries || sha256 !== this.sha256) throw this.#corrupt('does not match its checksum');
    this.#complete = true;
    return null;
  }

  #corrupt(what: string): HyperSyncError {
    return new HyperSyncError(codes.snapshotCorrupt, `The snapshot ${this.#source} ${what}.`, {
      details: { source: this.#source },
    });
  }
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

function isHeader(fields: Fields): boolean {
  const { kind, schemaVersion, revision = 0, hold = 0, leases = {}, leaseOwners = {}, wideLeases = {} } = fields;
  const { application, operations = '' } = fields;
  if ((application !== undefined && !isApplicationRecord(application)) || typeof operations !== 'string') return false;
  if (typeof wideLeases !== 'object' || wideLeases === null) return false;
  if (!Object.entries(wideLeases).every(([id, wideId]) => isWideIdOf(wideId, Number(id)))) return false;
  const isLease = ([id, ttlSeconds]: [string, unknown]): boolean => isCount(Number(id)) && isCount(ttlSeconds);
  const isIdList = (ids: unknown): boolean => Array.isArray(ids) && ids.every(isCount);
  const hasOwners =
    typeof leaseOwners === 'object' && leaseOwners !== null && Object.values(leaseOwners).every(isIdList);
  const hasLeases = hasOwners && typeof leases === 'object' && leases !== null && Object.entries(leases).every(isLease);
  return kind === 'snapshot' && schemaVersion === 1 && isCount(revision) && isCount(hold) && hasLeases;
}

/** Returns null if the fields are invalid. Numbers that the file does not have are 0. */
function entryOf(fields: Fields, { leases }: SnapshotHead): SnapshotEntry | null {
  const { key, values, keyBase64 = '', createRevision = 0, modRevision = 0, version = 0, lease = 0 } = fields;
  if (typeof key !== 'string' || typeof keyBase64 !== 'string' || !Array.isArray(values)) return null;
  if (!isCount(createRevision) || !isCount(modRevision) || !isCount(version) || !isCount(lease)) return null;
  const ttlSeconds = lease === 0 ? 0 : leases?.[lease];
  if (ttlSeconds === undefined) return null;
  const { types, saved } = fields;
  if (types !== undefined && !isTextList(types, values.length)) return null;
  if (saved !== undefined && !isTextList(saved, values.length)) return null;
  return {
    key,
    keyBytes: keyBase64 === '' ? Buffer.from(key) : Buffer.from(keyBase64, 'base64'),
    values: values.map((text) => fromBase64(String(text))),
    ...(types && { types }),
    ...(saved && { saved: saved.map((text) => (text === null ? null : fromBase64(text))) }),
    createRevision,
    modRevision,
    version,
    lease,
    ttlSeconds,
  };
}

function chunkOf({ chunk }: Fields): SnapshotEntry | null {
  const bytes = fromBase64(typeof chunk === 'string' ? chunk : '');
  if (bytes.length === 0 || bytes.length > CHUNK_BYTES) return null;
  const numbers = { createRevision: 0, modRevision: 0, version: 0, lease: 0, ttlSeconds: 0 };
  return { key: '', keyBytes: new Uint8Array(), values: [bytes], ...numbers };
}

function isTextList(list: unknown, length: number): list is readonly (string | null)[] {
  return (
    Array.isArray(list) && list.length === length && list.every((item) => item === null || typeof item === 'string')
  );
}
