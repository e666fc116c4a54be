import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import { MAX_TIMER_MS } from '@hypersync/base/duration';
import { status } from '@grpc/grpc-js';
import type { Intake } from '@hypersync/network/server';
import type { Call, Connection } from '../call.ts';
import { MessageTooLarge } from '../errors.ts';
import { parseTimeout } from '../transport/grpc-headers.ts';
import { encodeJson } from './json-request.ts';
import { JsonTranscoder } from './json-response.ts';
import { RequestBody } from './request-body.ts';
import { errorAnswer, JSON_TYPE, respond, type HttpResponse } from './responses.ts';
import type { Route } from './routes.ts';

/** What requests in HTTP/1.1 and HTTP/2 have in common. */
export type HttpRequest = Readable & { readonly headers: IncomingHttpHeaders };

/**
 * The memory that a listener's streams share for gathering the pieces of a message. Clients such as etcd3gw parse each
 * HTTP chunk of a stream as one message, so a message should leave in one chunk. A message that does not fit is sent in
 * several chunks.
 */
export interface GatherBudget {
  /** The remaining budget, in characters. */
  free: number;
}

export interface JsonCallDeps {
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  readonly connection: Connection;
  readonly budget: GatherBudget;
}

/** A call through the JSON gateway: one HTTP request and its response. */
export class JsonCall implements Call {
  readonly connection: Connection;
  readonly #route: Route;
  readonly #headers: IncomingHttpHeaders;
  readonly #body: RequestBody;
  readonly #response: HttpResponse;
  readonly #budget: GatherBudget;
  /** The part of the budget that this call holds until the client has read the text. */
  #gathered = 0;
  readonly #deadline: NodeJS.Timeout | undefined;
  /** The listeners of `onClose`, or null once they have been called. */
  #closeListeners: (() => void)[] | null = [];
  #intake: Intake | null = null;
  #hasReceived = false;
  /** The response that has begun, and its text that has not been written. */
  #message: JsonTranscoder | null = null;
  #text = '';
  #hasWritten = false;
  #isOver = false;

  constructor(route: Route, { request, response, connection, budget }: JsonCallDeps) {
    this.#budget = budget;
    this.connection = connection;
    this.#route = route;
    this.#headers = request.headers;
    this.#body = new RequestBody(request, Number(request.headers['content-length'] ?? Number.POSITIVE_INFINITY));
    this.#response = response;
    response.once('close', () => this.#closed());
    const timeoutMs = parseTimeout(String(request.headers['grpc-timeout']));
    if (timeoutMs <= MAX_TIMER_MS) this.#deadline = setTimeout(() => this.#expire(), timeoutMs);
  }

  /**
   * Returns a header. As in etcd, metadata other than `authorization` travels in headers with the prefix
   * `grpc-metadata-`.
   */
  header(name: string): string {
    const plain = name === 'authorization' ? this.#headers.authorization : undefined;
    return String(this.#headers[`grpc-metadata-${name}`] ?? plain ?? '');
  }

  open(intake: Intake): void {
    this.#intake = intake;
  }

  async receive(maxBytes: number): Promise<Buffer | null> {
    const intake = this.#intake;
    const takesOne = this.#route.streams !== 'both';
    if (intake === null || (takesOne && this.#hasReceived)) return null;
    this.#hasReceived = true;
    try {
      // An empty body stands for a request without fields.
      const text = (await this.#body.next(maxBytes, intake)) ?? (takesOne ? '{}' : null);
      if (text === null || this.#isOver) return null;
      const message = encodeJson(this.#route.request, text);
      if (message.length > maxBytes) throw new MessageTooLarge(message.length, maxBytes);
      return message;
    } catch (thrown) {
      intake.take()?.release();
      throw thrown;
    }
  }

  /** Does nothing. The headers wait for the first response, so that an earlier error can still set the HTTP status. */
  sendHeaders(): void {}

  send(message: Uint8Array, taken: () => void): void {
    this.beginMessage(message.length);
    this.sendPiece(message, taken);
  }

  beginMessage(length: number): void {
    this.#message = new JsonTranscoder(this.#route.response, length);
    this.#text = this.#isStream ? '{"result":' : '';
  }

  sendPiece(piece: Uint8Array, taken: () => void): void {
    const message = this.#message;
    if (this.#isOver || message === null) return;
    const text = message.push(piece);
    this.#text += text;
    if (message.isComplete) {
      this.#message = null;
      if (this.#isStream) this.#text += '}\n';
      else if (!this.#hasWritten) this.#response.setHeader('content-length', Buffer.byteLength(this.#text));
    } else if (this.#text === '' || (this.#isStream && this.#gather(text.length))) return void setImmediate(taken);
    if (!this.#hasWritten) this.#response.setHeader('content-type', JSON_TYPE);
    // Without this header, nginx holds a stream back until its buffer is full.
    if (!this.#hasWritten && this.#isStream) this.#response.setHeader('x-accel-buffering', 'no');
    this.#hasWritten = true;
    const gathered = Math.min(this.#gathered, this.#text.length);
    // Clients parse each HTTP chunk as one message, and Node.js would merge the writes of one tick into one chunk.
    this.#response.cork();
    this.#response.write(this.#text, () => {
      this.#release(gathered);
      taken();
    });
    this.#response.uncork();
    this.#text = '';
  }

  end(): void {
    if (!this.#finish()) return;
    if (!this.#hasWritten) this.#response.setHeader('content-type', JSON_TYPE);
    this.#response.end('');
  }

  fail(code: status, message: string): void {
    // An error cannot be inserted into a message that has begun. The response is broken off, so that the client cannot
    // take it for a whole one.
    if (this.#hasWritten && (this.#message !== null || !this.#isStream)) return this.close();
    if (!this.#finish()) return;
    const answer = errorAnswer(code, message, { isStream: this.#isStream });
    if (this.#hasWritten) this.#response.end(answer.body);
    else respond(this.#response, answer);
  }

  close(): void {
    this.#finish();
    // Passing an error makes HTTP/2 reset the stream with an error code.
    this.#response.destroy(new Error('The call was closed.'));
  }

  onClose(listener: () => void): void {
    if (this.#closeListeners === null) listener();
    else this.#closeListeners.push(listener);
  }

  get #isStream(): boolean {
    return this.#route.streams !== 'none';
  }

  /**
   * Reserves memory for text that is held back, or returns false if too little is free. A call takes at most half of
   * the available budget.
   */
  #gather(length: number): boolean {
    if (this.#gathered + 2 * length > this.#budget.free) return false;
    this.#budget.free -= length;
    this.#gathered += length;
    return true;
  }

  #release(length: number): void {
    const released = Math.min(length, this.#gathered);
    this.#gathered -= released;
    this.#budget.free += released;
  }

  /** Marks the call as over. Returns false if it was over already. */
  #finish(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    clearTimeout(this.#deadline);
    this.#body.discard();
    this.#intake?.close();
    return true;
  }

  #expire(): void {
    this.fail(status.DEADLINE_EXCEEDED, 'context deadline exceeded');
    this.#closed();
  }

  #closed(): void {
    const listeners = this.#closeListeners ?? [];
    this.#closeListeners = null;
    this.#finish();
    this.#release(this.#gathered);
    for (const listener of listeners) listener();
  }
}
