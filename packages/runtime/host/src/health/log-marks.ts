import type { NodeId } from '@hypersync/interface';
import type { LogMark, StorageIds } from '../datadir/storage-ids.ts';
import type { Progress } from '../epoch/peer-messages.ts';

/**
 * Detects members that were restored from an old copy of their data directory.
 *
 * Such a member has forgotten votes, acknowledgements and operation IDs that the others rely on, so no mechanism can
 * let it catch up safely. Its storage ID is unchanged, but its write-ahead log is shorter than it was. Members
 * therefore report the length of their logs, and a member that starts with less than it once reported is outdated.
 */
export class LogMarks {
  readonly #epoch: number;
  readonly #storageIds: StorageIds;
  readonly #marks: Map<NodeId, LogMark>;
  readonly #outdated = new Set<NodeId>();
  #isSaved = true;

  constructor(epoch: number, storageIds: StorageIds) {
    this.#epoch = epoch;
    this.#storageIds = storageIds;
    this.#marks = new Map(Object.entries(storageIds.marksIn(epoch)));
  }

  /** Checks a member's report against its earlier ones. */
  check(member: NodeId, { run, recordsAtStart, records }: Pick<Progress, 'run' | 'recordsAtStart' | 'records'>): void {
    const mark = this.#marks.get(member);
    if (mark !== undefined && mark.run !== run && recordsAtStart < mark.records) return void this.#outdated.add(member);
    this.#outdated.delete(member);
    if (mark?.run === run && mark.records >= records) return;
    this.#marks.set(member, { run, records });
    this.#isSaved = false;
  }

  isOutdated(member: NodeId): boolean {
    return this.#outdated.has(member);
  }

  /** Stores the marks, so that they survive a restart of this node. */
  save(): void {
    if (!this.#isSaved) this.#storageIds.setMarks(this.#epoch, Object.fromEntries(this.#marks));
    this.#isSaved = true;
  }
}
