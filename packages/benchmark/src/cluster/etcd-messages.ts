/** @file The few protobuf messages of etcd's KV and Watch services that the benchmark uses. */
import type { Inspected } from './client-process.ts';

const [VARINT, LENGTH_DELIMITED] = [0, 2];

export const putRequest = (key: string, value: Buffer): Buffer =>
  Buffer.concat([field(1, Buffer.from(key)), field(2, value)]);

/** A transaction without conditions that writes one value under all the keys. */
export const txnRequest = (keys: readonly string[], value: Buffer): Buffer =>
  Buffer.concat(keys.map((key) => field(2, field(2, putRequest(key, value)))));

/** A linearizable read of one key. */
export const rangeRequest = (key: string): Buffer => field(1, Buffer.from(key));

/** A read of the keys that start with `name/`. */
export const prefixRequest = (name: string): Buffer =>
  Buffer.concat([rangeRequest(`${name}/`), field(2, Buffer.from(`${name}0`))]);

export const watchRequest = (key: string): Buffer => field(1, field(1, Buffer.from(key)));

export function rangeResponse(message: Buffer): Inspected {
  const [header, entry] = [fieldOf(message, 1), fieldOf(message, 2)] as [Buffer, Buffer?];
  return { revision: fieldOf(header, 3) as number, value: entry && (fieldOf(entry, 5) as Buffer | undefined) };
}

function field(number: number, bytes: Buffer): Buffer {
  const prefix = [(number << 3) | LENGTH_DELIMITED];
  let rest = bytes.length;
  for (; rest >= 128; rest >>= 7) prefix.push((rest & 127) | 128);
  return Buffer.concat([Buffer.of(...prefix, rest), bytes]);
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
