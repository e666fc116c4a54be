/** @file The few protobuf messages of etcd's KV service that the benchmark uses. */
import type { Inspected } from './client-process.ts';

const [VARINT, LENGTH_DELIMITED] = [0, 2];

export const putRequest = (key: string, value: Buffer): Buffer =>
  Buffer.concat([field(1, Buffer.from(key)), field(2, value)]);

/** A transaction without conditions that writes one value under all the keys. */
export const txnRequest = (keys: readonly string[], value: Buffer): Buffer =>
  Buffer.concat(keys.map((key) => field(2, field(2, putRequest(key, value)))));

/** A linearizable read of one key. */
export const rangeRequest = (key: string): Buffer => field(1, Buffer.from(key));

export function rangeResponse(message: Buffer): Inspected {
  const [header, entry] = [fieldOf(message, 1), fieldOf(message, 2)] as [Buffer, Buffer?];
  return { revision: fieldOf(header, 3) as number, value: entry && (fieldOf(entry, 5) as Buffer | undefined) };
}

/** Encodes a field of fewer than 16,384 bytes. */
function field(number: number, bytes: Buffer): Buffer {
  const [tag, { length }] = [(number << 3) | LENGTH_DELIMITED, bytes];
  if (length >= 1 << 14) throw new RangeError(`A field of ${length} bytes is too long.`);
  return Buffer.concat([length < 128 ? Buffer.of(tag, length) : Buffer.of(tag, length | 128, length >> 7), bytes]);
}

/** Returns the first field with this number. etcd's replies have only integers and length-delimited fields. */
function fieldOf(message: Buffer, number: number): Buffer | number | undefined {
  let at = 0;
  const varint = (): number => {
    for (let [value, scale] = [0, 1]; ; scale *= 128) {
      const byte = message.readUInt8(at++);
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  };
  while (at < message.length) {
    const [tag, value] = [varint(), varint()];
    const isInteger = (tag & 7) === VARINT;
    if (tag >> 3 === number) return isInteger ? value : message.subarray(at, at + value);
    if (!isInteger) at += value;
  }
  return undefined;
}
