import type { AbiReader, AbiWriter, NodeId } from '@hypersync/interface';

/** One member's observation of an epoch so far. */
export interface UptimeReport {
  readonly epoch: number;
  /** For each member of the epoch in order, the share of the time in which it was reachable, in parts per million. */
  readonly uptimes: readonly number[];
}

const MAX_MEMBERS = 4096;

/** Encodes a report, for a command or a checkpoint. */
export function writeUptimeReport(writer: AbiWriter, { epoch, uptimes }: UptimeReport): void {
  writer.uint(epoch);
  writer.list(uptimes, (uptime) => writer.uint(uptime));
}

/**
 * Decodes a report.
 * @throws RangeError on malformed input.
 */
export function readUptimeReport(reader: AbiReader): UptimeReport {
  const report = { epoch: reader.uint(), uptimes: reader.list(() => reader.uint()) };
  if (report.uptimes.length > MAX_MEMBERS) throw new RangeError('invalid uptime report');
  return report;
}

/** The latest uptime report that each member has committed. */
export class UptimeReports {
  readonly #reports = new Map<NodeId, UptimeReport>();

  get size(): number {
    return this.#reports.size;
  }

  add(reporter: NodeId, { epoch, uptimes }: UptimeReport): void {
    if (epoch >= (this.#reports.get(reporter)?.epoch ?? 0)) this.#reports.set(reporter, { epoch, uptimes });
  }

  /** Returns the uptimes that each member reported for an epoch. */
  of(epoch: number): ReadonlyMap<NodeId, readonly number[]> {
    return new Map(
      [...this.#reports].flatMap(([id, report]) => (report.epoch === epoch ? [[id, report.uptimes]] : [])),
    );
  }

  write(writer: AbiWriter): void {
    writer.list([...this.#reports.keys()].sort(), (reporter) => {
      writer.text(reporter);
      writeUptimeReport(writer, this.#reports.get(reporter)!);
    });
  }

  read(reader: AbiReader): void {
    reader.list(() => this.add(reader.text(), readUptimeReport(reader)));
  }
}
