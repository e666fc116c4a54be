/** @file Streams the built-in store as a snapshot file, at one revision and without holding up writes. */
import { randomInt } from 'node:crypto';
import { codes, isHyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { endOfTurn } from '@hypersync/base/event-loop';
import { keyAfter, RESERVED_KEYS, type KeyEntry, type KeyRange, type LeaseInfo } from '@hypersync/kv-model';
import { CLUSTER_OWNER, idsByOwner, SnapshotWriter, type SnapshotHead } from '@hypersync/state';
import { securityForBackup, type SecuritySettings } from '../epoch/security-settings.ts';
import type { Node } from '../node/node.ts';
import { untilLogApplied } from './local-backup.ts';
import { localPage, localState } from './local-store.ts';

const onHoldFailed = bestEffortErrorHandler('Updating the lease of a backup');

/** How long the history is held for a backup that has stalled or was interrupted. */
const HOLD_SECONDS = 600;
const RENEW_MS = 30_000;
/** Keys per turn of the event loop. `LIMITS.rangeBytes` also bounds a page. */
const MIN_PAGE_KEYS = 4;
const MAX_PAGE_KEYS = 256;
/** How long reading a page should take. A value that the system has not cached takes a hundred times as long. */
const PAGE_MS = 2;
/** A resumed backup does not know how much of its hold is left, so it renews the hold after its first page. */
const RENEW_AT_ONCE_MS = 0;
const NO_BOUND = new Uint8Array();
/**
 * A backup reads these two ranges and the reserved keys between them separately, because a single range would skip the
 * reserved keys.
 */
const BEFORE_RESERVED: KeyRange = { key: NO_BOUND, end: RESERVED_KEYS.key };
const AFTER_RESERVED: KeyRange = { key: RESERVED_KEYS.end, end: NO_BOUND };

/** Where an interrupted backup continues. */
export interface BackupCursor {
  /** The `revision` in the header. */
  readonly revision: number;
  /** The `hold` in the header. */
  readonly hold?: number | undefined;
  /** The number of entries that the caller already has. */
  readonly skip: number;
}

/**
 * Starts a backup that is at least as recent as this call. Iterating `text` throws HS-2401 if the revision is compacted
 * in spite of the hold, as a restore does.
 *
 * @param source `member` saves what this member has, without a quorum. Nothing holds the revision then.
 * @throws The errors of `NodeStore.execute`, or those of `untilLogApplied`.
 */
export async function startBackup(
  node: Node,
  at: string,
  source: 'cluster' | 'member' = 'cluster',
): Promise<{ readonly head: SnapshotHead; readonly text: AsyncIterable<string> }> {
  if (source === 'member') await untilLogApplied(node);
  const hold = source === 'cluster' ? await holdHistory(node) : undefined;
  // Nothing is awaited from here on, so the position, the revision and the leases belong together.
  const { keyspace, leases } = localState(node);
  const { revision } = keyspace.state;
  const saved = [...leases.values()].filter((lease) => !isHold(lease));
  const owners = idsByOwner(saved);
  const wide = saved.flatMap(({ id, wideId }) => (wideId === undefined ? [] : [[id, wideId] as const]));
  const head: SnapshotHead = {
    mechanism: node.descriptor.id,
    position: { class: 'total-order', epoch: node.epoch.number, index: node.member.state.applied },
    at,
    cluster: node.clusterId ?? undefined,
    revision,
    ...(hold !== undefined && { hold }),
    ...(source === 'member' && { localMember: node.id }),
    leases: Object.fromEntries(saved.map(({ id, ttlSeconds }) => [id, ttlSeconds])),
    security: securityToSave(node),
    credentials: node.epoch.credentials,
    ...(owners.size > 0 && { leaseOwners: Object.fromEntries(owners) }),
    ...(wide.length > 0 && { wideLeases: Object.fromEntries(wide) }),
  };
  return { head, text: textOf(node, head, { revision, hold, skip: 0 }) };
}

/** Returns the security settings for the header of a backup; undefined if they are the defaults. */
export function securityToSave({ epoch, security }: Node): SecuritySettings | undefined {
  return securityForBackup(epoch.security, security?.settings);
}

/**
 * Continues a backup, on any member. The text has no header. Its trailer covers all entries, including the skipped
 * ones, so that the caller can verify those too. An empty line for each skipped page keeps the connection alive.
 *
 * @throws HS-2401 or HS-2402 if the revision is not available.
 * @throws The errors of `NodeStore.execute`.
 */
export async function resumeBackup(node: Node, cursor: BackupCursor): Promise<AsyncIterable<string>> {
  await node.store.execute({ type: 'range', key: NO_BOUND, revision: cursor.revision, keysOnly: true });
  const lease = cursor.hold === undefined ? undefined : localState(node).leases.find(cursor.hold);
  // The lease is revoked at the end, so it must not be one of an application.
  return textOf(node, null, { ...cursor, hold: lease !== undefined && isHold(lease) ? lease.id : undefined });
}

/** Whether a lease only defers compaction: it holds a revision (0 means none), and has no keys. */
function isHold({ holds, keys }: { readonly holds: number; readonly keys: number }): boolean {
  return holds !== 0 && keys === 0;
}

/** The store at one revision, as its clients see it. Disposing it lets compaction go on. */
export interface HeldRevision extends AsyncDisposable {
  readonly epoch: number;
  readonly revision: number;
  /** The leases, except those of backups and restores. */
  readonly leases: readonly Omit<LeaseInfo, 'remainingSeconds'>[];
  /** Yields all keys in order, except the reserved ones. It throws HS-2401 as a backup does. */
  pages(): AsyncIterable<readonly KeyEntry[]>;
}

/**
 * Holds a revision that is at least as recent as this call, for an export in another format.
 *
 * @throws The errors of `NodeStore.execute`.
 */
export async function holdRevision(node: Node): Promise<HeldRevision> {
  const hold = new Hold(node, await holdHistory(node), RENEW_MS);
  // Nothing is awaited from here on, so the revision and the leases belong together.
  const { keyspace, leases } = localState(node);
  const { revision } = keyspace.state;
  return {
    epoch: node.epoch.number,
    revision,
    leases: [...leases.values()]
      .filter((lease) => !isHold(lease) && (lease.owner !== CLUSTER_OWNER || lease.keys > 0))
      .map(({ id, wideId, ttlSeconds }) => ({ lease: id, wideLease: wideId, ttlSeconds })),
    async *pages() {
      for await (const entries of pagesOf(node, revision, [BEFORE_RESERVED, AFTER_RESERVED])) {
        yield entries;
        hold.renewIfDue();
      }
    },
    [Symbol.asyncDispose]: () => hold.release(),
  };
}

/** Returns the lease that defers compaction. A store that has no room for another lease is saved without one. */
async function holdHistory(node: Node): Promise<number | undefined> {
  const lease = randomInt(1, 2 ** 48);
  try {
    await node.store.execute({ type: 'grant', lease, ttlSeconds: HOLD_SECONDS, holdsHistory: true });
    return lease;
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code !== codes.limitExceeded) throw thrown;
    await node.readBarrier();
    return undefined;
  }
}

