import type { KeyEntry } from '@hypersync/kv-model';
import { fieldBytes } from '@hypersync/network/protobuf';
import { NUMBER_BYTES, type Answer } from './answer.ts';
import { FIELDS_PER_CHUNK, type Body } from './body.ts';
import { sortedIndexes, ValueOrder } from './sort.ts';
import { entryBytes, entryChunks, viewBytes, writeEntry } from './wire.ts';
import type { Chunk, Entry, EntrySource, WriteFields } from './wire.ts';

/** An order other than ascending by key. Entries that tie stay in the order in which they were added. */
export interface Order {
  readonly by: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value';
  readonly isDescending: boolean;
}

export interface SelectionOptions {
  readonly keysOnly?: boolean;
  readonly order?: Order | null;
  /** How many entries to keep, counted from the first in the order. */
  readonly limit?: number;
}

/** A sorted selection with a limit drops its surplus entries once it holds twice the limit plus this many. */
const MIN_SURPLUS = 4096;

/** The entries for a response, by locator. They must be added in key order. */
export class Selection {
  /** How many entries have been added, including those beyond the limit. */
  added = 0;
  readonly #answer: Answer;
  readonly #source: EntrySource;
  readonly #keysOnly: boolean;
  readonly #order: Order | null;
  readonly #limit: number;
  readonly #values: ValueOrder | null;
  #locators: number[] = [];
  /** Only a sorted selection has each entry's encoded size and the number by which it is sorted. */
  #sizes: number[] = [];
  #ranks: number[] = [];
  #length = 0;

  constructor(answer: Answer, source: EntrySource, options: SelectionOptions = {}) {
    this.#answer = answer;
    this.#source = source;
    this.#keysOnly = options.keysOnly ?? false;
    this.#order = options.order ?? null;
    this.#limit = options.limit ?? Number.POSITIVE_INFINITY;
    this.#values = this.#order?.by === 'value' ? new ValueOrder(source) : null;
  }

  /** The encoded size of the entries that are certain to be sent. */
  get certainBytes(): number {
    return this.#order === null || this.#limit === Number.POSITIVE_INFINITY ? this.#length : 0;
  }

  /** Adds an entry. Call it within a step of the answer. */
  add(entry: Entry): void {
    const position = this.added++;
    if (this.#order === null && position >= this.#limit) return;
    const size = fieldBytes(entryBytes(entry, this.#keysOnly));
    this.#locators.push(entry.locator);
    this.#length += size;
    this.#answer.use(this.#bytesPerEntry);
    if (this.#order === null) return;
    const { by } = this.#order;
    this.#sizes.push(size);
    if (by === 'key') this.#ranks.push(position);
    else this.#ranks.push(by === 'value' ? ValueOrder.rankOf(this.#source, entry) : entry[by]);
  }

  /** Drops surplus entries, and waits until there is memory for the rest. Call it between steps of the answer. */
  async settle(): Promise<void> {
    if (this.#locators.length >= 2 * this.#limit + MIN_SURPLUS) await this.#sort();
    await this.#answer.reserve();
  }

  /** Returns the entries as a repeated field. */
  async finish(field: number): Promise<Body> {
    await this.#sort();
    const [source, locators, keysOnly] = [this.#source, this.#locators, this.#keysOnly];
    this.#answer.use(locators.length * (NUMBER_BYTES - this.#bytesPerEntry));
    return {
      length: this.#length,
      chunks: () => chunksOf(field, source, locators, keysOnly),
    };
  }

  /** The memory for one entry. Sorting needs three arrays, a copy of each, and two arrays of indexes. */
  get #bytesPerEntry(): number {
    return this.#order === null ? NUMBER_BYTES : 6 * NUMBER_BYTES;
  }

  async #sort(): Promise<void> {
    if (this.#order === null) return;
    const [locators, sizes, ranks, values] = [this.#locators, this.#sizes, this.#ranks, this.#values];
    const sign = this.#order.isDescending ? -1 : 1;
    const compare = (a: number, b: number): number =>
      sign * (ranks[a]! - ranks[b]! || (values?.compare(locators[a]!, locators[b]!) ?? 0));
    await this.#answer.reserve(values === null ? 0 : ValueOrder.memoryFor(locators.length));
    const sorting = sortedIndexes(locators.length, compare);
    let step = await this.#answer.step(() => sorting.next());
    while (step.done !== true) step = await this.#answer.step(() => sorting.next());
    const kept = step.value.subarray(0, Math.min(this.#limit, locators.length));
    this.#locators = Array.from(kept, (index) => locators[index]!);
    this.#sizes = Array.from(kept, (index) => sizes[index]!);
    this.#ranks = Array.from(kept, (index) => ranks[index]!);
    this.#length = this.#sizes.reduce((sum, size) => sum + size, 0);
    this.#answer.use((kept.length - locators.length) * this.#bytesPerEntry);
    values?.clear();
  }
}

/** Copies entries straight into the pieces. An entry that does not fit into the rest of its piece is sent in parts. */
function* chunksOf(
  field: number,
  source: EntrySource,
  locators: readonly number[],
  keysOnly: boolean,
): Generator<Chunk> {
  let next = 0;
  const writeFields: WriteFields = (piece, start) => {
    let at = start;
    for (const end = Math.min(next + FIELDS_PER_CHUNK, locators.length); next < end; next++) {
      const room = piece.length - at;
      const view = source.viewAt?.(locators[next]!, keysOnly ? 0 : room);
      if (view === undefined || fieldBytes(viewBytes(view, keysOnly)) > room) break;
      at = writeEntry(piece, at, field, view, keysOnly);
    }
    return at;
  };
  while (next < locators.length) {
    const first = next;
    yield writeFields;
    if (next === first) yield* entryChunks(field, source, source.entryAt(locators[next++]!), keysOnly);
    yield null;
  }
}

/** The entries that the store has returned with the result of a command. A locator is an index. */
export class ReturnedEntries implements EntrySource {
  readonly entries: readonly Entry[];
  readonly #values: readonly Uint8Array[];

  constructor(returned: readonly KeyEntry[]) {
    this.#values = returned.map(({ value }) => value);
    this.entries = returned.map(({ key, value, ...numbers }, locator) => ({
      ...numbers,
      locator,
      key: Buffer.from(key).toString('latin1'),
      size: value.length,
    }));
  }

  entryAt(locator: number): Entry {
    return this.entries[locator]!;
  }

  readValue({ locator }: Entry, offset: number, length: number): Uint8Array {
    return this.#values[locator]!.subarray(offset, offset + length);
  }
}
