/**
 * @file V8 collects by how its heap grows, and the bytes of ArrayBuffers are no part of that. A node moves megabytes a second through
 * them, so that left alone it would hold more dead ones than live ones.
 */

/** Frees the memory now, if these bytes are all of it. For its only owner: every view of it is empty afterwards. */
export function giveBack(bytes: Uint8Array): void {
  if (bytes.length === bytes.buffer.byteLength) (bytes.buffer as ArrayBuffer).transfer(0);
}
