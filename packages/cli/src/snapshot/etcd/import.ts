/** @file Verifies a snapshot of etcd, and restores it as one upload. It is loaded only for such a file. */
import { codes, formatSize, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { EtcdSnapshotFile } from '@hypersync/etcd-api/snapshot';
import type { NodeReport, SnapshotHead, StateUsage } from '@hypersync/host';
import { encodeSavedEntry, encodeSavedLease, rebuiltRevision } from '@hypersync/kv-model';
import { counted } from '../../commands/personal-data/shared.ts';
import { usageError, type Context } from '../../context.ts';
import { keysText, progressOf, type SnapshotResult } from '../file.ts';
import type { SnapshotInput } from '../input.ts';
import { OmittedKeys } from '../live-keys.ts';
import { refuseEmpty, requireConsent, type ConsentFlags } from '../losses.ts';
import { reportMovedLeases } from '../moved-leases.ts';
import type { SecurityFlags } from '../restore-security.ts';
import { beginRestore } from '../restore.ts';
import { Upload } from '../upload.ts';
import { reportFindings, type Findings } from './findings.ts';
import { surveyFile, type EtcdSurvey } from './survey.ts';

const MIB = 1024 * 1024;

export interface ImportFlags extends ConsentFlags, Pick<SecurityFlags, 'security'> {
  readonly exact?: boolean;
  /** Goes on without the keys and leases that the cluster cannot take. */
  readonly skipUnfit?: boolean;
}

/** A file that has been surveyed. */
interface Source {
  readonly path: string;
  readonly file: EtcdSnapshotFile;
  readonly head: SnapshotHead;
  readonly survey: EtcdSurvey;
  readonly findings: Findings;
}

/** Checks a file, and reports what an import would leave out. */
export async function verifyEtcdSnapshot(context: Context, input: SnapshotInput): Promise<SnapshotResult> {
  await using file = await EtcdSnapshotFile.open(input.path, context.environment.interrupted, input.name);
  const { head, survey, findings } = await readSource(context, input, file);
  context.report.note(`The keys take ${formatSize(survey.bytes)} of a cluster's quota.`);
  const entries = survey.entries + survey.unfitKeys.length;
  const outcome = findings.checksum ? 'is an intact snapshot of etcd' : 'is a well-formed database of etcd';
  const damage = `${input.name} has a damaged first or second page, so its last writes may be missing.`;
  const shortfall = file.facts.lacksMetaPage ? new HyperSyncError(codes.snapshotCorrupt, damage) : undefined;
  return { head, entries, sha256: file.facts.sha256, outcome, shortfall, fields: { etcd: findings } };
}

/** Restores a file. Into a cluster without keys, that is exact even without the flag, because it replaces none. */
export async function importEtcdSnapshot(
  context: Context,
  client: Client,
  input: SnapshotInput,
  flags: ImportFlags,
): Promise<SnapshotResult> {
  await using file = await EtcdSnapshotFile.open(input.path, context.environment.interrupted, input.name);
  // A cluster that cannot take the file is refused before the whole file is read.
  await readUsage(client);
  const source = await readSource(context, input, file);
  const { head, survey, findings } = source;
  if (flags.skipUnfit !== true) refuseUnfit(source);
  refuseEmpty(input, survey.entries, flags);
  refuseUnprotected(source, flags);
  requireConsent(flags, lossesIn(file), 'Take a snapshot with etcdctl snapshot save.');
  const state = await readUsage(client);
  const exact = flags.exact === true || state.bytes === 0;
  checkQuota(source, state);
  if (state.bytes > 0) context.report.warn(exact ? replacingText(state) : mergingText(source, state));
  if (survey.leases.size > 0) context.report.note(leasesText(exact));

  const uploaded = await upload(context, client, source, exact);
  if (exact && flags.exact !== true && (await readUsage(client)).bytes > 0)
    throw new HyperSyncError(codes.restoreFailed, 'Keys were written during the import. Nothing was restored.', {
      hint: 'Stop the clients. Then run the command with --exact to replace their keys, or as it is to merge.',
    });
  await client.execute({ type: 'restore-commit', ...uploaded });
  const moved = exact ? {} : await reportMovedLeases(context, client, source);
  const fields = { exact, atomic: true, security: 'absent', ...moved, etcd: findings };
  const outcome = `was ${exact ? 'restored' : 'merged'} from etcd's revision ${head.revision}`;
  return { head, entries: survey.entries, sha256: file.facts.sha256, outcome, fields };
}

async function readSource(
  context: Context,
  { name: path, isPiped }: SnapshotInput,
  file: EtcdSnapshotFile,
): Promise<Source> {
  if (isPiped && !file.facts.hasChecksum)
    throw new HyperSyncError(codes.snapshotCorrupt, `The etcd snapshot ${path} ends without its checksum.`, {
      hint: 'Check the command that writes to the pipe. A copy of member/snap/db has no checksum, so pass that as a file.',
    });
  const survey = await surveyFile(context, { path, file });
  const { revision, term, index, modifiedAt } = file.facts;
  const head: SnapshotHead = {
    mechanism: 'etcd',
    position: { class: 'total-order', epoch: term, index },
    at: modifiedAt.toISOString(),
    revision,
    leases: Object.fromEntries(survey.leases.values().map(({ id, ttlSeconds }) => [id, ttlSeconds])),
  };
  return { path, file, head, survey, findings: reportFindings(context, file, survey) };
}

/** @throws HS-2019 if the cluster has no revisions. */
async function readUsage(client: Client): Promise<StateUsage> {
  const { mechanism, state } = (await client.status()) as Pick<NodeReport, 'mechanism' | 'state'>;
  if (mechanism.guarantee !== 'total-order')
    throw new HyperSyncError(
      codes.unsupportedOperation,
      `Mechanism "${mechanism.id}" has neither revisions nor leases, which a snapshot of etcd needs.`,
      { hint: 'Migrate to a total-order mechanism, as with hypersync migrate start --to raft.' },
    );
  if (state == null)
    throw new HyperSyncError(
      codes.restoreFailed,
      'The node does not know the size of its state. Nothing was restored.',
      {
        hint: 'Run the command again once hypersync status reports the node as ready.',
      },
    );
  return state;
}

/** etcd's users and roles have no counterpart that an import could put in force. */
function refuseUnprotected({ path, file }: Source, { security }: ImportFlags): void {
  if (security === 'restore') throw usageError('--security restore does not apply to a snapshot of etcd.');
  if (!file.facts.isAuthEnabled || security === 'keep') return;
  throw new HyperSyncError(
    codes.restoreNeedsConsent,
    `etcd restricted the keys in ${path} by user and role, which an import leaves out. Nothing was restored.`,
    { hint: 'Restrict the clients with hypersync access apply, and then pass --security keep.' },
  );
}

function lossesIn({ facts }: EtcdSnapshotFile): readonly string[] {
  return [
    !facts.hasChecksum && "any writes that are only in etcd's log, because the file is a database without a checksum",
    facts.lacksMetaPage && 'any last writes, because one of the first two pages of the file is damaged',
  ].filter((loss) => loss !== false);
}

function refuseUnfit({ path, findings: { unfitKeys, unfitLeases } }: Source): void {
  const parts = [
    unfitKeys.length > 0 && keysText(unfitKeys.length),
    unfitLeases.length > 0 && counted(unfitLeases.length, 'lease'),
  ].filter((part) => part !== false);
  if (parts.length === 0) return;
  throw new HyperSyncError(
    codes.limitExceeded,
    `${path} has ${parts.join(' and ')} that this cluster cannot take. Nothing was restored.`,
    {
      hint: 'Change them in etcd, and take another snapshot. Or pass --skip-unfit to restore the rest.',
      details: { unfitKeys, unfitLeases },
    },
  );
}

function checkQuota({ path, survey: { bytes } }: Source, { quotaBytes }: StateUsage): void {
  if (bytes <= quotaBytes) return;
  // A quarter more leaves room for the writes that follow.
  const wanted = Math.min(LIMITS.quotaBytes, Math.ceil((1.25 * bytes) / MIB) * MIB);
  const hint =
    bytes <= wanted
      ? `Raise it with hypersync quota set ${wanted / MIB}MiB.`
      : `The largest quota is ${formatSize(wanted)}. Delete keys in etcd, and take another snapshot.`;
  throw new HyperSyncError(
    codes.stateFull,
    `The keys in ${path} take ${formatSize(bytes)}, and the quota is ${formatSize(quotaBytes)}. Nothing was restored.`,
    { hint, details: { bytes, quotaBytes } },
  );
}

function leasesText(exact: boolean): string {
  const owners = 'The imported leases have no owner, so under an access policy every tenant can list and renew them.';
  return exact ? owners : `${owners} A merge leaves out those without keys.`;
}

function replacingText({ bytes }: StateUsage): string {
  return `--exact deletes the cluster's ${formatSize(bytes)} of keys and its leases. That includes any personal data, which a snapshot of etcd does not hold. The security settings and the data keys stay.`;
}

function mergingText({ survey }: Source, { bytes, quotaBytes }: StateUsage): string {
  const quota =
    bytes + survey.bytes > quotaBytes
      ? ` Both together exceed the quota of ${formatSize(quotaBytes)}, so it fails unless enough keys are overwritten.`
      : '';
  return `The cluster has keys, so the import merges, and etcd's revisions and versions are lost.${quota} To keep them, as a Kubernetes cluster should, pass --exact, which deletes the cluster's keys.`;
}

/** Sends what the store does not have yet, and returns the arguments of the commit. */
async function upload(
  context: Context,
  client: Client,
  source: Source,
  exact: boolean,
): Promise<Record<'id' | 'length', number>> {
  const { sha256, revision: saved, modifiedAt } = source.file.facts;
  const revision = rebuiltRevision(saved, context.environment.clock.now(), modifiedAt.getTime());
  const omitted = exact ? new OmittedKeys() : await source.survey.leasedKeys.findInUse(context, client);
  const id = 1 + Number.parseInt(omitted.uploadDigest(sha256).slice(0, 12), 16);
  const offset = await beginRestore(context, client, { type: 'restore-begin', id, exact, revision });
  if (offset > 0) context.report.note('Continuing an interrupted restore of this file.');
  const length = await new Upload(client, id, offset).send(encoded(context, source, exact, omitted));
  return { id, length };
}

async function* encoded(
  context: Context,
  { file, survey }: Source,
  exact: boolean,
  omitted: OmittedKeys,
): AsyncGenerator<Uint8Array> {
  for (const { id, ttlSeconds, wideId, keys } of survey.leases.values())
    if (exact || keys > 0) yield encodeSavedLease(id, ttlSeconds, '', wideId);
  const progress = progressOf(context, 'Sent', () => null, survey.entries);
  let sent = 0;
  for await (const key of file.sortedKeys()) {
    const entry = survey.convert(key);
    if (entry === null) continue;
    if (!omitted.has(entry.key)) yield encodeSavedEntry(entry);
    progress(++sent);
  }
}
