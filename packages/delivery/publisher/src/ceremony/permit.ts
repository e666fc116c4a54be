/** @file A ceremony for an offline bundle. Its targets keys sign an offline permit instead of targets metadata. */
import { codes, HyperSyncError, sha512Hex, toUtf8 } from '@hypersync/base';
import { parseRevocationList, parseTierManifest, type RevocationList, type TierManifest } from '@hypersync/manifest';
import { signablePermit, type OfflinePermit } from '@hypersync/trust';
import { Metadata, MetadataKind, Signature, type Targets } from '@tufjs/models';

/** A permit, and what the digests in it stand for. */
export interface PermitProposal {
  readonly permit: OfflinePermit;
  readonly manifest: TierManifest;
  readonly revocations: RevocationList;
}

type Json = Parameters<typeof Metadata.fromJSON>[1];

/** Parses a proposed document if it is a permit, and returns null otherwise. */
export function parsePermit(text: string): Metadata<Targets> | null {
  const { signed, signatures } = JSON.parse(text) as { signed: { _type?: unknown }; signatures: Json[] };
  if (signed['_type'] !== 'offline-permit') return null;
  const parsed = signatures.map((signature) => Signature.fromJSON(signature));
  const byKey = Object.fromEntries(parsed.map((signature) => [signature.keyID, signature]));
  return new Metadata(signablePermit(signed as OfflinePermit), byKey);
}

/**
 * Follows a permit's digests to its manifest, and through its timestamp and snapshot to the published targets metadata.
 * @param targets The text of the published targets metadata, whose signatures the caller has verified.
 * @param contents The ceremony's other documents.
 */
export function openPermit(document: Metadata<Targets>, targets: string, contents: readonly string[]): PermitProposal {
  const permit = document.signed.toJSON() as unknown as OfflinePermit;
  const byDigest = new Map(contents.map((text) => [sha512Hex(toUtf8(text)), text]));
  const content = (name: string, sha512: string | undefined): string => {
    const text = byDigest.get(sha512 ?? '');
    if (text === undefined)
      throw new HyperSyncError(codes.ceremonyInvalid, `The content of ${name} does not match its digest.`);
    return text;
  };
  const timestampText = content('timestamp.json', permit.timestampSha512);
  const timestamp = Metadata.fromJSON(MetadataKind.Timestamp, JSON.parse(timestampText) as Json).signed;
  const snapshotText = content('snapshot.json', timestamp.snapshotMeta.hashes?.['sha512']);
  const snapshot = Metadata.fromJSON(MetadataKind.Snapshot, JSON.parse(snapshotText) as Json).signed;
  if (snapshot.meta['targets.json']?.hashes?.['sha512'] !== sha512Hex(toUtf8(targets)))
    throw new HyperSyncError(codes.ceremonyInvalid, 'The permit is for other targets metadata than the file shows.');
  const listed = Metadata.fromJSON(MetadataKind.Targets, JSON.parse(targets) as Json).signed.targets;
  const revocations = content('revocations.json', listed['revocations.json']?.hashes['sha512']);
  return {
    permit,
    manifest: parseTierManifest(toUtf8(content('manifest.json', permit.manifestSha512)), 'manifest.json'),
    revocations: parseRevocationList(toUtf8(revocations), 'revocations.json'),
  };
}

/** Lists every field of a permit, then the packages that it keeps installable and the recalls that hosts will see. */
export function describePermit({ permit, manifest, revocations }: PermitProposal): readonly string[] {
  return [
    ...Object.entries(permit).map(([name, value]) => `+ permit/${name}: ${JSON.stringify(value)}`),
    `  release: ${manifest.release} of ${manifest.tier}, issued ${manifest.issued}`,
    ...[manifest.runtime, ...manifest.plugins].map(({ name, version }) => `  package: ${name}@${version}`),
    ...revocations.yanked.map((yank) => `  recalled: ${yank.package}@${yank.version} (${yank.level})`),
  ];
}
