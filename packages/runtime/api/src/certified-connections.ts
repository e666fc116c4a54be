import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { codes, HyperSyncError } from '@hypersync/base';
import { closeAfterResponse, onCertificateRefused, type Objection } from '@hypersync/network/server';
import { RawResponse } from './raw-response.ts';

/** Ends the connections whose certificate is no longer accepted. A change that has begun still gets its answer. */
export class CertifiedConnections {
  readonly #objections = new WeakMap<Socket, Objection | null>();

  /** Starts to follow the certificate of a connection. A second call for the same connection does nothing. */
  watch(socket: Socket): void {
    if (this.#objections.has(socket)) return;
    this.#objections.set(socket, null);
    onCertificateRefused(socket, (objection) => {
      this.#objections.set(socket, objection);
      closeAfterResponse(socket);
    });
  }

  /** @throws HS-2301 if the certificate was revoked during the request, and a temporary error if it is outdated. */
  requireAccepted(socket: Socket): void {
    const objection = this.#objections.get(socket);
    if (objection == null) return;
    const message = `The client certificate ${objection.reason}.`;
    if (objection.kind === 'revoked') throw new HyperSyncError(codes.apiUnauthenticated, message);
    throw new HyperSyncError(codes.nodeNotReady, message, {
      hint: 'Send the request again with a renewed certificate.',
    });
  }

  /** Cuts off an answer, if it is streamed, as soon as the certificate is refused. */
  monitor(socket: Socket, answer: unknown): void {
    const body = answer instanceof RawResponse ? answer.body : null;
    if (!(body instanceof Readable)) return;
    if (this.#objections.get(socket) == null) {
      const stopMonitoring = onCertificateRefused(socket, () => body.destroy());
      body.once('close', stopMonitoring);
      return;
    }
    body.destroy();
    this.requireAccepted(socket);
  }
}
