/**
 * @file The interface between the handlers and a transport, which is gRPC or the JSON gateway. Every message is encoded
 * in protobuf.
 */
import type { Socket } from 'node:net';
import type { status } from '@grpc/grpc-js';
import type { Intake } from '@hypersync/network/server';

/** A client's connection to the listener. */
export interface Connection {
  /** The socket, which has the client's address and certificate. */
  readonly socket: Socket;
  /** Whether the connection speaks HTTP/2. An HTTP/1.1 connection carries one call at a time. */
  readonly isHttp2: boolean;
  /**
   * Exempts the connection from eviction and from the timeout for idle unauthenticated connections. Returns false if
   * the client has no memory for it.
   */
  markAuthenticated(client: string): boolean;
  /**
   * Suspends the idle timeout during a call that needs no authentication. Returns the function that restarts the
   * timeout.
   */
  keepOpen(): () => void;
}

/** One call of a method: a stream of requests, a stream of responses, and a status. */
export interface Call {
  readonly connection: Connection;
  /**
   * Whether the transport writes pieces unchanged, as gRPC does. A piece may then end anywhere, so its size does not
   * depend on the size of values. Between responses, a piece may also consist of whole responses with their gRPC
   * prefixes.
   */
  readonly splitsFields?: boolean;

  /** Returns a request header by its name in lower case, or an empty string if there is none. */
  header(name: string): string;

  /**
   * Starts to accept requests. Until then, requests are dropped. The call closes the intake when it ends.
   * @param intake Counts the memory of the requests against their client.
   * @param overheadOf Returns the memory that the work for a request needs beyond the request's size.
   */
  open(intake: Intake, overheadOf?: (request: Buffer) => number): void;

  /**
   * Resolves with the next request, or with null after the last one or once the call is closed. Only one `receive` may
   * be pending. The caller takes the request's memory from the intake.
   * @throws `MessageTooLarge` for a request above `maxBytes`, which is skipped. Any other error is final.
   */
  receive(maxBytes: number): Promise<Buffer | null>;

  /** Sends the response headers now instead of with the first response. */
  sendHeaders(): void;

  /** Sends a whole response. `taken` is called once the transport no longer holds it, unless the call closes first. */
  send(message: Uint8Array, taken: () => void): void;

  /** Starts a response of `length` bytes. No other response is sent until `sendPiece` has been given all of them. */
  beginMessage(length: number): void;

  /**
   * Sends the next bytes of the response that has begun. Without `splitsFields`, a piece consists of whole top-level
   * fields, except in the response of `Txn`. `taken` is called as for `send`, and the sender waits for it before it
   * produces more.
   */
  sendPiece(piece: Uint8Array, taken: () => void): void;

  /** Ends the call successfully, after the responses sent so far. */
  end(): void;

  /** Ends the call with an error, after the responses sent so far. The last of them may be incomplete. */
  fail(code: status, message: string): void;

  /**
   * Ends the call at once and drops what the client has not read. Where the protocol allows it, the connection's other
   * calls continue.
   */
  close(): void;

  /** Calls `listener` once when the transport is done with the call: it has ended, was cancelled or has timed out. */
  onClose(listener: () => void): void;
}

/** Serves the calls of one method, including their authentication. It does not throw. */
export type Method = (call: Call) => void;
