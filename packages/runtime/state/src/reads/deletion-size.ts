/**
 * @file Checks that the keys which a command deletes fit into memory. Every member holds these keys while it applies
 * the command. A command that is too large would kill all members, and again when they replay it, so it is refused
 * before it is proposed. The check reads this member's copy, which may lag, and its outcome is not part of the log.
 */
import { codes, formatSize, HyperSyncError } from '@hypersync/base';
import type { DeleteRequest, KeyRequest, PutRequest, StoreCommand } from '@hypersync/kv-model';
import { visitRange } from '../kv/keyspace/scans.ts';
import { keyOf } from '../kv/model/record.ts';
import type { StoreState } from '../kv/store-state.ts';
import type { Store } from '../kv/store.ts';
import type { Work } from '../machine/work.ts';
import type { Pacer } from './pacer.ts';

/** The memory that a deleted key takes in addition to its length. */
const KEY_BYTES = 300;

/** The member that has the least memory for deleted keys. */
interface DeletionBound {
  /** The default is this node. */
  readonly node?: string;
  /** Its memory limit. */
  readonly limit: number;
  readonly deletion: number;
}

/**
 * Checks the deletes in all branches of a command, and the leases to which it adds keys. Returns null if the check has
 * finished at once, and otherwise a promise for its end.
 *
 * @throws HS-1008 if the keys would not fit.
 */
export function checkDeletionSize(
  store: Store,
  command: StoreCommand,
  bound: DeletionBound,
  pacer: Pacer,
): Promise<void> | null {
  const isRelevant = command.type === 'delete' || command.type === 'txn' || (command.type === 'put' && !!command.lease);
  if (!isRelevant || !store.isUsable) return null;
  const { state } = store;
  const { keys, bytes } = state.keyspace.usage;
  if (keys * KEY_BYTES + bytes <= bound.deletion) return null;

  const work = new DeletionSize(state, bound).add(command);
  const step = (): boolean => !store.isUsable || store.state !== state || work.next().done === true;
  const finish = async (): Promise<void> => {
    for (let isDone = false; !isDone;) isDone = await pacer.run(step);
  };
  return step() ? null : finish();
}

class DeletionSize {
  readonly #state: StoreState;
  readonly #bound: DeletionBound;
  #bytes = 0;

  constructor(state: StoreState, bound: DeletionBound) {
    this.#state = state;
    this.#bound = bound;
  }

  *add(request: KeyRequest): Work {
    if (request.type === 'put') this.#checkLease(request);
    else if (request.type === 'delete' && request.end !== undefined) yield* this.#addRange(request);
    if (request.type !== 'txn') return;
    for (const one of [...request.success, ...request.failure]) {
      yield* this.add(one);
      if (one.type === 'delete' && one.end !== undefined) yield;
    }
  }

  *#addRange(request: DeleteRequest): Work {
    const { keyspace } = this.#state;
    let count = 0;
    yield* visitRange(keyspace, request, { revision: keyspace.state.revision, skipsReserved: true }, (key) => {
      this.#bytes += KEY_BYTES + key.length;
      if (this.#bytes > this.#bound.deletion)
        throw this.#tooManyKeys('The request would delete', 'Delete smaller ranges');
      count++;
      return count !== request.limit;
    });
  }

  /**
   * Checks a lease when a key is attached, because the end of a lease cannot be refused. The lease's other keys are
   * assumed to be as long as this key.
   */
  #checkLease({ key, lease }: PutRequest): void {
    const { keyspace, leases } = this.#state;
    const keys = typeof lease === 'number' ? (leases.find(lease)?.keys ?? 0) : 0;
    if (keys * (KEY_BYTES + key.length) < this.#bound.deletion || keyspace.get(keyOf(key))?.lease === lease) return;
    throw this.#tooManyKeys('The end of the lease would delete', 'Spread the keys over several leases');
  }

  #tooManyKeys(what: string, remedy: string): HyperSyncError {
    const { node, limit } = this.#bound;
    const member = node === undefined ? 'this node' : `node "${node}"`;
    return new HyperSyncError(
      codes.limitExceeded,
      `${what} more keys than the memory limit of ${member} allows, which is ${formatSize(limit)}.`,
      { hint: `${remedy}, or give every member more memory.` },
    );
  }
}
