/** @file Makes an uploaded restore take effect. */
import { codes, concatBytes, errorFrom, toUtf8 } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import type { NodeReport } from '@hypersync/host';
import { encodeSavedEntry, hasFeature, isClaimLeaseId, type LeaseInfo } from '@hypersync/kv-model';
import type { Context } from '../context.ts';
import { watchingKeyBackups } from './key-backup-records.ts';

/** At feature version 2, a restore creates only the leases that an entry names. This key exists briefly for that. */
const TEMPORARY_KEY = toUtf8('hypersync/restored-claims');
/** Each chunk has whole entries, so that another run can append to an interrupted one. */
const LEASES_PER_CHUNK = 16;

export interface Uploaded {
  readonly id: number;
  readonly exact: boolean;
  /** The result of `restore-begin`. It exceeds `length` if an interrupted run has appended claims. */
  readonly offset: number;
  /** The length of the file's entries. */
  readonly length: number;
}

/** Commits a restore. An exact one keeps the leases that stand in for the claims on locks at feature version 2. */
export async function commitRestore(context: Context, client: Client, uploaded: Uploaded): Promise<void> {
  const { id, exact, offset } = uploaded;
  const length = exact ? await appendClaimLeases(client, id, Math.max(offset, uploaded.length)) : uploaded.length;
  await watchingKeyBackups(context, client, () => client.execute({ type: 'restore-commit', id, length }));
  if (length > uploaded.length) await client.kv.delete(TEMPORARY_KEY);
}

/** Returns the new length of the upload. */
async function appendClaimLeases(client: Client, id: number, start: number): Promise<number> {
  const fields = { key: TEMPORARY_KEY, value: new Uint8Array(), createRevision: 0, modRevision: 0, version: 0 };
  const leases = await listClaimLeases(client);
  const entries = leases.map(({ lease, ttlSeconds }) => encodeSavedEntry({ ...fields, lease, ttlSeconds }));
  let offset = start;
  for (let i = 0; i < entries.length; i += LEASES_PER_CHUNK) {
    const bytes = concatBytes(entries.slice(i, i + LEASES_PER_CHUNK));
    await client.execute({ type: 'restore-chunk', id, offset, bytes });
    offset += bytes.length;
  }
  return offset;
}

async function listClaimLeases(client: Client): Promise<readonly LeaseInfo[]> {
  try {
    const leases = (await client.leases.list()).filter(({ lease }) => isClaimLeaseId(lease));
    if (leases.length === 0) return [];
    // At feature version 3, the ID of an etcd lease can map into the same range.
    const { featureVersion } = (await client.status()) as Pick<NodeReport, 'featureVersion'>;
    return hasFeature(featureVersion, 'revisionedStore') && !hasFeature(featureVersion, 'lockClaims') ? leases : [];
  } catch (thrown) {
    // A restore does not need the right to make these requests.
    if (errorFrom(thrown).code !== codes.clientForbidden) throw thrown;
    return [];
  }
}
