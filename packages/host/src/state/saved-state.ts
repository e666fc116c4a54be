import { createHash, type Hash } from 'node:crypto';
import { codes, HyperSyncError, LIMITS, parseJson, toUtf8, type JsonValue } from '@hypersync/base';
import type { KeyedValues, Position } from '@hypersync/interface';

/** Everything that a cluster held as of one decision. */
export interface SavedState {
  readonly mechanism: string;
  readonly position: Position;
  readonly entries: readonly KeyedValues[];
}

/** What a snapshot says of itself. */
export interface SnapshotHead {
  readonly mechanism: string;
  readonly position: Position;
  /** ISO 8601, UTC. */
  readonly at: string;
}

/**
 * A snapshot as text, a line for each key. The last line counts and digests all before it, so that one that broke off is told
 * from a whole one.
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

/** Reads one back, line by line. Throws HS-2029 for anything that `snapshotLines` did not write, the end included. */
export class SnapshotReader {
  readonly #source: string;
  readonly #digest: Hash = createHash('sha256');
  #head: SnapshotHead | null = null;
  #entries = 0;
  #whole = false;

  constructor(source: string) {
    this.#source = source;
  }

  get entries(): number {
    return this.#entries;
  }

  /** Throws HS-2029 unless the whole snapshot was read. */
  end(): SnapshotHead {
    if (this.#head !== null && this.#whole) return this.#head;
    throw this.#damaged('ends too early');
  }

  /** Without its line break. Null for the lines that are no entry. */
  read(line: string): KeyedValues | null {
    const limits = { maxBytes: LIMITS.answerBytes, maxDepth: 8, source: this.#source };
    const value = Object(parseJson(toUtf8(line), limits)) as Readonly<Record<string, JsonValue>>;
    if (this.#whole) throw this.#damaged('goes on after its end');
    if (typeof value['sha256'] === 'string') return this.#close(value);
    this.#digest.update(`${line}\n`);
    if (this.#head === null) {
      if (value['kind'] !== 'snapshot' || value['schemaVersion'] !== 1) throw this.#damaged('does not begin as one');
      this.#head = value as unknown as SnapshotHead;
      return null;
    }
    const { key, values } = value;
    if (typeof key !== 'string' || !Array.isArray(values))
      throw this.#damaged(`has no key in line ${this.#entries + 2}`);
    this.#entries++;
    return { key, values: values.map((text) => new Uint8Array(Buffer.from(String(text), 'base64'))) };
  }

  #close({ entries, sha256 }: Readonly<Record<string, JsonValue>>): null {
    if (entries !== this.#entries || sha256 !== this.#digest.digest('hex')) throw this.#damaged('was changed');
    this.#whole = true;
    return null;
  }

  #damaged(what: string): HyperSyncError {
    return new HyperSyncError(codes.snapshotCorrupt, `${this.#source} ${what}.`, { details: { source: this.#source } });
  }
}
