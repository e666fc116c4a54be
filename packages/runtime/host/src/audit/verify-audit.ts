import { codes, HyperSyncError } from '@hypersync/base';
import { nodeLogFiles, type LogFiles } from '@hypersync/storage';
import type { AuditHead } from './audit-log.ts';
import { readEntry, ZERO_HASH, type AuditEntry } from './entry.ts';
import { exportedEntries } from './export-file.ts';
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

/** What a verification requires, and whom it tells about the entries. */
export interface VerifyOptions {
  /** A head that was stored elsewhere and must appear in the log. Without it, truncation cannot be detected. */
  readonly known?: AuditHead;
  /** Called with each verified entry. */
  readonly entry?: (entry: AuditEntry) => void;
}

/**
 * Reads a whole audit log and checks each entry's hash and its link to the previous entry.
 *
 * @throws HS-2081 with the file and line of the first violation.
 * @throws HS-2027 on an I/O error.
 */
export async function verifyAudit(
  directory: string,
  { files = nodeLogFiles, ...options }: VerifyOptions & { readonly files?: LogFiles } = {},
): Promise<AuditSummary> {
  const chain = new Chain(options);
  let torn = 0;
  for (const path of await auditFiles(directory, files)) {
    const content = await linesOf(path, files);
    if (content.torn) torn++;
    for (const [i, line] of content.lines.entries()) {
      const source = `${path}:${i + 1}`;
      const entry = readEntry(line, source);
      if (i === 0 && path !== auditFile(directory, entry.number))
        throw new HyperSyncError(
          codes.auditLogModified,
          `${path} starts with entry ${entry.number}: earlier entries were removed from it.`,
        );
      chain.add(entry, source);
    }
  }
  return { ...chain.conclude(directory), torn };
}

/**
 * Like {@link verifyAudit}, for a file of exported entries.
 *
 * @param options.isFiltered Accepts gaps between entries. No link can be checked across a gap.
 * @throws HS-2081 with the line of the first violation.
 * @throws HS-1004 if the file cannot be read as text.
 */
export async function verifyAuditExport(
  path: string,
  { isFiltered, ...options }: VerifyOptions & { readonly isFiltered: boolean },
): Promise<AuditSummary> {
  const chain = new Chain(options);
  for await (const { entry, source } of exportedEntries(path)) {
    const last = chain.head.number;
    const followsGap = last > 0 && entry.number > last + 1;
    if (followsGap && !isFiltered)
      throw new HyperSyncError(
        codes.auditLogModified,
        `Audit entry ${entry.number} at ${source} follows entry ${last}: entries were removed, reordered or filtered out.`,
        { hint: 'If the export was made with a filter, pass --filtered. Otherwise ask for a new export.' },
      );
    if (followsGap) chain.skipTo(entry);
    chain.add(entry, source);
  }
  return { ...chain.conclude(path), torn: 0 };
}

/** Checks the links between entries, and sums the entries up. */
class Chain {
  readonly #options: VerifyOptions;
  readonly #events = new Map<string, number>();
  readonly #found = { entries: 0, first: 0, from: null as string | null, to: null as string | null, decisions: 0 };
  #head: AuditHead = { number: 0, hash: ZERO_HASH };
  #hasKnown = false;

  constructor(options: VerifyOptions) {
    this.#options = options;
  }

  get head(): AuditHead {
    return this.#head;
  }

  /** Accepts that the entries before this one are absent. */
  skipTo({ number, previous }: AuditEntry): void {
    this.#head = { number: number - 1, hash: previous };
  }

  add(entry: AuditEntry, source: string): void {
    const [found, { known, entry: onEntry }] = [this.#found, this.#options];
    if (found.entries === 0) this.#head = { number: entry.number - 1, hash: hashBeforeFirst(entry, source) };
    checkLink(this.#head, entry, source);
    this.#head = { number: entry.number, hash: entry.hash };
    this.#hasKnown ||= known?.number === entry.number && known.hash === entry.hash;
    this.#events.set(entry.event, (this.#events.get(entry.event) ?? 0) + 1);
    if (entry.event === 'decisions') found.decisions += Number(entry.facts['to']) - Number(entry.facts['from']) + 1;
    found.entries++;
    found.first ||= entry.number;
    found.from ??= entry.at;
    found.to = entry.at;
    onEntry?.(entry);
  }

  conclude(place: string): Omit<AuditSummary, 'torn'> {
    const [{ known }, head] = [this.#options, this.#head];
    if (known === undefined || this.#hasKnown)
      return { ...this.#found, head, events: Object.fromEntries(this.#events) };
    const end = head.number < known.number ? ` It ends at entry ${head.number}, so it is truncated.` : '';
    throw new HyperSyncError(
      codes.auditLogModified,
      `The audit log in ${place} has no entry ${known.number} with the expected hash.${end}`,
    );
  }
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
