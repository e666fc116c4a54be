/** @file Builds databases as etcd leaves them, including what HyperSync never writes. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { KeyValueSchema } from '../src/generated/rpc_pb.ts';
import { encode } from '../src/methods.ts';
import type { BoltEntry } from '../src/snapshot/bolt-format.ts';
import { encodeLease, encodeRevision } from '../src/snapshot/records.ts';
import { encodeSnapshot } from '../src/snapshot/snapshot-writer.ts';

export type Buckets = Readonly<Record<string, readonly BoltEntry[]>>;

interface PutOptions {
  readonly created?: number;
  readonly version?: number;
  readonly lease?: bigint;
  /** The position within the revision. */
  readonly position?: number;
}

export function put(
  revision: number,
  key: string | Buffer,
  value: string | Buffer,
  options: PutOptions = {},
): BoltEntry {
  const { created = revision, version = 1, lease = 0n, position = 0 } = options;
  const numbers = { createRevision: BigInt(created), modRevision: BigInt(revision), version: BigInt(version), lease };
  const message = encode(KeyValueSchema, { key: Buffer.from(key), value: Buffer.from(value), ...numbers });
  return { key: encodeRevision(revision, position), value: Buffer.from(message) };
}

export function deletion(revision: number, key: string): BoltEntry {
  const value = Buffer.from(encode(KeyValueSchema, { key: Buffer.from(key) }));
  return { key: Buffer.concat([encodeRevision(revision), Buffer.from('t')]), value };
}

export function lease(id: bigint, ttlSeconds: number, remainingSeconds = 0): BoltEntry {
  const { key, value } = encodeLease({ id, ttlSeconds });
  const remaining = new BinaryWriter().tag(3, WireType.Varint).int64(remainingSeconds).finish();
  return { key, value: Buffer.concat([value, remaining]) };
}

export function named(key: string, value: string | Buffer = ''): BoltEntry {
  return { key: Buffer.from(key), value: Buffer.from(value) };
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Returns a snapshot with its checksum. The entries of each bucket must be in order. */
export async function snapshotOf(buckets: Buckets, pageSize?: number): Promise<Buffer> {
  const all = Object.entries(buckets).map(([name, entries]) => ({ name, entries: () => entries }));
  return Buffer.concat((await collect(encodeSnapshot(all, pageSize))).map(({ blob }) => blob));
}

export const withoutChecksum = (snapshot: Buffer): Buffer => Buffer.from(snapshot.subarray(0, -32));
