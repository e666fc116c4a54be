import { once } from 'node:events';
import { connect, type ClientHttp2Session, type ClientHttp2Stream, type IncomingHttpHeaders } from 'node:http2';
import { fromBinary, type DescMessage, type MessageShape } from '@bufbuild/protobuf';
import { onTestFinished } from 'vitest';

/** Opens a connection on which a test controls every stream. */
export function connectRaw(address: string): ClientHttp2Session {
  const session = connect(`http://${address}`, { maxSessionMemory: 1000 });
  onTestFinished(() => session.destroy());
  return session;
}

export function frameOf(message: Uint8Array, isCompressed = false): Buffer {
  const prefix = Buffer.of(Number(isCompressed), 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** A call whose responses are not read until `finish` is called. */
export class RawCall {
  readonly stream: ClientHttp2Stream;
  /** Resolves when the server has begun to answer. */
  readonly answered: Promise<unknown>;
  #status: IncomingHttpHeaders = {};

  constructor(session: ClientHttp2Session, method: string, headers: Record<string, string> = {}) {
    const path = `/etcdserverpb.${method}`;
    this.stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', ...headers });
    const note = (received: IncomingHttpHeaders): void => void (this.#status = received);
    this.stream.on('response', note).on('trailers', note);
    this.stream.on('error', () => {});
    this.answered = new Promise((resolve) => this.stream.once('response', resolve));
  }

  /** Reads to the end. Returns the status, and the response if there is one. */
  async finish<Schema extends DescMessage>(
    schema: Schema,
  ): Promise<{ code: number; details: string; response?: MessageShape<Schema> }> {
    const chunks: Buffer[] = [];
    await once(
      this.stream.on('data', (chunk: Buffer) => chunks.push(chunk)),
      'end',
    );
    const code = Number(this.#status['grpc-status']);
    const details = decodeURIComponent(String(this.#status['grpc-message'] ?? ''));
    if (code !== 0) return { code, details };
    return { code, details, response: fromBinary(schema, Buffer.concat(chunks).subarray(5)) };
  }
}
