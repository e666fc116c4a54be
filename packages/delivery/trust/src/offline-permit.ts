/**
 * @file The offline permit, a signed file that keeps one offline bundle installable after its TUF metadata expires.
 *
 * A permit changes no TUF file, so version numbers and rollback checks are the same online and offline. It is read only
 * from a bundle that the operator names and is never stored, so it cannot make a registry's stale metadata acceptable.
 * The offline targets keys sign it, because it outlasts everything that the online keys may sign.
 */
import { codes, HyperSyncError, isSha512Hex, LIMITS, sha512Hex, type JsonObject } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';
import { TIERS, type TierId } from '@hypersync/manifest';
import type { Metadata, Root, Targets } from '@tufjs/models';
import type { Accepted } from './client-workflow.ts';
import type { MetadataFetcher } from './metadata-fetcher.ts';
import { parseSignedDocument, signable } from './signed-document.ts';
import { withTrustError } from './trust-error.ts';
import { checkFresh, checkSignatures, malformed, parseRole } from './tuf-documents.ts';

/** The path of the permit in a bundle's TUF repository. */
export const OFFLINE_PERMIT = 'offline-permit.json';
/** The longest validity of a permit, in days. */
export const MAX_PERMIT_DAYS = 366;
const DAY_MS = 86_400_000;

/** The signed part of a permit. */
export interface OfflinePermit {
  /** No TUF role has this type, so a permit and TUF metadata cannot be mistaken for each other. */
  readonly _type: 'offline-permit';
  readonly tier: TierId;
  /** The digest of the tier manifest that may be installed. */
  readonly manifestSha512: string;
  /** The digest of the bundle's timestamp, which determines all other metadata, including the revocation list. */
  readonly timestampSha512: string;
  /** The version of the newest root at the time of signing. */
  readonly rootVersion: number;
  /** The time at which the expiry of the TUF metadata is checked. */
  readonly issued: string;
  readonly expires: string;
}

/** Wraps a permit's signed part for @tufjs/models. */
export function signablePermit(signed: OfflinePermit | JsonObject): Targets {
  return signable(signed);
}

/**
 * Verifies a permit against the targets keys of the newest root.
 * @param now The current time, in ms since the Unix epoch.
 * @throws HS-1204, HS-1205, HS-1207 or HS-1210.
 */
export function verifyPermit(root: Metadata<Root>, bytes: Uint8Array, now: number): OfflinePermit {
  const limits = { maxBytes: LIMITS.tufTimestampBytes, maxDepth: 4, source: OFFLINE_PERMIT };
  const document = withTrustError(codes.malformedMetadata, OFFLINE_PERMIT, () => parseSignedDocument(bytes, limits));
  checkSignatures(root, 'targets', document, OFFLINE_PERMIT);
  const permit: unknown = document.signed.toJSON();
  if (!isPermit(permit)) throw malformed(OFFLINE_PERMIT, 'is not an offline permit');
  const days = (Date.parse(permit.expires) - Date.parse(permit.issued)) / DAY_MS;
  if (!(days > 0 && days <= MAX_PERMIT_DAYS))
    throw malformed(OFFLINE_PERMIT, `must be valid for at most ${MAX_PERMIT_DAYS} days`);
  if (root.signed.version < permit.rootVersion) {
    throw new HyperSyncError(
      codes.rootRollback,
      `${OFFLINE_PERMIT} requires root version ${permit.rootVersion}, but the newest available is ${root.signed.version}.`,
    );
  }
  checkFresh(permit, now, OFFLINE_PERMIT);
  return permit;
}

/**
 * Restricts a bundle's fetcher to the permitted timestamp, and substitutes the host's own timestamp if that is newer. A
 * host that has been online since the bundle was made therefore keeps its newer revocations, and can still use the
 * bundle as long as its own metadata lists the permitted manifest.
 */
export function permittedFetcher(
  fetcher: MetadataFetcher,
  permit: OfflinePermit,
  loadAccepted: () => Promise<Accepted>,
): MetadataFetcher {
  let hostIsAhead = false;
  return {
    ...fetcher,
    timestamp: async () => {
      const offered = await fetcher.timestamp();
      if (sha512Hex(offered) !== permit.timestampSha512)
        throw new HyperSyncError(codes.metadataMismatch, `timestamp.json is not the one that ${OFFLINE_PERMIT} lists.`);
      const { version } = parseRole('timestamp', offered, 'timestamp.json').signed;
      const { timestamp: accepted } = await loadAccepted();
      if (accepted === null || accepted.document.signed.version <= version) return offered;
      hostIsAhead = true;
      return accepted.bytes;
    },
    listed: (file) =>
      fetcher.listed(file).catch((cause: unknown) => {
        throw hostIsAhead ? superseded(file.localName, cause) : cause;
      }),
  };
}

/** Throws HS-1206 unless the manifest is the one that the permit lists. */
export function checkPermittedManifest(permit: OfflinePermit, tier: TierId, sha512: string): void {
  if (sha512 !== permit.manifestSha512) throw superseded(`${tier}.manifest.json`);
}

function superseded(file: string, cause?: unknown): HyperSyncError {
  const message = `The metadata that this host has already accepted lists another ${file}.`;
  return new HyperSyncError(codes.metadataRollback, message, { cause, details: { file } });
}

const isPermit = shape.record<OfflinePermit>({
  _type: shape.oneOf('offline-permit'),
  tier: shape.oneOf(...TIERS),
  manifestSha512: isSha512Hex,
  timestampSha512: isSha512Hex,
  rootVersion: shape.count,
  issued: shape.anyText,
  expires: shape.anyText,
});
