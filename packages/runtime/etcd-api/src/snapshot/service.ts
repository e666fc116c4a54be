/** @file `Snapshot` of the Maintenance service. */
import { tmpdir } from 'node:os';
import { permissionsFor } from '@hypersync/access';
import { holdRevision, type AuditLog, type HeldRevision } from '@hypersync/host';
import { etcdLeaseId, type KeyEntry } from '@hypersync/kv-model';
import { keyValueOf } from '../convert.ts';
import type { Exchange } from '../exchange.ts';
import * as etcd from '../generated/rpc_pb.ts';
import { encode, serverStream, type Service } from '../methods.ts';
import { bucketsOf, encodeSnapshot } from './snapshot-writer.ts';
import { Spool, type SpoolRecord } from './spool.ts';

const BACKUP_READ = permissionsFor('backup:read');

/** The most snapshots that are sent at a time. Further calls wait, which bounds their memory and disk space. */
const MAX_RUNNING = 2;

export interface SnapshotOptions {
  readonly audit?: AuditLog | null;
  readonly spoolDirectory?: string | null;
}

/** Returns the handler of `Snapshot`. `runBytes` is how much of a snapshot is sorted in memory at a time. */
export function snapshotService(options: SnapshotOptions, runBytes: number): Service {
  const semaphore = new Semaphore();
  return {
    '/etcdserverpb.Maintenance/Snapshot': serverStream(etcd.SnapshotRequestSchema, async (_, exchange) => {
      exchange.guard.require(BACKUP_READ);
      exchange.backend.requireStore();
      const ended = new AbortController();
      exchange.onEnd(() => ended.abort());
      await semaphore.run(ended.signal, () => sendSnapshot(exchange, options, runBytes, ended.signal));
    }),
  };
}

async function sendSnapshot(
  exchange: Exchange,
  options: SnapshotOptions,
  runBytes: number,
  signal: AbortSignal,
): Promise<void> {
  const { backend } = exchange;
  const expectedBytes = backend.node.store.status?.bytes ?? 0;
  await using spool = await Spool.create(options.spoolDirectory ?? tmpdir(), expectedBytes, runBytes);
  const { revision, leases } = await fillSpool(exchange, options, spool, signal);
  const buckets = bucketsOf({
    revision,
    leases: leases.map((lease) => ({ id: etcdLeaseId(lease), ttlSeconds: lease.ttlSeconds })),
    keys: () => spool.sorted(signal),
  });
  const header = backend.header(revision);
  for await (const { remainingBytes, blob } of encodeSnapshot(buckets)) {
    exchange.send(encode(etcd.SnapshotResponseSchema, { header, remainingBytes: BigInt(remainingBytes), blob }));
    await exchange.drained();
    signal.throwIfAborted();
  }
}

/**
 * Copies one revision into the spool. The revision is held only during the copy, so a slow client does not delay
 * compaction.
 */
async function fillSpool(
  { backend, clientName }: Exchange,
  { audit }: SnapshotOptions,
  spool: Spool,
  signal: AbortSignal,
): Promise<Pick<HeldRevision, 'revision' | 'leases'>> {
  await using held = await holdRevision(backend.node);
  const { epoch, revision } = held;
  await audit?.record({ by: clientName, event: 'snapshot.taken', facts: { epoch, revision } });
  for await (const entries of held.pages()) {
    signal.throwIfAborted();
    await spool.add(entries.map(recordOf));
  }
  await spool.flush();
  return held;
}

function recordOf(entry: KeyEntry): SpoolRecord {
  // etcd's revisions start at 1. A key from before the store had revisions can have 0.
  const modRevision = Math.max(1, entry.modRevision);
  const dated = { ...entry, modRevision, createRevision: Math.max(1, entry.createRevision) };
  return { revision: modRevision, bytes: encode(etcd.KeyValueSchema, keyValueOf(dated)) };
}

/** Runs a limited number of tasks at a time, in the order of their arrival. */
class Semaphore {
  #running = 0;
  readonly #waiting = new Set<() => void>();

  async run(signal: AbortSignal, task: () => Promise<void>): Promise<void> {
    signal.throwIfAborted();
    if (this.#running < MAX_RUNNING) this.#running++;
    else await this.#wait(signal);
    try {
      await task();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#running--;
      else {
        this.#waiting.delete(next);
        next();
      }
    }
  }

  #wait(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.add(resolve);
      signal.addEventListener('abort', () => {
        if (this.#waiting.delete(resolve)) reject(signal.reason);
      });
    });
  }
}
