import type { Readable } from 'node:stream';

/** A response body that is sent as is, without JSON encoding. */
export class RawResponse {
  readonly type: string;
  readonly body: string | Buffer | Readable;

  constructor(type: string, body: RawResponse['body']) {
    this.type = type;
    this.body = body;
  }
}
