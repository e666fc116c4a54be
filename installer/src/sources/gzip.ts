import { crc32, inflateRawSync } from 'node:zlib';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { systemCodeOf } from '@hypersync/base/system-error';

const HEADER = 10;
const TRAILER = 8;

/**
 * Decompresses exactly one gzip member. zlib's gunzip also reads further members and ignores trailing data, so two
 * readers could see different contents (attack X18). The output size is capped to stop decompression bombs (X14).
 */
export function gunzipOne(bytes: Uint8Array, what: string): Uint8Array {
  const refuse = (reason: string): never => {
    throw new HyperSyncError(codes.archiveRejected, `${what}: ${reason}.`);
  };
  if (bytes.length < HEADER + TRAILER || bytes[0] !== 0x1f || bytes[1] !== 0x8b || bytes[2] !== 8) {
    return refuse('it is not a gzip file');
  }
  // Reject FHCRC, FEXTRA, FNAME and FCOMMENT (RFC 1952). The publisher never writes them, and they could hide data.
  if (bytes[3] !== 0) refuse('its gzip header has optional fields');
  const maxOutputLength = Math.min(LIMITS.unpackedBytes, Math.max(bytes.length * LIMITS.unpackRatio, 64 * 1024));
  const { output, consumed } = inflate(bytes.subarray(HEADER), maxOutputLength, refuse);
  if (HEADER + consumed + TRAILER !== bytes.length) refuse('there are bytes after the compressed data');
  const trailer = new DataView(bytes.buffer, bytes.byteOffset + HEADER + consumed, TRAILER);
  if (trailer.getUint32(0, true) !== crc32(output)) refuse('its checksum is wrong');
  if (trailer.getUint32(4, true) !== output.length) refuse('its length is wrong');
  return output;
}

function inflate(
  data: Uint8Array,
  maxOutputLength: number,
  refuse: (reason: string) => never,
): { output: Uint8Array; consumed: number } {
  try {
    // `info` makes zlib report how much input it consumed. Large chunks are used because the overhead of the default 16
    // KiB chunks is as high as the cost of decompression itself.
    const chunkSize = Math.min(maxOutputLength, 4 * 1024 * 1024, Math.max(8 * data.length, 64 * 1024));
    const result = inflateRawSync(data, { maxOutputLength, chunkSize, info: true }) as unknown as {
      buffer: Buffer;
      engine: { bytesWritten: number };
    };
    return { output: result.buffer, consumed: result.engine.bytesWritten };
  } catch (cause) {
    const tooLong = systemCodeOf(cause) === 'ERR_BUFFER_TOO_LARGE';
    return refuse(tooLong ? `it unpacks to more than ${maxOutputLength} bytes` : (cause as Error).message);
  }
}
