/** @file What each part of the state counts toward `maxStateBytes`. The overheads follow the cost in memory. */
import type { Address } from './address.ts';
import type { NewEntry } from './entry.ts';
import type { Content } from './sequence/content.ts';

const ENTRY_BYTES = 200;
const RUN_BYTES = 320;
const PATH_STEP_BYTES = 96;
const LIST_ELEMENT_BYTES = 11;
const CODE_UNIT_BYTES = 2;
/** A set or map without its content. */
export const COLLECTION_BYTES = 192;
/** A text or list without its runs. */
export const SEQUENCE_BYTES = 640;

/** Returns what one entry of a counter, register or set counts toward the quota. */
export function entryFootprint(entry: NewEntry): number {
  return ENTRY_BYTES + addressFootprint(entry) + CODE_UNIT_BYTES * entry.field.length + entry.payload.length;
}

/**
 * Returns what a run counts without its content. The address counts too, because each run's record on disk repeats it.
 */
export function runFootprint(address: Address): number {
  return RUN_BYTES + addressFootprint(address);
}

export function contentFootprint(content: Content): number {
  if (typeof content === 'string') return CODE_UNIT_BYTES * content.length;
  return content.byteLength + LIST_ELEMENT_BYTES * content.length;
}

function addressFootprint({ name, path }: Address): number {
  let bytes = name.length;
  for (const field of path) bytes += PATH_STEP_BYTES + CODE_UNIT_BYTES * field.length;
  return bytes;
}
