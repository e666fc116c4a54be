import { closeSync, existsSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { cannotWrite, canonicalJson, isHyperSyncError, parseInstant, type JsonValue } from '@hypersync/base';
import { flushSync } from '@hypersync/base/durable-write';
import { ChainEvidence, prefixFilter } from '@hypersync/compliance/audit';
import type { AuditEntry, AuditSummary } from '@hypersync/host';
import { AUDIT_EVENTS } from '@hypersync/host/audit-events';
import { absolute, integerFlag, usageError, type Context } from '../../context.ts';
import { plain } from '../../report.ts';
import { required, verifySource, type AuditFlags, type AuditSource } from './flags.ts';
import { requireEntries, requireStart } from './verify.ts';

/** Prints the oldest entries that match. The whole log is verified first. */
export async function query(context: Context, flags: AuditFlags, source: AuditSource): Promise<void> {
  const [matches, limit] = [filterOf(flags), integerFlag(flags.limit ?? '1000', '--limit')];
  const entries: AuditEntry[] = [];
  let matched = 0;
  await readLog(context, flags, source, (entry) => {
    if (matches(entry) && matched++ < limit) entries.push(entry);
  });
  const lines = entries.map(({ number, at, by, event, facts }) =>
    plain([number, at, JSON.stringify(by), event, JSON.stringify(facts)].join(' ')),
  );
  if (matched > limit)
    lines.push(`${matched - limit} more entries match. Continue with --after ${entries.at(-1)!.number}.`);
  const text = matched === 0 ? 'No entry matches.' : lines.join('\n');
  context.report.result({ schemaVersion: 1, kind: 'audit-entries', ...source, matched, entries }, text);
}

/** Writes the entries that match as JSON Lines. The file appears only if the whole log passes verification. */
export async function exportEntries(context: Context, flags: AuditFlags, source: AuditSource): Promise<void> {
  const [matches, file] = [filterOf(flags), absolute(context.environment, required(flags.out, '--out'))];
  if (existsSync(file)) throw usageError(`${file} already exists.`, 'Choose another file for --out.');
  const partial = `${file}.partial-${process.pid}`;
  const handle = createPartialFile(partial, file);
  let entries = 0;
  const write = (entry: AuditEntry): void => {
    if (!matches(entry)) return;
    // An entry was parsed from JSON. Only its interface lacks the index signature of `JsonValue`.
    writeFileSync(handle, `${canonicalJson(entry as unknown as JsonValue)}\n`);
    entries++;
  };
  try {
    const { head, entries: all } = await readLog(context, flags, source, write);
    fsyncSync(handle);
    renameSync(partial, file);
    flushSync(dirname(file));
    const text = [
      `Wrote ${entries} entries to ${file}. The log ends at entry ${head.number}.`,
      entries === all && flags.filtered !== true
        ? `To let its reader detect truncation and rewriting, send this separately: --head ${head.number}:${head.hash}`
        : 'The file is a selection, so its reader needs --filtered, and cannot tell whether entries were removed.',
    ].join('\n');
    context.report.result({ schemaVersion: 1, kind: 'audit-export', file, entries, head }, text);
  } catch (thrown) {
    rmSync(partial, { force: true });
    throw isHyperSyncError(thrown) ? thrown : cannotWrite(file, thrown);
  } finally {
    closeSync(handle);
  }
}

/** Creates the temporary file of an export, and returns its descriptor. A failure names the final file. */
function createPartialFile(partial: string, file: string): number {
  try {
    return openSync(partial, 'wx', 0o600);
  } catch (thrown) {
    throw cannotWrite(file, thrown);
  }
}

/** Verifies the chain, and fails if entries are missing before it, because a result would then be incomplete. */
async function readLog(
  { report }: Context,
  flags: AuditFlags,
  source: AuditSource,
  visit: (entry: AuditEntry) => void,
): Promise<AuditSummary> {
  const evidence = new ChainEvidence([]);
  const entry = (one: AuditEntry): void => {
    evidence.add(one);
    visit(one);
  };
  const summary = await verifySource(source, flags, { entry });
  if (source.file !== undefined && flags.filtered !== true) requireEntries(summary, source);
  requireStart(summary, evidence, flags, source);
  if (summary.events['audit.damaged'] !== undefined)
    report.warn('The log records damaged or lost files. Query the event audit.damaged for them.');
  return summary;
}

function filterOf(flags: AuditFlags): (entry: AuditEntry) => boolean {
  const events = flags.event === undefined ? null : new Set(flags.event.flatMap(eventsNamed));
  const since = timeOf(flags.since, '--since') ?? Number.NEGATIVE_INFINITY;
  const until = timeOf(flags.until, '--until') ?? Number.POSITIVE_INFINITY;
  if (since >= until) throw usageError('--until must be later than --since.');
  const after = integerFlag(flags.after ?? '0', '--after', { least: 0, most: Number.MAX_SAFE_INTEGER });
  const concernsPrefix = flags.prefix === undefined ? null : prefixFilter(flags.prefix);
  return ({ number, event, by, at, facts }) => {
    if (concernsPrefix !== null && !(event.startsWith('keys.') && concernsPrefix(facts))) return false;
    const time = Date.parse(at);
    return number > after && events?.has(event) !== false && by === (flags.by ?? by) && time >= since && time < until;
  };
}

/** Expands an event ID or a pattern such as `access.*`. A misspelled one must not look like the absence of events. */
function eventsNamed(pattern: string): readonly string[] {
  const ids = Object.keys(AUDIT_EVENTS);
  const named = ids.filter((id) => (pattern.endsWith('*') ? id.startsWith(pattern.slice(0, -1)) : id === pattern));
  if (named.length > 0) return named;
  throw usageError(
    `No audit event matches ${JSON.stringify(pattern.slice(0, 60))}.`,
    `The events are ${ids.join(', ')}.`,
  );
}

function timeOf(text: string | undefined, flag: string): number | null {
  if (text === undefined) return null;
  const time = parseInstant(text) ?? parseInstant(`${text}T00:00:00Z`);
  if (time === null) throw usageError(`${flag} must be a date or a time, such as 2030-01-31 or 2030-01-31T17:00:00Z.`);
  return time;
}
