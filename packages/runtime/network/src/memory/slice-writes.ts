/**
 * @file A TLS connection of Node.js keeps a buffer as large as its largest write until it closes. A hundred idle
 * connections that have each read one page of a list would hold 200 MiB, so large output is written in slices.
 */
import type { Writable } from 'node:stream';

/** The smallest slice. The fixed cost of a connection covers a buffer of this size. */
export const MIN_SLICE_BYTES = 32 * 1024;

type Done = (error?: Error | null) => void;
type Chunks = { readonly chunk: Uint8Array | string; readonly encoding: BufferEncoding }[];

const sliced = new WeakSet<Writable>();

function* slicesOf(chunks: Chunks, sliceBytes: number): Generator<Buffer> {
  let parts: Uint8Array[] = [];
  let room = sliceBytes;
  for (const { chunk, encoding } of chunks) {
    let rest = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;
    while (rest.length >= room) {
      const part = Buffer.from(rest.buffer, rest.byteOffset, room);
      yield parts.length === 0 ? part : Buffer.concat([...parts, part]);
      rest = rest.subarray(room);
      parts = [];
      room = sliceBytes;
    }
    if (rest.length > 0) parts.push(rest);
    room -= rest.length;
  }
  if (parts.length > 0) yield Buffer.concat(parts);
}

/**
 * Makes a stream pass on one slice at a time, which its writers do not notice. Calling it again has no effect.
 *
 * @param stream A TLS socket of HTTP/1.1, or an HTTP/2 stream that ends with trailers. Node.js would end any other
 * HTTP/2 stream with the first slice of its last write.
 */
export function sliceWrites(stream: Writable, sliceBytes: number = MIN_SLICE_BYTES): void {
  if (sliced.has(stream)) return;
  sliced.add(stream);
  const write = stream._write.bind(stream);
  const writev = stream._writev!.bind(stream);
  const writeEach = (slices: Iterator<Buffer>, done: Done): void => {
    const next = slices.next();
    if (next.done === true || stream.destroyed) return done();
    write(next.value, 'buffer' as BufferEncoding, (error) => (error ? done(error) : writeEach(slices, done)));
  };

  stream._write = (chunk: Uint8Array | string, encoding, done): void => {
    if (chunk.length <= sliceBytes) write(chunk, encoding, done);
    else writeEach(slicesOf([{ chunk, encoding }], sliceBytes), done);
  };
  stream._writev = (chunks: Chunks, done): void => {
    const bytes = chunks.reduce((sum, { chunk }) => sum + chunk.length, 0);
    if (bytes <= sliceBytes) writev(chunks, done);
    else writeEach(slicesOf(chunks, sliceBytes), done);
  };
}
