import { dirname, relative } from 'node:path';
import { codes, HyperSyncError, LIMITS, readUserText, systemClock } from '@hypersync/base';
import { asOwnerOf, refuseForeignLinks } from '@hypersync/base/foreign-folder';
import {
  ChainEvidence,
  parseCheckpointKey,
  readCheckpoints,
  signCheckpoint,
  writeCheckpoint,
  type CheckpointSummary,
} from '@hypersync/compliance/audit';
import { verifyAudit, type AuditEntry, type AuditHead, type AuditSummary } from '@hypersync/host';
import { absolute, usageError, type Context } from '../../context.ts';
import { asNodeUser, required, verifySource, type AuditFlags, type AuditSource } from './flags.ts';

/** Verifies a node's whole audit log, or an export. Fails if an entry was changed, removed or inserted. */
export async function verify(context: Context, flags: AuditFlags, source: AuditSource): Promise<void> {
  const known = headOf(flags.head);
  if (flags.filtered === true && (known !== undefined || flags.checkpoints !== undefined))
    throw usageError(
      'A head or a checkpoint vouches only for an unbroken chain, so it cannot be combined with --filtered.',
      'Ask for an export without filters. If only its start is missing, pass --archived instead.',
    );
  const signed = await checkpointsOf(context, flags, source);
  const evidence = new ChainEvidence(signed ?? []);
  const add = (entry: AuditEntry): void => {
    evidence.add(entry);
    if (flags.archived !== true) requireNoLoss(entry);
  };
  const summary = await verifySource(source, flags, { ...(known && { known }), entry: add });
  const checkpoints = signed && evidence.conclude(flags.archived === true);
  const { prunedBy } = evidence;
  requireEntries(summary, source);
  requireStart(summary, evidence, flags, source);
  const proof = {
    missing: summary.head.number - summary.first + 1 - summary.entries,
    provenThrough: Math.max(known?.number ?? 0, checkpoints?.through ?? 0),
  };
  const more = { ...(prunedBy !== null && { prunedBy }), ...(checkpoints && { checkpoints }), ...proof };
  const text =
    source.file === undefined ? describe(summary, prunedBy, checkpoints) : describeExport(summary, prunedBy, proof);
  context.report.result({ schemaVersion: 1, kind: 'audit', ...source, ...summary, ...more }, text);
}

/** Fails for an empty log or export, which proves nothing. */
export function requireEntries({ entries }: AuditSummary, { directory, file }: AuditSource): void {
  if (entries > 0) return;
  const hint =
    file === undefined
      ? "Name the data directory of a node that has run. If this is one, find out who deleted the log's files."
      : 'Ask for a new export.';
  const message = `${file ?? directory} has no audit entries, so nothing was verified.`;
  throw new HyperSyncError(codes.auditLogModified, message, { hint });
}

/** Fails for a log whose start is missing, unless retention or a flag accounts for that. */
export function requireStart(
  { first }: AuditSummary,
  { prunedBy }: ChainEvidence,
  { archived, filtered }: AuditFlags,
  { file }: AuditSource,
): void {
  if (first <= 1 || prunedBy !== null || archived === true || filtered === true) return;
  const hint =
    file === undefined
      ? 'If you moved the older files away yourself, pass --archived. Otherwise find out who deleted them.'
      : 'If the export is meant to start there, pass --archived. If it was made with other filters, pass --filtered.';
  const message = `Entries 1 to ${first - 1} are missing, and retention did not remove them.`;
  throw new HyperSyncError(codes.auditLogModified, message, { hint });
}

/** Without its newest file, and so without the older ones, the rest of a log looks as if they had been archived. */
function requireNoLoss({ number, at, event, facts }: AuditEntry): void {
  if (event !== 'audit.damaged' || facts['newest'] !== true) return;
  throw new HyperSyncError(
    codes.auditLogModified,
    `Entry ${number} of ${at} records that the file ${JSON.stringify(facts['file'])} was removed or replaced while it was the newest.`,
    { hint: 'Find out who changed the file. Once it is accounted for, pass --archived to verify the rest.' },
  );
}

