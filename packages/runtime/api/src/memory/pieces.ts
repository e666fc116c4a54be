/** The size of one write. A longer response is split, so that its progress tells a slow reader from a stopped one. */
export const PIECE_BYTES = 128 * 1024;

/** Splits a response into pieces of `PIECE_BYTES`, without copying it. */
export function* piecesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) yield bytes.subarray(at, at + PIECE_BYTES);
}
