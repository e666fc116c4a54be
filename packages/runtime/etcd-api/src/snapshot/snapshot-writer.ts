/** @file Encodes keys and leases as a snapshot that etcd restores. */
import { createHash } from 'node:crypto';
import type { BoltEntry } from './bolt-format.ts';
import { layOutDatabase, type BoltBucket, type BoltDatabase } from './bolt-writer.ts';
import { BUCKETS } from './database.ts';
import { COMPACTION_KEYS, encodeLease, encodeRevision, type EtcdLease } from './records.ts';
import type { SpoolRecord } from './spool.ts';

/** The size of each response, which is far below the 4 MiB that gRPC clients accept by default. */
const BLOB_BYTES = 256 * 1024;

/** The state of the store at one revision. */
export interface SnapshotContent {
  readonly revision: number;
  readonly leases: readonly Pick<EtcdLease, 'id' | 'ttlSeconds'>[];
  /** Returns each key as an encoded `KeyValue`, ordered by the revision of its last change. It is called twice. */
  keys(): Iterable<SpoolRecord> | AsyncIterable<SpoolRecord>;
}

export interface SnapshotBlob {
  /** The size of the database that follows this blob. The checksum does not count. */
  readonly remainingBytes: number;
  readonly blob: Buffer;
}

/**
 * Returns the buckets of a database that is compacted at its last revision. etcd then continues from that revision, and
 * tells a watcher of an earlier revision to list again. The database has no storage version, so etcd 3.4 to 3.6 all
 * accept it.
 */
export function bucketsOf(content: SnapshotContent): BoltBucket[] {
  const compacted = encodeRevision(Math.max(1, content.revision));
  const filled: Partial<Record<string, BoltBucket['entries']>> = {
    key: () => numbered(content.keys()),
    lease: () => content.leases.map(encodeLease).sort((a, b) => a.key.compare(b.key)),
    meta: () => COMPACTION_KEYS.map((name) => ({ key: Buffer.from(name), value: compacted })),
  };
  return BUCKETS.map((name) => ({ name, entries: filled[name] ?? (() => []) }));
}

/** Yields a database in pieces, and last its checksum. */
export async function* encodeSnapshot(buckets: readonly BoltBucket[], pageSize?: number): AsyncGenerator<SnapshotBlob> {
  const database = await layOutDatabase(buckets, pageSize);
  const hash = createHash('sha256');
  let remainingBytes = database.size;
  for await (const blob of blobsOf(database)) {
    hash.update(blob);
    remainingBytes -= blob.length;
    yield { remainingBytes, blob };
  }
  yield { remainingBytes, blob: hash.digest() };
}

async function* blobsOf({ pages }: BoltDatabase): AsyncGenerator<Buffer> {
  let blob = Buffer.allocUnsafe(BLOB_BYTES);
  let length = 0;
  for await (const page of pages) {
    for (let at = 0; at < page.length;) {
      const copied = page.copy(blob, length, at);
      at += copied;
      length += copied;
      if (length < BLOB_BYTES) continue;
      yield blob;
      blob = Buffer.allocUnsafe(BLOB_BYTES);
      length = 0;
    }
  }
  if (length > 0) yield blob.subarray(0, length);
}

/** Gives each key of a revision its own position. */
async function* numbered(records: Iterable<SpoolRecord> | AsyncIterable<SpoolRecord>): AsyncGenerator<BoltEntry> {
  let last = 0;
  let position = 0;
  for await (const { revision, bytes } of records) {
    position = revision === last ? position + 1 : 0;
    last = revision;
    yield { key: encodeRevision(revision, position), value: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) };
  }
}
