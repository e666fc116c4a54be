import type { AbiReader, AbiWriter } from '@hypersync/interface';
import type { Locator } from '../model/record.ts';

/** The copy of one record. */
export interface Relocation {
  /** The locator of the copy. */
  readonly to: Locator;
  readonly bytes: number;
  /** No change after this revision refers to the record. */
  readonly neededUntil: number;
}

/**
 * The copies of records that the history still refers to although their segments have been dropped, by the locator of
 * the original. There are none at feature version 2.
 */
export class Relocations {
  readonly #relocations = new Map<Locator, Relocation>();

  get size(): number {
    return this.#relocations.size;
  }

  get bytes(): number {
    return this.#relocations.values().reduce((sum, { bytes }) => sum + bytes, 0);
  }

  find(from: Locator): Locator | undefined {
    return this.#relocations.get(from)?.to;
  }

  add(from: Locator, relocation: Relocation): void {
    this.#relocations.set(from, relocation);
  }

  /** Forgets the records that no change from this revision on refers to. */
  forgetBefore(revision: number): void {
    for (const [from, { neededUntil }] of this.#relocations) if (neededUntil < revision) this.#relocations.delete(from);
  }

  write(writer: AbiWriter): void {
    writer.list([...this.#relocations], ([from, { to, bytes, neededUntil }]) => {
      for (const number of [from, to, bytes, neededUntil]) writer.uint(number);
    });
  }

  read(reader: AbiReader): void {
    reader.list(() => this.add(reader.uint(), { to: reader.uint(), bytes: reader.uint(), neededUntil: reader.uint() }));
  }
}
