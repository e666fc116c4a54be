import { status } from '@grpc/grpc-js';
import { RequestsSchema } from '../generated/client_pb.ts';
import { MessageReader, type InputErrors } from '../grpc/message-reader.ts';
import type { RawStream } from '../grpc/served-connection.ts';
import type { Intake } from '../memory/intake.ts';
import { overheadOf } from '../memory/overhead.ts';
import { MAX_MESSAGES } from '../rpc/codec.ts';

/** Ends a stream with a gRPC status. */
export class InputError extends Error {
  readonly status: status;

  constructor(code: status, message: string) {
    super(message);
    this.status = code;
  }
}

const ERRORS: InputErrors = {
  malformed: () => new InputError(status.INTERNAL, 'The message is incomplete or cannot be decompressed.'),
  violation: (message) => new InputError(status.INTERNAL, message),
  unknownEncoding: () => new InputError(status.UNIMPLEMENTED, 'Only the encodings gzip and deflate are supported.'),
  tooLarge: (length, maxBytes) =>
    new InputError(status.RESOURCE_EXHAUSTED, `Received message larger than max (${length} vs ${maxBytes})`),
};

/**
 * Takes the input of a call over from grpc-js, which shows a message only after buffering and decompressing it, and
 * reads sixteen messages ahead. The caller must then not read from the call.
 *
 * @param minOverhead Returns the least memory to count for a frame beyond its size.
 */
export function readFrames({ stream, headers }: RawStream, intake: Intake, minOverhead: () => number): MessageReader {
  const reader = new MessageReader({
    stream,
    encoding: String(headers['grpc-encoding'] ?? ''),
    intake,
    errors: ERRORS,
    overheadOf: (frame) => Math.max(overheadOf(RequestsSchema, frame, MAX_MESSAGES), minOverhead()),
  });
  stream.removeAllListeners('data');
  stream.on('data', (chunk: Buffer) => reader.add(chunk));
  stream.once('end', () => reader.end());
  return reader;
}
