/**
 * @file Checkpoints of the leases' ages, from feature version 3 on. They let a member that has restarted, joined or
 * loaded a checkpoint continue each TTL where the cluster is, instead of starting it again.
 *
 * Grants and renewals are numbered in log order, so the age of a renewal is a lower bound for the ages of all earlier
 * renewals. A short report therefore covers any number of leases.
 */
import type { AbiReader, AbiWriter, NodeId } from '@hypersync/interface';

/** States that the grants and renewals up to a number are at least this old on the reporter's lease clock. */
export interface AgeMark {
  readonly renewals: number;
  readonly ageMs: number;
}

/** Marks with rising `renewals` and falling `ageMs`. */
export type AgeReport = readonly AgeMark[];

/** The most marks in one report. */
export const MAX_AGE_MARKS = 512;
const FINEST_RESOLUTION_MS = 128;

/** Condenses the ages of all leases into a report. It understates an age only as far as the report's size requires. */
export function condenseAges(ages: Iterable<AgeMark>): AgeReport {
  let resolutionMs = FINEST_RESOLUTION_MS;
  let latest = new Map<number, AgeMark>();
  const keepLatest = (mark: AgeMark): void => {
    const bucket = Math.floor(mark.ageMs / resolutionMs);
    if (mark.renewals > (latest.get(bucket)?.renewals ?? 0)) latest.set(bucket, mark);
  };
  for (const mark of ages) {
    keepLatest(mark);
    while (latest.size > MAX_AGE_MARKS) {
      const finer = latest;
      resolutionMs *= 2;
      latest = new Map();
      for (const kept of finer.values()) keepLatest(kept);
    }
  }
  const report: AgeMark[] = [];
  for (const mark of [...latest.values()].sort((a, b) => b.ageMs - a.ageMs))
    if (mark.renewals > (report.at(-1)?.renewals ?? 0)) report.push(mark);
  return report;
}

/** Returns the age that a report states for a grant or renewal, or 0 if it is later than all marks. */
export function reportedAge(report: AgeReport, renewals: number): number {
  return report[firstIndex(report.length, (i) => report[i]!.renewals >= renewals)]?.ageMs ?? 0;
}

/** Returns the index from which on a condition holds, or `length` if it never does. */
function firstIndex(length: number, holds: (index: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Encodes a report, for a command or a checkpoint. */
export function writeAgeReport(writer: AbiWriter, report: AgeReport): void {
  writer.list(report, ({ renewals, ageMs }) => {
    writer.uint(renewals);
    writer.uint(ageMs);
  });
}

/**
 * Decodes a report.
 * @throws RangeError on malformed input.
 */
export function readAgeReport(reader: AbiReader): AgeReport {
  const report = reader.list(() => ({ renewals: reader.uint(), ageMs: reader.uint() }));
  const follows = (mark: AgeMark, earlier: AgeMark): boolean =>
    mark.renewals > earlier.renewals && mark.ageMs < earlier.ageMs;
  const isOrdered = report.every((mark, i) => i === 0 || follows(mark, report[i - 1]!));
  if (report.length > MAX_AGE_MARKS || !isOrdered) throw new RangeError('invalid report of lease ages');
  return report;
}

/** Who takes part in decisions about leases. */
export interface LeaseVoters {
  readonly isMember: (id: NodeId) => boolean;
  /** Whether the votes of these members suffice to expire a lease. */
  readonly mayExpire: (voters: readonly NodeId[]) => boolean;
}

/** The latest report that each member has committed. */
export class AgeReports {
  readonly #reports = new Map<NodeId, AgeReport>();

  get size(): number {
    return this.#reports.size;
  }

  add(reporter: NodeId, report: AgeReport, { isMember }: LeaseVoters): void {
    this.#reports.set(reporter, report);
    for (const id of this.#reports.keys()) if (!isMember(id)) this.#reports.delete(id);
  }

  /**
   * Returns the ages that are attested by enough members to expire a lease. A faulty member therefore cannot make a
   * lease older than an honest member has found it to be.
   *
   * @param numbers The renewals at which to take the marks, in rising order.
   */
  agreedAt(numbers: readonly number[], { mayExpire }: LeaseVoters): AgeReport {
    return numbers.map((renewals) => {
      const claims = [...this.#reports].map(([id, report]) => ({ id, ageMs: reportedAge(report, renewals) }));
      claims.sort((a, b) => b.ageMs - a.ageMs);
      const voters = claims.map(({ id }) => id);
      const decisive = firstIndex(voters.length, (last) => mayExpire(voters.slice(0, last + 1)));
      return { renewals, ageMs: claims[decisive]?.ageMs ?? 0 };
    });
  }

  write(writer: AbiWriter): void {
    writer.list([...this.#reports], ([reporter, report]) => {
      writer.text(reporter);
      writeAgeReport(writer, report);
    });
  }

  read(reader: AbiReader): void {
    reader.list(() => this.#reports.set(reader.text(), readAgeReport(reader)));
  }
}
