/** @file The kinds of gRPC method, over the encoded messages of a call. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { LIMITS } from '@hypersync/base';
import { etcdError } from './errors.ts';
import type { Exchange } from './exchange.ts';

/** Serves one call. */
export type Handler = (exchange: Exchange) => void;

/** Handlers by the path of their method. */
export type Service = Readonly<Record<string, Handler>>;

/** The fields of a message, as a plain object. */
export type Fields<Schema extends DescMessage> = Exclude<MessageInitShape<Schema>, MessageShape<Schema>>;

export function encode<Schema extends DescMessage>(schema: Schema, message: MessageInitShape<Schema>): Uint8Array {
  return toBinary(schema, create(schema, message));
}

export function decode<Schema extends DescMessage>(schema: Schema, frame: Uint8Array): MessageShape<Schema> {
  if (frame.length > LIMITS.proposalBytes) throw etcdError('requestTooLarge');
  try {
    return fromBinary(schema, frame, { readUnknownFields: false });
  } catch {
    throw etcdError('malformed');
  }
}

/** A method with one request. The call ends when `serve` has sent its responses. */
export function serverStream<Request extends DescMessage>(
  schema: Request,
  serve: (request: MessageShape<Request>, exchange: Exchange) => Promise<void>,
): Handler {
  return (exchange) => {
    const releaseCall = exchange.reserve(0);
    const withdraw = exchange.onEnd(releaseCall);
    const missing = (): void => exchange.fail(etcdError('malformed'));
    exchange.call.once('end', missing);
    exchange.call.once('data', (frame: Buffer) => {
      if (exchange.isOver) return;
      exchange.call.off('end', missing);
      withdraw();
      releaseCall();
      metered(exchange, frame, () => serve(decode(schema, frame), exchange)).then(
        () => exchange.end(),
        (thrown: unknown) => exchange.fail(thrown),
      );
    });
  };
}

export function unary<Request extends DescMessage, Response extends DescMessage>(
  request: Request,
  response: Response,
  serve: (request: MessageShape<Request>, exchange: Exchange) => Promise<MessageInitShape<NoInfer<Response>>>,
): Handler {
  return serverStream(request, async (message, exchange) =>
    exchange.send(encode(response, await serve(message, exchange))),
  );
}

/** Serves the requests of a stream one at a time. Resolves when the client has sent its last one. */
export async function eachRequest<Request extends DescMessage>(
  exchange: Exchange,
  schema: Request,
  serve: (request: MessageShape<Request>) => Promise<void>,
): Promise<void> {
  for await (const frame of exchange.call.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    if (exchange.isOver) return;
    await metered(exchange, frame, () => serve(decode(schema, frame)));
    await exchange.drained();
  }
}

/** Holds quota until the work is done, even if the client cancels its call earlier. */
async function metered(exchange: Exchange, { length }: Buffer, work: () => Promise<void>): Promise<void> {
  const release = exchange.reserve(length);
  try {
    await work();
  } finally {
    release();
  }
}
