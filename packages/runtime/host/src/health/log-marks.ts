import { writerId, type Lineage, type NodeId } from '@hypersync/interface';
import type { StorageIds } from '../datadir/storage-ids.ts';
import type { Genesis, LogMark, WriterMarks } from '../epoch/epoch.ts';
import { hasForked, lineageOf, writerOf } from '../epoch/lineage.ts';
import type { Progress, StartHistory } from '../epoch/peer-messages.ts';

type Report = Pick<Progress, 'run' | 'recordsAtStart' | 'records'>;

/**
 * Detects members that were restored from an old copy of their data directory.
 *
 * Such a member has forgotten votes, acknowledgements and operation IDs that the others rely on, so no mechanism can
 * let it catch up safely. Its storage ID is unchanged, but its write-ahead log is shorter than it was. Members
 * therefore report the length of their logs, and a member that starts with less than it once reported is outdated.
 *
 * A member that writes without its peers can outgrow that length before they meet. It therefore also lists its recent
 * starts, and a peer checks that the last start which it saw is among them.
 *
 * A virtual machine that is reverted with its memory does not start again. Its log becomes shorter within one run.
 */
export class LogMarks {
  readonly #lineage: Lineage;
  readonly #storageIds: StorageIds;
  /** The marks by writer, because a log lasts as long as its writer. */
  readonly #marks: Map<string, LogMark>;
  /** The run of each outdated member. It stays outdated however long its log grows. */
  readonly #outdated = new Map<NodeId, number>();
  #isSaved = true;

  constructor(genesis: Genesis, storageIds: StorageIds) {
    const { transferred, epoch } = genesis;
    this.#lineage = lineageOf(genesis);
    this.#storageIds = storageIds;
    const inherited = Object.entries(transferred.kind === 'continued' ? transferred.marks : {});
    const stored = Object.entries(storageIds.marksIn(this.#lineage.since));
    const writers = new Set(epoch.members.map(({ id }) => this.#writerOf(id)));
    const marks = [...inherited, ...stored].filter(([writer]) => writers.has(writer));
    // Of two marks for one writer, the one with the longer log counts.
    this.#marks = new Map(marks.sort(([, a], [, b]) => a.records - b.records));
  }

  get all(): WriterMarks {
    return Object.fromEntries(this.#marks);
  }

  /**
   * Records a member's report, or marks the member as outdated if the report lacks what it has reported before.
   *
   * @param history The last history of starts that the member has sent.
   * @param isInOrder Whether the report has come on the control lane. Reports on another lane can arrive out of order.
   */
  observe(member: NodeId, report: Report, history: StartHistory | undefined, isInOrder: boolean): void {
    const { run } = report;
    const records = isInOrder ? report.records : report.recordsAtStart;
    const mark = this.#marks.get(this.#writerOf(member));
    const isCurrent = history?.log === writerOf(this.#lineage, member)?.since && history?.starts.at(-1)?.run === run;
    const starts = isCurrent ? history : undefined;
    const isReverted = mark?.run === run && isInOrder && records < mark.records;
    if (isReverted || (mark !== undefined && hasForgotten(mark, report, starts))) this.#outdated.set(member, run);
    if (this.#outdated.get(member) === run) return;

    this.#outdated.delete(member);
    if (mark?.run === run && mark.records >= records) return;
    const start = starts && { start: starts.first + starts.starts.length - 1 };
    this.#set(member, { run, records, ...start, ...(mark?.writes !== undefined && { writes: mark.writes }) });
    // Store a new start at once. If this node forgot the start in a crash, it could not detect the loss of the member's
    // later writes.
    if (starts !== undefined && mark?.run !== run) this.save();
  }

  isOutdated(member: NodeId): boolean {
    return this.#outdated.has(member);
  }

  /** Returns how many writes a member had when it last reported its frontier, also before this node restarted. */
  writesOf(member: NodeId): number | undefined {
    return this.#marks.get(this.#writerOf(member))?.writes;
  }

  noteWrites(member: NodeId, writes: number): void {
    const mark = this.#marks.get(this.#writerOf(member));
    if (mark !== undefined && mark.writes !== writes) this.#set(member, { ...mark, writes });
  }

  /** Stores the marks, so that they survive a restart of this node. */
  save(): void {
    if (!this.#isSaved) this.#storageIds.setMarks(this.#lineage.since, this.all);
    this.#isSaved = true;
  }

  #set(member: NodeId, mark: LogMark): void {
    this.#marks.set(this.#writerOf(member), mark);
    this.#isSaved = false;
  }

  #writerOf(member: NodeId): string {
    const writer = writerOf(this.#lineage, member);
    return writer === undefined ? member : writerId(this.#lineage, writer);
  }
}

function hasForgotten(mark: LogMark, { run, recordsAtStart }: Report, history: StartHistory | undefined): boolean {
  if (mark.run === run) return false;
  return recordsAtStart < mark.records || (history !== undefined && hasForked(mark, history));
}
