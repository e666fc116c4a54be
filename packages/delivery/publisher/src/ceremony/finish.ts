import { codes, fromUtf8, HyperSyncError, toUtf8 } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import { Metadata, MetadataKind } from '@tufjs/models';
import { STATE_PATH, type CatalogState } from '../tree/catalog-state.ts';
import {
  changeCatalog,
  type ChangeContext,
  type ChangeOptions,
  type ChangeResult,
} from '../publication/change-catalog.ts';
import { keyListDigest, openKeyring, type Keyring } from '../keyring.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { metaOf, signDocument, snapshotDocument, timestampDocument, tufKey } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { openCeremony, type Ceremony, type CeremonyFile } from './ceremony-file.ts';
import { isOfflineRole, OFFLINE_ROLES, type OfflineRole } from './deferral.ts';
import { baseDigest, readPending, removePending, roleOf } from './pending-change.ts';
import { withSignatures } from './sign.ts';
import { formatThreshold, isMet, thresholdsOf } from './thresholds.ts';

/**
 * Publishes a ceremony's change. Only signatures are taken from the returned file; the documents are the workspace's.
 * @throws HS-1742 if the tree has changed or the metadata has expired, or HS-1743 if a threshold is not met.
 */
export async function finishCeremony(
  workspace: Workspace,
  passphrase: Secret | null,
  returned: CeremonyFile,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  const pending = readPending(workspace, returned.id);
  const proposed = { ...pending.ceremony.proposed };
  for (const role of OFFLINE_ROLES) {
    const [own, signed] = [proposed[role], returned.proposed[role]];
    if (own !== undefined && signed !== undefined) proposed[role] = withSignatures(own, signed);
  }
  const ceremony = openCeremony({ ...pending.ceremony, proposed });
  const result = await changeCatalog(workspace, passphrase, options, async (before, context) => {
    if (baseDigest(workspace) !== pending.base)
      throw new HyperSyncError(codes.ceremonyStale, 'The tree or the keys have changed since the ceremony started.');
    checkComplete(ceremony, context.now);
    const keyring = openKeyring(workspace, passphrase, pending.keys);
    const files = pending.files.map((file) => {
      const role = roleOf(file) ?? '';
      return isOfflineRole(role) ? { ...file, bytes: signedBytes(ceremony, role) } : file;
    });
    const stateFile = files.find(({ path }) => path === STATE_PATH);
    const state = stateFile === undefined ? before : (JSON.parse(fromUtf8(stateFile.bytes)) as CatalogState);
    const change = { state, artifacts: [], signed: await withOnlineRoles(files, keyring, context) };
    return keyListDigest(pending.keys) === keyListDigest(context.keyring.records) ? change : { ...change, keyring };
  });
  removePending(workspace, returned.id);
  return result;
}

function checkComplete(ceremony: Ceremony, now: number): void {
  for (const role of OFFLINE_ROLES) {
    if (ceremony.proposed[role]?.signed.isExpired(new Date(now)) === true)
      throw new HyperSyncError(codes.ceremonyStale, `The proposed ${role} metadata has expired.`);
  }
  const lacking = thresholdsOf(ceremony).filter((threshold) => !isMet(threshold));
  if (lacking.length > 0)
    throw new HyperSyncError(codes.ceremonyIncomplete, `${lacking.map(formatThreshold).join('. ')}.`);
}

/** Serializes a proposed document with its valid signatures only. */
function signedBytes(ceremony: Ceremony, role: OfflineRole): Uint8Array {
  const valid = thresholdsOf(ceremony).flatMap((one) => (one.role === role ? one.signed : []));
  const document = JSON.parse(ceremony.file.proposed[role] ?? '') as { signatures: { keyid: string }[] };
  return toUtf8(
    JSON.stringify({ ...document, signatures: document.signatures.filter(({ keyid }) => valid.includes(keyid)) }),
  );
}

/**
 * Replaces the prepared snapshot and timestamp. They must cover the signed targets, and follow any renewal that was
 * published during the ceremony.
 */
async function withOnlineRoles(
  prepared: readonly TreeFile[],
  keyring: Keyring,
  { heads, now }: ChangeContext,
): Promise<readonly TreeFile[]> {
  const files: TreeFile[] = [];
  let snapshotMeta = heads.timestamp?.snapshotMeta;
  for (const file of prepared) {
    const role = roleOf(file);
    if (role === 'snapshot') {
      const { meta } = Metadata.fromJSON(MetadataKind.Snapshot, JSON.parse(fromUtf8(file.bytes))).signed;
      const targets = prepared.find((one) => roleOf(one) === 'targets');
      const signed = targets && { 'targets.json': metaOf((heads.targets?.version ?? 0) + 1, targets.bytes) };
      const version = (heads.snapshot?.version ?? 0) + 1;
      const bytes = await signDocument(
        snapshotDocument(version, { ...meta, ...signed }, now),
        signersOf(file, keyring),
      );
      snapshotMeta = metaOf(version, bytes);
      files.push({ path: `tuf/metadata/${version}.snapshot.json`, bytes });
    } else if (role === 'timestamp' && snapshotMeta !== undefined) {
      const document = timestampDocument((heads.timestamp?.version ?? 0) + 1, snapshotMeta, now);
      files.push({ path: file.path, bytes: await signDocument(document, signersOf(file, keyring)) });
    } else files.push(file);
  }
  return files;
}

/** Returns the keys that signed a prepared document, which include the outgoing key of a rotation. */
function signersOf({ bytes }: TreeFile, keyring: Keyring) {
  const { signatures } = JSON.parse(fromUtf8(bytes)) as { signatures: { keyid: string }[] };
  return keyring.records
    .filter(({ spki }) => signatures.some(({ keyid }) => keyid === tufKey(Buffer.from(spki, 'base64')).keyID))
    .map(({ id }) => keyring.signer(id));
}
