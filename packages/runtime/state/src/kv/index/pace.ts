/**
 * @file How fast the key index writes its file in the background. A client's write needs about ten turns of the event
 * loop on its way through the cluster, and each turn may wait for a slice of this work. Slices are therefore short and
 * have rests between them. They grow if the file falls behind, because writes stop if it falls too far behind.
 *
 * The `urgency` runs from 0 to 1. At 1, something is waiting for the file.
 */

const MIN_SLICE_ENTRIES = 128;
const MAX_SLICE_ENTRIES = 1024;
/**
 * The longest rest. A slice that took longer has waited for the disk or the CPU, which says little about the next
 * slice.
 */
const MAX_REST_MS = 10;

/** Returns the number of entries to write or remove in one turn. */
export function sliceEntries(urgency: number): number {
  return Math.round(MIN_SLICE_ENTRIES * (MAX_SLICE_ENTRIES / MIN_SLICE_ENTRIES) ** urgency);
}

/** Returns the whole ms to wait after a slice. There is no rest from an urgency of one half on. */
export function restMs(urgency: number, sliceMs: number): number {
  return Math.floor(Math.max(0, 1 - 2 * urgency) * Math.min(sliceMs, MAX_REST_MS));
}
