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

const owned = new WeakMap<object, readonly Uint8Array[]>();

/** Notes that nothing but `owner` refers to these buffers. */
export function setOwnedBuffers(owner: object, buffers: readonly Uint8Array[]): void {
  owned.set(owner, buffers);
}

/** Frees the buffers of an object that is no longer needed, if it owns any. */
export function freeOwnedBuffers(owner: object): void {
  owned.get(owner)?.forEach(freeBuffer);
  owned.delete(owner);
}

/** Borrowed buffers come in multiples of this size, so that consecutive pages of a list can use the same one. */
const BORROWED_UNIT = 128 * 1024;
const MIN_BORROWED_BYTES = 4 * BORROWED_UNIT;

const borrowed = new WeakSet<ArrayBufferLike>();
/** The buffer that was returned last. The next full collection frees it. */
let spare: WeakRef<ArrayBufferLike> | null = null;

/** Returns uninitialized bytes. A large buffer is used again after {@link returnBuffer}, which is optional. */
export function borrowBuffer(length: number): Uint8Array {
  if (length < MIN_BORROWED_BYTES) return Buffer.allocUnsafe(length);
  const capacity = Math.ceil(length / BORROWED_UNIT) * BORROWED_UNIT;
  let buffer = spare?.deref();
  if (buffer?.byteLength === capacity) spare = null;
  else buffer = Buffer.allocUnsafeSlow(capacity).buffer;
  borrowed.add(buffer);
  return Buffer.from(buffer, 0, length);
}

/** Ends the use of all views of a borrowed buffer. It does nothing for any other buffer. */
export function returnBuffer({ buffer }: Uint8Array): void {
  if (borrowed.delete(buffer)) spare = new WeakRef(buffer);
}
