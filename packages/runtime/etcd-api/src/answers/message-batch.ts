import { PREFIX_BYTES } from '@hypersync/network/server';
import type { Exchange } from '../exchange.ts';

/** Small messages of one stream that are written together. */
export class MessageBatch {
  /** The size of the messages, including gRPC's prefixes. */
  bytes = 0;
  readonly #messages: { readonly fields: readonly Uint8Array[]; readonly length: number }[] = [];

  /** Adds a message that consists of these encoded fields. They are not copied until the batch is sent. */
  add(fields: readonly Uint8Array[]): void {
    let length = 0;
    for (const field of fields) length += field.length;
    this.#messages.push({ fields, length });
    this.bytes += PREFIX_BYTES + length;
  }

  /** Sends the messages. Call it within `Exchange.inTurn`, unless the stream has no other sender. */
  send(exchange: Exchange): void {
    if (exchange.call.splitsFields !== true)
      for (const { fields } of this.#messages) exchange.sendWhole(Buffer.concat(fields));
    else if (this.bytes > 0) exchange.sendPiece(this.#frames(), null);
  }

  #frames(): Buffer {
    const frames = Buffer.allocUnsafe(this.bytes);
    let at = 0;
    for (const { fields, length } of this.#messages) {
      frames[at] = 0; // Not compressed.
      at = frames.writeUInt32BE(length, at + 1);
      for (const field of fields) {
        frames.set(field, at);
        at += field.length;
      }
    }
    return frames;
  }
}
