/** @file The few protobuf messages of etcd's KV and Watch services that several groups use. */
import type { Inspected } from './client-process.ts';
import { field, FieldReader } from './protobuf.ts';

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
  const value = new FieldReader(message).find(2)?.nested().find(5)?.bytes();
  return { revision: revisionOf(message), value };
}

/** Returns the revision in the header of a response. */
export function revisionOf(message: Buffer): number {
  return new FieldReader(message).find(1)?.nested().find(3)?.integer ?? 0;
}
