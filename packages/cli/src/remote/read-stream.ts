import { codes, HyperSyncError, LIMITS } from '@hypersync/base';

type Chunks = AsyncIterable<Uint8Array>;

/**
 * Reads a stream to its end.
 * @throws HS-1008 as soon as it exceeds `maxBytes`.
 */
export async function allOf(chunks: Chunks, maxBytes: number, source: string): Promise<Uint8Array> {
  const all: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (size > maxBytes)
      throw new HyperSyncError(codes.limitExceeded, `${source} exceeds the limit of ${maxBytes} bytes.`);
    all.push(chunk);
  }
  return Buffer.concat(all);
}

/**
 * Yields the lines of a stream, without line breaks.
 * @throws HS-1008 as soon as a line is longer than any that a node writes.
 */
export async function* linesOf(chunks: Chunks, source: string): AsyncGenerator<string> {
  let begun: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    let from = 0;
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, from)) {
      yield Buffer.concat([...begun, chunk.subarray(from, end)]).toString();
      [begun, size, from] = [[], 0, end + 1];
    }
    begun.push(chunk.subarray(from));
    size += chunk.length - from;
    if (size > LIMITS.snapshotLineBytes)
      throw new HyperSyncError(
        codes.limitExceeded,
        `${source} contains a line that exceeds the limit of ${LIMITS.snapshotLineBytes} bytes.`,
      );
  }
  if (size > 0) yield Buffer.concat(begun).toString();
}
