import { codes, HyperSyncError } from '@hypersync/base';
import { nodeLogFiles, type LogFiles } from '@hypersync/storage';
import type { AuditHead } from './audit-log.ts';
import { readEntry, ZERO_HASH, type AuditEntry } from './entry.ts';
import { auditFile, auditFiles, linesOf } from './files.ts';

/** A summary of an audit log that passed verification. */
export interface AuditSummary {
  readonly entries: number;
  /** Number of the first entry. It is greater than 1 if older files were archived. */
  readonly first: number;
  readonly head: AuditHead;
  /** Time of the first entry (`to`: of the last); null if the log is empty. */
  readonly from: string | null;
  readonly to: string | null;
  /** Number of entries by event ID. */
  readonly events: Readonly<Record<string, number>>;
  /** Number of decisions that the digest entries cover. */
  readonly decisions: number;
  /** Number of files that end in a write torn by a crash. Such writes were never acknowledged. */
  readonly torn: number;
}

/**
 * Reads a whole audit log and checks each entry's hash and its link to the previous entry.
 *
 * @param options.known A head that was stored elsewhere and must appear in the log. Without it, truncation cannot be
 * detected.
 * @param options.entry Called with each verified entry.
 * @throws HS-2081 with the file and line of the first violation.
 * @throws HS-2027 on an I/O error.
 */
export async function verifyAudit(
  directory: string,
  options: { readonly known?: AuditHead; readonly files?: LogFiles; readonly entry?: (entry: AuditEntry) => void } = {},
): Promise<AuditSummary> {
  const { known, files = nodeLogFiles, entry: onEntry } = options;
  const events: Record<string, number> = {};
  const found = { entries: 0, first: 0, from: null as string | null, to: null as string | null, decisions: 0, torn: 0 };
  let head: AuditHead = { number: 0, hash: ZERO_HASH };
  let foundKnown = known === undefined;
  for (const path of await auditFiles(directory, files)) {
    const { lines, torn } = await linesOf(path, files);
    if (torn) found.torn++;
    for (const [i, line] of lines.entries()) {
      const source = `${path}:${i + 1}`;
      const entry = readEntry(line, source);
      if (i === 0 && path !== auditFile(directory, entry.number))
        throw new HyperSyncError(
          codes.auditLogModified,
          `${path} starts with entry ${entry.number}: earlier entries were removed from it.`,
        );
      if (found.entries === 0) head = { number: entry.number - 1, hash: hashBeforeFirst(entry, source) };
      checkLink(head, entry, source);
      head = { number: entry.number, hash: entry.hash };
      foundKnown ||= known?.number === entry.number && known.hash === entry.hash;
      events[entry.event] = (events[entry.event] ?? 0) + 1;
      if (entry.event === 'decisions') found.decisions += Number(entry.facts['to']) - Number(entry.facts['from']) + 1;
      found.entries++;
      found.first ||= entry.number;
      found.from ??= entry.at;
      found.to = entry.at;
      onEntry?.(entry);
    }
  }
  if (!foundKnown)
    throw new HyperSyncError(
      codes.auditLogModified,
      `The audit log in ${directory} has no entry ${known?.number} with the expected hash.`,
    );
  return { ...found, head, events };
}

/**
 * Returns the hash that precedes the oldest entry present: zeros for entry 1, otherwise that of the last archived
 * entry.
 */
function hashBeforeFirst({ number, previous }: AuditEntry, source: string): string {
  if (number > 1 || previous === ZERO_HASH) return previous;
  throw new HyperSyncError(
    codes.auditLogModified,
    `The audit entry at ${source} is the first of the log but refers to a previous entry.`,
  );
}

/**
 * Checks the link between two consecutive entries.
 *
 * @throws HS-2081 unless the entry directly follows `head`.
 */
export function checkLink(head: AuditHead, { number, previous }: AuditEntry, source: string): void {
  if (number === head.number + 1 && previous === head.hash) return;
  const what = number === head.number + 1 ? 'does not link to the previous entry' : `follows entry ${head.number}`;
  throw new HyperSyncError(
    codes.auditLogModified,
    `Audit entry ${number} at ${source} ${what}: entries were modified, removed or inserted.`,
    {
      details: { source, number },
    },
  );
}
