import { codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import type { Checkpoint } from './checkpoint.ts';

/** The fields of an audit entry that matter here. */
interface Entry {
  readonly number: number;
  readonly event: string;
  readonly facts: Readonly<Record<string, JsonValue>>;
  readonly previous: string;
  readonly hash: string;
}

/** How much of an audit log its checkpoints vouch for. */
export interface CheckpointSummary {
  /** The number of checkpoints that were compared with an entry. */
  readonly matched: number;
  /** The number of checkpoints of entries before the start of the log. */
  readonly older: number;
  /** The last entry that a checkpoint covers. */
  readonly through: number;
}

/**
 * Compares an audit log with its signed checkpoints. An intact hash chain does not show that entries are missing at
 * either end, or that the whole log was rewritten. Pass every entry to `add`, in order, and then call `conclude`.
 */
export class ChainEvidence {
  readonly #checkpoints: readonly Checkpoint[];
  readonly #byNumber: ReadonlyMap<number, readonly Checkpoint[]>;
  #first: Entry | null = null;
  #last = 0;
  #prunedBy: number | null = null;

  constructor(checkpoints: readonly Checkpoint[]) {
    this.#checkpoints = checkpoints;
    this.#byNumber = Map.groupBy(checkpoints, ({ number }) => number);
  }

  /** The number of the entry that records the removal of everything before the first entry; null if there is none. */
  get prunedBy(): number | null {
    return this.#prunedBy;
  }

  /**
   * Compares the next entry with the checkpoints.
   * @throws HS-2081 if a checkpoint has another hash for the entry.
   */
  add(entry: Entry): void {
    const { number, event, facts, hash } = entry;
    const first = (this.#first ??= entry);
    this.#last = number;
    if (event === 'audit.pruned' && facts['through'] === first.number - 1 && facts['hash'] === first.previous)
      this.#prunedBy ??= number;
    const other = this.#byNumber.get(number)?.find((checkpoint) => checkpoint.hash !== hash);
    if (other !== undefined)
      throw modified(
        `Entry ${number} differs from the checkpoint of node "${other.node}" at ${other.at}: the log was rewritten.`,
      );
  }

  /**
   * Checks both ends of the log.
   * @param isArchived Accepts a missing start that retention does not account for.
   * @throws HS-2081 if the log was truncated at either end.
   */
  conclude(isArchived: boolean): CheckpointSummary {
    const first = this.#first?.number ?? 1;
    const through = this.#checkpoints.reduce((most, { number }) => Math.max(most, number), 0);
    if (through > this.#last)
      throw modified(
        `The log ends at entry ${this.#last}, but a checkpoint covers entry ${through}: it was truncated.`,
      );
    if (through < first) throw modified(`The log starts at entry ${first}, after every checkpoint, so none covers it.`);
    // The record of a removal counts only if a checkpoint covers it, because an intruder could append such a record.
    if (first > 1 && !isArchived && (this.#prunedBy === null || this.#prunedBy > through))
      throw modified(
        `Entries 1 to ${first - 1} are missing, and no checkpoint covers a record of their removal.`,
        'Fetch the newest checkpoints. If you moved the older files away yourself, pass --archived.',
      );
    const older = this.#checkpoints.filter(({ number }) => number < first).length;
    return { matched: this.#checkpoints.length - older, older, through };
  }
}

function modified(message: string, hint?: string): HyperSyncError {
  return new HyperSyncError(codes.auditLogModified, message, hint === undefined ? {} : { hint });
}
