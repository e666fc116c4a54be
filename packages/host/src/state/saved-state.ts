import { createHash, type Hash } from 'node:crypto';
import { codes, HyperSyncError, LIMITS, parseJson, toUtf8, type JsonValue } from '@hypersync/base';
import type { KeyedValues, Position } from '@hypersync/interface';

/** A cluster's key-value state as of one position. */
export interface SavedState {
  readonly mechanism: string;
  readonly position: Position;
  readonly entries: readonly KeyedValues[];
}

/** The header of a snapshot file. */
export interface SnapshotHead {
  readonly mechanism: string;
  readonly position: Position;
  /** When the snapshot was taken, in ISO 8601, UTC. */
  readonly at: string;
}

/**
 * Encodes a snapshot as newline-delimited JSON: a header, one line per key with its values in base64, and a trailer.
 * The trailer holds the number of entries and the SHA-256 of all earlier lines, so that truncation is detected.
 */
export function* snapshotLines({ mechanism, position, entries }: SavedState, at: string): Generator<string> {
  const digest = createHash('sha256');
  const line = (value: object): string => {
    const text = `${JSON.stringify(value)}\n`;
    digest.update(text);
    return text;
  };
  yield line({ schemaVersion: 1, kind: 'snapshot', mechanism, position, at });
  for (const { key, values } of entries)
    yield line({ key, values: values.map((value) => Buffer.from(value).toString('base64')) });
  yield `${JSON.stringify({ entries: entries.length, sha256: digest.digest('hex') })}\n`;
}

/**
 * Parses the output of {@link snapshotLines} line by line. Its methods throw HS-2029 if the snapshot is malformed,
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

  get entries(): number {
    return this.#entries;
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
  read(line: string): KeyedValues | null {
    const limits = { maxBytes: LIMITS.answerBytes, maxDepth: 8, source: this.#source };
    const value = Object(parseJson(toUtf8(line), limits)) as Readonly<Record<string, JsonValue>>;
    if (this.#complete) throw this.#corrupt('has data after its trailer');
    if (typeof value['sha256'] === 'string') return this.#close(value);
    this.#digest.update(`${line}\n`);
    if (this.#head === null) {
      if (value['kind'] !== 'snapshot' || value['schemaVersion'] !== 1)
        throw this.#corrupt('does not start with a valid header');
      this.#head = value as unknown as SnapshotHead;
      return null;
    }
    const { key, values } = value;
    if (typeof key !== 'string' || !Array.isArray(values))
      throw this.#corrupt(`has an invalid entry in line ${this.#entries + 2}`);
    this.#entries++;
    return { key, values: values.map((text) => new Uint8Array(Buffer.from(String(text), 'base64'))) };
  }

  #close({ entries, sha256 }: Readonly<Record<string, JsonValue>>): null {
    if (entries !== this.#entries || sha256 !== this.#digest.digest('hex'))
      throw this.#corrupt('does not match its checksum');
    this.#complete = true;
    return null;
  }

  #corrupt(what: string): HyperSyncError {
    return new HyperSyncError(codes.snapshotCorrupt, `The snapshot ${this.#source} ${what}.`, {
      details: { source: this.#source },
    });
  }
}
