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

/** Copies bytes. A small copy is part of Node's buffer pool, which costs much less than a buffer of its own. */
export function pooledCopy(bytes: Uint8Array): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(bytes);
  return new Uint8Array(buffer, byteOffset, length);
}
