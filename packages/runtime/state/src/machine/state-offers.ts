import { concatBytes, toUtf8 } from '@hypersync/base';
import { AbiReader, AbiWriter, encodeEntries, readEntries, type KeyedValues } from '@hypersync/interface';

/** The prefix of each chunk of a state offer. It is invalid UTF-8 and unlikely to be proposed by accident. */
const OFFER = Uint8Array.of(0xfc, ...toUtf8('hypersync offer'), 0);
/** Limit on offers collected at once. One offer per Byzantine member still leaves space for an honest one. */
const MAX_OFFERS = 256;

/**
 * Splits a member's state into chunks, which it proposes in order under one session. Each chunk is `OFFER`, the number
 * of chunks, the chunk's index, and a slice of the encoded entries.
 */
export function encodeOffer(entries: readonly KeyedValues[], partBytes: number): readonly Uint8Array[] {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, partBytes);
  encodeEntries(writer, entries);
  const bytes = writer.written();
  const parts = Math.ceil(bytes.length / partBytes);
  return Array.from({ length: parts }, (_, index) => {
    const head = new AbiWriter(32);
    head.uint(parts);
    head.uint(index);
    return concatBytes([OFFER, head.written(), bytes.subarray(index * partBytes, (index + 1) * partBytes)]);
  });
}

/** Whether a decided value is a chunk of a state offer. */
export function isOffer(value: Uint8Array): boolean {
  return Buffer.compare(value.subarray(0, OFFER.length), OFFER) === 0;
}

/**
 * Assembles state offers from an epoch's first decisions. Members of register and approximate agreement mechanisms can
 * end an epoch with different states. The first offer that is complete in the next epoch's total order becomes the
 * initial state on all members.
 */
export class OfferCollector {
  readonly #offers = new Map<number, Uint8Array[]>();

  /** Processes a decision, and returns the state if it completes an offer. Other values are ignored. */
  take(session: number, value: Uint8Array): readonly KeyedValues[] | null {
    if (!isOffer(value)) return null;
    try {
      const reader = new AbiReader(value.subarray(OFFER.length), true);
      const parts = reader.uint();
      const index = reader.uint();
      const known = this.#offers.get(session) ?? [];
      if (index !== known.length || (index === 0 && this.#offers.size >= MAX_OFFERS)) return null;
      known.push(reader.rest());
      this.#offers.set(session, known);
      if (known.length < parts) return null;
      const whole = new AbiReader(concatBytes(known), true);
      const entries = readEntries(whole);
      whole.end();
      return entries;
    } catch {
      // A faulty member can propose a malformed offer. Every member ignores it alike.
      return null;
    }
  }
}
