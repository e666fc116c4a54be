/** @file Builds the handlers for the kinds of gRPC method, and encodes and decodes their messages. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { etcdError, MessageTooLarge } from './errors.ts';
import type { Exchange, ServeFrame } from './exchange.ts';

/** Serves one call. */
export type Handler = (exchange: Exchange) => void;

/** Handlers by the path of their method. */
export type Service = Readonly<Record<string, Handler>>;

/** The fields of a message, as a plain object. */
export type Fields<Schema extends DescMessage> = Exclude<MessageInitShape<Schema>, MessageShape<Schema>>;

export function encode<Schema extends DescMessage>(schema: Schema, message: MessageInitShape<Schema>): Uint8Array {
  return toBinary(schema, create(schema, message));
}

/** Decodes a request, or throws the status for a malformed one. */
export function decode<Schema extends DescMessage>(schema: Schema, frame: Uint8Array): MessageShape<Schema> {
  return decodeWith((bytes) => fromBinary(schema, bytes, { readUnknownFields: false }), frame);
}

/** Decodes a request with `read`, and turns its failure into a status. */
export function decodeWith<Message>(read: (frame: Uint8Array) => Message, frame: Uint8Array): Message {
  try {
    return read(frame);
  } catch {
    throw etcdError('malformed');
  }
}

/** Defines a method with one request, which does its own decoding and encoding. */
export function encoded(serve: ServeFrame): Handler {
  return (exchange) => exchange.serveOne(serve);
}

/** Defines a method with one request. The call ends when `serve` has sent its responses. */
export function serverStream<Request extends DescMessage>(
  schema: Request,
  serve: (request: MessageShape<Request>, exchange: Exchange) => Promise<void>,
): Handler {
  return encoded((frame, exchange) => serve(decode(schema, frame), exchange));
}

/** Defines a method with one request and one response. */
export function unary<Request extends DescMessage, Response extends DescMessage>(
  request: Request,
  response: Response,
  serve: (request: MessageShape<Request>, exchange: Exchange) => Promise<MessageInitShape<NoInfer<Response>>>,
): Handler {
  return encoded(async (frame, exchange) => encode(response, await serve(decode(request, frame), exchange)));
}

/**
 * Serves the requests of a stream one at a time. Resolves when the client has sent its last one.
 * @param refuse Answers a request that is too large. Without it, such a request ends the stream.
 */
export async function eachRequest<Request extends DescMessage>(
  exchange: Exchange,
  schema: Request,
  serve: (request: MessageShape<Request>) => Promise<void>,
  refuse?: (error: MessageTooLarge) => void,
): Promise<void> {
  while (!exchange.isOver) {
    try {
      const frame = await exchange.receive();
      if (frame === null || exchange.isOver) return;
      await serve(decode(schema, frame));
    } catch (thrown) {
      if (refuse === undefined || !(thrown instanceof MessageTooLarge)) throw thrown;
      refuse(thrown);
    }
    await exchange.untilRoom();
  }
}
