import { ByteReader, ByteWriter } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';
import { MAX_COORDINATES } from './api.ts';
import { readLifetime, writeLifetime } from './messages.ts';

export const MAX_CONTRIBUTORS = 64;
export const MAX_NAME_BYTES = 256;
/** The message tag, which follows those of `SeriesMessage`. */
const TAG = 3;

/** A point, and the members from whose readings it comes. */
export interface Result {
  readonly point: readonly number[];
  readonly contributors: readonly string[];
}

/** A member's statement that a result was restored. */
export interface Restore extends Result {
  /** The last agreement before the restore. Any later agreement replaces the restored result. */
  readonly after: number;
  /** Orders the restores after the same agreement. */
  readonly generation: number;
}

/** @param lifetimeMs In a message, the time until the result expires. */
export function encodeRestore({ after, generation, point, contributors }: Restore, lifetimeMs?: number): Uint8Array {
  const writer = new ByteWriter().u8(TAG).varint(after).varint(generation);
  writer.list(point, (one, coordinate) => one.f64(coordinate));
  writer.list(contributors, (one, name) => one.string(name));
  return writeLifetime(writer, lifetimeMs).finish();
}

/** Returns null for a malformed message or one of another kind. */
export function decodeRestore(bytes: Uint8Array): (Restore & { readonly lifetimeMs?: number }) | null {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== TAG) return null;
  const after = reader.varint();
  const generation = reader.varint();
  const point = reader.list(MAX_COORDINATES, (one) => one.f64());
  const contributors = reader.list(MAX_CONTRIBUTORS, (one) => one.string(MAX_NAME_BYTES));
  const lifetime = readLifetime(reader);
  return reader.done() && point.every(Number.isFinite) ? { after, generation, point, contributors, ...lifetime } : null;
}

/**
 * The result from a backup or the previous epoch. A member trusts its own driver, or f + 1 peers that report the same,
 * so Byzantine members cannot replace a result by claiming a restore.
 */
export class RestoredResult {
  readonly #f: number;
  #own: Restore | null;
  #reports = new Map<number, Restore>();

  constructor(f: number, own: Restore | null) {
    this.#f = f;
    this.#own = own;
  }

  /** Returns the trusted restore, unless agreement `round` has replaced it. */
  at(round: number): Restore | null {
    return this.#own !== null && this.#own.after >= round ? this.#own : null;
  }

  /** The newest restore that any peer reports. */
  get unconfirmed(): Restore | null {
    return [...this.#reports.values()].sort(newestFirst)[0] ?? null;
  }

  replace({ point, contributors }: Result, after: number): Restore {
    this.#own = { point, contributors, after, generation: (this.#own?.generation ?? 0) + 1 };
    return this.#own;
  }

  /** Records a peer's report. Returns the restore that this member adopts because of it, if any. */
  learn(peer: number, report: Restore): Restore | null {
    this.#reports.set(peer, report);
    const content = contentOf(report);
    const alike = [...this.#reports.values()].filter((other) => contentOf(other) === content);
    if (alike.length <= this.#f) return null;

    // A correct member reports at least the (f + 1)th largest of each number.
    const proven = (field: 'after' | 'generation'): number =>
      alike.map((one) => one[field]).sort((a, b) => b - a)[this.#f]!;
    const confirmed = { ...report, after: proven('after'), generation: proven('generation') };
    if (this.#own !== null && newestFirst(confirmed, this.#own) >= 0) return null;
    this.#own = confirmed;
    return confirmed;
  }

  clone(): RestoredResult {
    const copy = new RestoredResult(this.#f, this.#own);
    copy.#reports = new Map(this.#reports);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data(this.#own === null ? null : encodeRestore(this.#own));
    state.map(this.#reports, (writer, report) => void writer.data(encodeRestore(report)));
  }
}

function contentOf({ point, contributors }: Result): string {
  return JSON.stringify([point, contributors]);
}

function newestFirst(a: Restore, b: Restore): number {
  return b.after - a.after || b.generation - a.generation;
}
