/** @file Moves prepared metadata on top of the versions that the tree has now. */
import { fromUtf8 } from '@hypersync/base';
import { Metadata, MetadataKind } from '@tufjs/models';
import type { Keyring } from '../keyring.ts';
import type { Signer } from '../signer.ts';
import { availableSuccessors, type SuccessorRequest } from '../successors/successor-files.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import {
  indexDigestsIn,
  metaOf,
  signDocument,
  snapshotDocument,
  targetsDocument,
  timestampDocument,
  tufKey,
} from '../tree/tuf-author.ts';
import { roleOf } from './pending-change.ts';

type Json = Parameters<typeof Metadata.fromJSON>[1];

const parse = ({ bytes }: TreeFile): Json => JSON.parse(fromUtf8(bytes)) as Json;
const versionOf = (file: TreeFile): number => (parse(file)['signed'] as { version: number }).version;

/**
 * Signs the prepared tier roles, snapshot and timestamp again, with fresh expiry dates and with versions above the
 * tree's. The snapshot lists the tree's current version of every role that was not prepared, and the successors of
 * the licenses that have been replaced meanwhile. Other files are kept.
 */
export async function rebase(prepared: readonly TreeFile[], request: SuccessorRequest): Promise<TreeFile[]> {
  const { heads, keyring, now } = request;
  const successors = await availableSuccessors(request);
  const files = successors.files.filter(({ path }) => !prepared.some((file) => file.path === path));
  const meta = { ...heads.snapshot?.meta };
  let snapshotMeta = heads.timestamp?.snapshotMeta;
  for (const file of prepared) {
    const role = roleOf(file);
    const after = (head: { version: number } | null | undefined): number =>
      Math.max(versionOf(file), (head?.version ?? 0) + 1);
    if (role?.startsWith('tier-') === true) {
      const version = after(meta[`${role}.json`]);
      const { targets, unrecognizedFields } = Metadata.fromJSON(MetadataKind.Targets, parse(file)).signed;
      const document = targetsDocument(version, new Map(), 'tier', now);
      Object.assign(document.unrecognizedFields, unrecognizedFields);
      for (const target of Object.values(targets)) document.addTarget(target);
      const bytes = await signDocument(document, signersOf(file, keyring));
      meta[`${role}.json`] = metaOf(version, bytes);
      files.push({ path: `tuf/metadata/${version}.${role}.json`, bytes });
    } else if (role === 'snapshot') {
      const version = after(heads.snapshot);
      const indexes = indexDigestsIn(Metadata.fromJSON(MetadataKind.Snapshot, parse(file)).signed);
      const document = snapshotDocument(version, meta, now, indexes, successors.digest);
      const bytes = await signDocument(document, signersOf(file, keyring));
      snapshotMeta = metaOf(version, bytes);
      files.push({ path: `tuf/metadata/${version}.snapshot.json`, bytes });
    } else if (role === 'timestamp' && snapshotMeta !== undefined) {
      const document = timestampDocument(after(heads.timestamp), snapshotMeta, now);
      files.push({ path: file.path, bytes: await signDocument(document, signersOf(file, keyring)) });
    } else {
      if (role === 'targets') meta['targets.json'] = metaOf(versionOf(file), file.bytes);
      files.push(file);
    }
  }
  return files;
}

/** Returns the keys that signed a prepared document, which include the outgoing key of a rotation. */
export function signersOf(file: TreeFile, keyring: Keyring): readonly Signer[] {
  const signatures = parse(file)['signatures'] as { keyid: string }[];
  return keyring.records
    .filter(({ spki }) => signatures.some(({ keyid }) => keyid === tufKey(Buffer.from(spki, 'base64')).keyID))
    .map(({ id }) => keyring.signer(id));
}
