/** A longer response is written in pieces, whose progress tells a slow reader from one that has stopped. */
export const PIECE_BYTES = 128 * 1024;

export function* piecesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) yield bytes.subarray(at, at + PIECE_BYTES);
}