function describe(summary: AuditSummary, prunedBy: number | null, checkpoints: CheckpointSummary | null): string {
  const { entries, first, head, from, to, decisions, torn } = summary;
  const fate =
    prunedBy === null
      ? 'are missing, and were taken as archived.'
      : `were removed by retention, as entry ${prunedBy} records.`;
  return [
    `The audit log is intact: ${entries} entries from ${from ?? '-'} to ${to ?? '-'}, covering ${decisions} decisions.`,
    checkpoints === null
      ? `Head ${head.number}:${head.hash}. Record it elsewhere and pass it to --head later to detect truncation.`
      : `It matches ${checkpoints.matched} signed ${checkpoints.matched === 1 ? 'checkpoint, which covers' : 'checkpoints, which cover'} it up to entry ${checkpoints.through} of ${head.number}.`,
    ...(first <= 1 ? [] : [`Entries 1 to ${first - 1} ${fate}`]),
    ...(torn === 0 ? [] : [`${torn} lines were left incomplete by a crash; they had not been acknowledged.`]),
  ].join('\n');
}

/** The hashes have no key, so only a head or a checkpoint from elsewhere shows that the entries are the node's. */
function describeExport(
  { entries, first, head, from, to }: AuditSummary,
  prunedBy: number | null,
  { missing, provenThrough }: { readonly missing: number; readonly provenThrough: number },
): string {
  const start = prunedBy === null ? 'are not in the file' : `were removed by retention, as entry ${prunedBy} records`;
  const scope = provenThrough === 0 ? 'the file was' : `the entries after ${provenThrough} were`;
  return [
    `The export has ${entries} entries, from entry ${first} at ${from} to entry ${head.number} at ${to}.`,
    missing === 0
      ? 'Proven: each entry matches its hash, and they form one chain, in order and without a gap.'
      : 'Proven: each entry matches its hash, and they are in order.',
    ...(provenThrough === 0
      ? []
      : [`Proven: entries ${first} to ${provenThrough} are those that the given head or checkpoints vouch for.`]),
    ...(first <= 1 ? [] : [`Entries 1 to ${first - 1} ${start}.`]),
    ...(missing === 0
      ? []
      : [`Not proven: that a filter, and nobody else, left out the ${missing} entries in between.`]),
    provenThrough === head.number
      ? `Not proven: that the node's log had no entries after ${head.number}.`
      : `Not proven: that ${scope} not cut off at the end, or rewritten with new hashes. That needs an export without filters, and --head or --checkpoints from a source that you trust.`,
  ].join('\n');
}

function headOf(text: string | undefined): AuditHead | undefined {
  if (text === undefined) return undefined;
  const [, number, hash] = /^(\d{1,15}):([0-9a-f]{64})$/.exec(text) ?? [];
  if (hash === undefined)
    throw usageError('--head must be of the form number:hash, as printed by hypersync audit verify.');
  return { number: Number(number), hash };
}

function checkpointsOf(context: Context, { checkpoints, publicKey }: AuditFlags, source: AuditSource) {
  if (checkpoints === undefined && publicKey === undefined) return null;
  const path = absolute(context.environment, required(checkpoints, '--checkpoints'));
  const keys = required(publicKey, '--public-key').map((file) => keyIn(context, file, 'public'));
  const read = () => readCheckpoints(path, keys);
  return source.file === undefined ? inCheckpoints(path, source.directory, read) : read();
}

/** The node may write to a folder of checkpoints too, and to the folders above it if it is in the data directory. */
function inCheckpoints<T>(path: string, log: string, work: () => T | Promise<T>): Promise<T> {
  if (!relative(dirname(log), path).startsWith('..')) return asNodeUser(log, work);
  refuseForeignLinks(path);
  return asOwnerOf(path, work);
}

function keyIn({ environment }: Context, file: string, type: 'private' | 'public') {
  const path = absolute(environment, file);
  return parseCheckpointKey(readUserText(path, LIMITS.keyFileBytes), type, path);
}

/** Verifies the log and signs its head, with a key that the node need not have. */
export async function checkpoint(context: Context, flags: AuditFlags, directory: string): Promise<void> {
  const out = absolute(context.environment, required(flags.out, '--out'));
  const key = keyIn(context, required(flags.key, '--key'), 'private');
  let node = '';
  const { head } = await asNodeUser(directory, () =>
    verifyAudit(directory, { entry: (entry) => void (node = entry.node) }),
  );
  if (head.number === 0) throw usageError(`The audit log in ${directory} is empty, so there is nothing to sign.`);
  const at = new Date(systemClock.now()).toISOString();
  const file = await inCheckpoints(out, directory, () =>
    writeCheckpoint(out, signCheckpoint({ node, ...head, at }, key)),
  );
  const text = `Wrote ${file}, which covers the log of node "${node}" up to entry ${head.number}.`;
  context.report.result({ schemaVersion: 1, kind: 'audit-checkpoint', file, node, head }, text);
}
