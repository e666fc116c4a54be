/**
 * @file V8 schedules garbage collection by heap growth, which does not include the contents of ArrayBuffers. A node
 * passes megabytes per second through them, so without explicit freeing, dead buffers would take more memory than live
 * ones.
 */

/**
 * Frees the underlying buffer now, if the view covers all of it. The caller must be its only owner: all views of it
 * become empty.
 */
export function freeBuffer(bytes: Uint8Array): void {
  if (bytes.length === bytes.buffer.byteLength) (bytes.buffer as ArrayBuffer).transfer(0);
}