/** The lease of a backup, if it has one. A failure is harmless: every page checks its revision, and a lease expires. */
class Hold {
  readonly #node: Node;
  readonly #lease: number | undefined;
  #renewAt: number;

  constructor(node: Node, lease: number | undefined, renewInMs: number) {
    this.#node = node;
    this.#lease = lease;
    this.#renewAt = performance.now() + renewInMs;
  }

  renewIfDue(): void {
    if (performance.now() < this.#renewAt) return;
    this.#renewAt = performance.now() + RENEW_MS;
    void this.#update('keep-alive');
  }

  release(): Promise<void> {
    return this.#update('revoke');
  }

  async #update(type: 'keep-alive' | 'revoke'): Promise<void> {
    if (this.#lease !== undefined) await this.#node.store.execute({ type, lease: this.#lease }).catch(onHoldFailed);
  }
}

/** Yields the snapshot file, without a header if `head` is null. Only a finished backup revokes its hold. */
async function* textOf(node: Node, head: SnapshotHead | null, cursor: BackupCursor): AsyncGenerator<string> {
  const { revision, skip } = cursor;
  const hold = new Hold(node, cursor.hold, head === null ? RENEW_AT_ONCE_MS : RENEW_MS);
  const writer = new SnapshotWriter();
  if (head !== null) yield writer.header(head);
  for await (const entries of pagesOf(node, revision, [BEFORE_RESERVED, RESERVED_KEYS, AFTER_RESERVED])) {
    const skipped = Math.max(0, skip - writer.entries);
    const lines = entries.map((entry) => writer.storeEntry(entry)).slice(skipped);
    if (entries.length > 0) yield lines.length === 0 ? '\n' : lines.join('');
    hold.renewIfDue();
  }
  await hold.release();
  yield writer.trailer();
}

async function* pagesOf(
  node: Node,
  revision: number,
  ranges: readonly KeyRange[],
): AsyncGenerator<readonly KeyEntry[]> {
  let limit = MIN_PAGE_KEYS;
  for (const { key: first, end } of ranges) {
    for (let key: Uint8Array = first; ; await endOfTurn()) {
      const began = performance.now();
      const { entries, more } = localPage(node, { type: 'range', key, end, revision, limit });
      limit = nextPageKeys(limit, performance.now() - began);
      yield entries;
      if (!more) break;
      key = keyAfter(entries.at(-1)!.key);
    }
  }
}

/**
 * Returns the size of the page that follows one of this size and duration. The size can shrink by any amount, but at
 * most doubles.
 */
export function nextPageKeys(keys: number, tookMs: number): number {
  const fitting = Math.floor(keys * Math.min(2, PAGE_MS / tookMs));
  return Math.max(MIN_PAGE_KEYS, Math.min(fitting, MAX_PAGE_KEYS));
}
