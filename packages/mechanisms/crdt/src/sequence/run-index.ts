import { firstWhere } from '../binary-search.ts';
import type { Run } from './run.ts';

const MAX_CHUNK = 512;

/** Indexes the runs of all sequences by dot. It is a list of sorted chunks, none of which is empty. */
export class RunIndex {
  readonly #chunks: Run[][] = [];
  #size = 0;

  /** Number of runs. */
  get size(): number {
    return this.#size;
  }

  find(author: number, counter: number): Run | null {
    const chunk = this.#chunks[this.#chunkOf(author, counter)];
    const run = chunk?.[rankIn(chunk, author, counter) - 1];
    return run?.author === author && counter < run.end ? run : null;
  }

  add(run: Run): void {
    this.#size++;
    const at = this.#chunkOf(run.author, run.start);
    const chunk = this.#chunks[at];
    if (chunk === undefined) return void this.#chunks.push([run]);
    chunk.splice(rankIn(chunk, run.author, run.start), 0, run);
    if (chunk.length > MAX_CHUNK) this.#chunks.splice(at + 1, 0, chunk.splice(MAX_CHUNK / 2));
  }

  remove(run: Run): void {
    this.#size--;
    const at = this.#chunkOf(run.author, run.start);
    const chunk = this.#chunks[at]!;
    chunk.splice(rankIn(chunk, run.author, run.start) - 1, 1);
    if (chunk.length === 0) this.#chunks.splice(at, 1);
  }

  /** Returns the runs that contain a dot of `author` in [from, to]. */
  within(author: number, from: number, to: number): Run[] {
    const found: Run[] = [];
    for (let at = this.#chunkOf(author, from); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!;
      for (let i = Math.max(0, rankIn(chunk, author, from) - 1); i < chunk.length; i++) {
        const run = chunk[i]!;
        if (startsAfter(run, author, to)) return found;
        if (run.author === author && run.end > from) found.push(run);
      }
    }
    return found;
  }

  *all(): Generator<Run> {
    for (const chunk of this.#chunks) yield* chunk;
  }

  /** Returns the last chunk that does not start after the dot, or else the first. */
  #chunkOf(author: number, counter: number): number {
    return Math.max(0, firstWhere(this.#chunks, (chunk) => startsAfter(chunk[0]!, author, counter)) - 1);
  }
}

function startsAfter(run: Run, author: number, counter: number): boolean {
  return run.author === author ? run.start > counter : run.author > author;
}

/** Returns the number of runs that do not start after the dot. */
function rankIn(chunk: readonly Run[], author: number, counter: number): number {
  return firstWhere(chunk, (run) => startsAfter(run, author, counter));
}
