import { codes, HyperSyncError } from '@hypersync/base';
import type { LogFiles } from '../storage/log-files.ts';
import { nodeLogFiles } from '../storage/node-log-files.ts';
import type { AuditHead } from './audit-log.ts';
import { NOTHING_BEFORE, readEntry, type AuditEntry } from './entry.ts';
import { auditFile, auditFiles, linesOf } from './files.ts';

/** What a sound audit log holds. */
export interface AuditSummary {
  readonly entries: number;
  /** Number of the first; larger than 1 where old files were archived. */
  readonly first: number;
  readonly head: AuditHead;
  /** Times of the first and the last entry; null where there is none. */
  readonly from: string | null;
  readonly to: string | null;
  /** How many entries of each kind. */
  readonly events: Readonly<Record<string, number>>;
  /** Decisions that the digests stand for. */
  readonly decisions: number;
  /** Lines that a crash tore; nothing was acknowledged of them. */
  readonly torn: number;
}

/**
 * Reads all of it and holds every entry against its hash and the one before. `known`: a head that was written down
 * elsewhere, which must be among the entries: without it nobody can tell that the end was cut off. Throws HS-2081 with file
 * and line of the first thing that is wrong, HS-2027.
 */
export async function verifyAudit(
  directory: string,
  options: { readonly known?: AuditHead; readonly files?: LogFiles; readonly entry?: (entry: AuditEntry) => void } = {},
): Promise<AuditSummary> {
  const { known, files = nodeLogFiles, entry: tell } = options;
  const events: Record<string, number> = {};
  const found = { entries: 0, first: 0, from: null as string | null, to: null as string | null, decisions: 0, torn: 0 };
  let head: AuditHead = { number: 0, hash: NOTHING_BEFORE };
  let met = known === undefined;
  for (const path of await auditFiles(directory, files)) {
    const { lines, torn } = await linesOf(path, files);
    if (torn) found.torn++;
    for (const [i, line] of lines.entries()) {
      const source = `${path}:${i + 1}`;
      const entry = readEntry(line, source);
      if (i === 0 && path !== auditFile(directory, entry.number))
        throw new HyperSyncError(
          codes.auditLogModified,
          `${path} begins with entry ${entry.number}: those before it were removed.`,
        );
      if (found.entries === 0) head = { number: entry.number - 1, hash: firstBefore(entry, source) };
      follow(head, entry, source);
      head = { number: entry.number, hash: entry.hash };
      met ||= known?.number === entry.number && known.hash === entry.hash;
      events[entry.event] = (events[entry.event] ?? 0) + 1;
      if (entry.event === 'decisions') found.decisions += Number(entry.facts['to']) - Number(entry.facts['from']) + 1;
      found.entries++;
      found.first ||= entry.number;
      found.from ??= entry.at;
      found.to = entry.at;
      tell?.(entry);
    }
  }
  if (!met)
    throw new HyperSyncError(
      codes.auditLogModified,
      `${directory} has no entry ${known?.number} with the hash that was written down.`,
    );
  return { ...found, head, events };
}

/** The first entry of all has nothing before it; where older files were archived, the first one here names their last. */
function firstBefore({ number, previous }: AuditEntry, source: string): string {
  if (number > 1 || previous === NOTHING_BEFORE) return previous;
  throw new HyperSyncError(codes.auditLogModified, `${source} is the first entry, and names one before it.`);
}

function follow(head: AuditHead, { number, previous }: AuditEntry, source: string): void {
  if (number === head.number + 1 && previous === head.hash) return;
  const what = number === head.number + 1 ? 'does not follow the entry before it' : `follows entry ${head.number}`;
  throw new HyperSyncError(
    codes.auditLogModified,
    `${source}, entry ${number}, ${what}: something was changed, removed or added.`,
    {
      details: { source, number },
    },
  );
}
