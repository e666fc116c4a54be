import { codes, HyperSyncError } from '@hypersync/base';
import { KEY_RECORD, type KeyRecord } from '@hypersync/base/key-records';
import { count, flag, list, optional, record, text } from '@hypersync/base/shape';
import type { RevokedKey } from '@hypersync/host';
import type { Remote } from './remote.ts';

/** What a cluster has recorded about credentials. */
export interface CredentialRecord {
  readonly keys: readonly KeyRecord[];
  /** The revocations in the security settings, which need not be of recorded keys. */
  readonly revoked: readonly RevokedKey[];
  /** Whether `keys` may lack valid clients. Nodes of release 0.5.0 do not say. */
  readonly isFull?: boolean | undefined;
}

const RECORD = record<CredentialRecord>({
  keys: list(KEY_RECORD),
  revoked: list(record<RevokedKey>({ name: text, sha256: text, expires: count })),
  isFull: optional(flag),
});

/** Asks a node for the record. The response is validated, because the issuer stores what a member reports. */
export async function readCredentialRecord(api: Remote): Promise<CredentialRecord> {
  const answer: unknown = await api.call('getCredentials');
  if (RECORD(answer)) return answer;
  throw new HyperSyncError(codes.connectionLost, `${api.address} has sent an invalid record of credentials.`);
}
