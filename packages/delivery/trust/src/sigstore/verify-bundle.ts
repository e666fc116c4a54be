import { createHash, type KeyObject } from 'node:crypto';
import { codes, fromUtf8, HyperSyncError, LIMITS, parseJson } from '@hypersync/base';
import { bundleFromJSON, type Bundle } from '@sigstore/bundle';
import { HashAlgorithm } from '@sigstore/protobuf-specs';
import { PolicyError, toSignedEntity, Verifier, type SignedEntity } from '@sigstore/verify';
import { trustError, withTrustError } from '../trust-error.ts';
import { memoizeCertificate } from './memoize-certificate.ts';
import { selectTimestampDigests } from './timestamp-digest.ts';
import { readTimestampTimes } from './timestamp-time.ts';
import type { SigstoreRoot } from './trusted-root.ts';

/** The payload type of a DSSE envelope that holds an in-toto statement. */
export const IN_TOTO_PAYLOAD_TYPE = 'application/vnd.in-toto+json';

/**
 * The signer that a policy expects. The issuer and identity are compared exactly, except that a final `*` after
 * `@refs/` stands for the rest of a Git ref. No ref contains that character.
 */
export type ExpectedSigner =
  | { readonly mode: 'public-key'; readonly key: KeyObject }
  | { readonly mode: 'keyless'; readonly issuer: string; readonly identity: string };

/** What a bundle must prove. Evidence that the bundle contains beyond this must verify as well. */
export interface BundlePolicy {
  readonly signer: ExpectedSigner;
  /** Whether an RFC 3161 timestamp is required. A log's own time does not count as one. */
  readonly timestamp: boolean;
  /** Whether a transparency-log entry with an inclusion proof is required. */
  readonly log: boolean;
}

/** The input of {@link verifySigstoreBundle}. */
export interface BundleRequest {
  readonly bundle: Uint8Array;
  readonly root: SigstoreRoot;
  readonly policy: BundlePolicy;
  /**
   * The signed file. A message signature needs it, and an in-toto statement must list it as a subject. Without it, the
   * caller must check the returned statement.
   */
  readonly artifact?: Uint8Array;
  /** The name of the bundle in error messages. */
  readonly what?: string;
}

/** The facts that a bundle has proven. Times are in ISO 8601 format. */
export interface VerifiedBundle {
  /** The in-toto statement, or null for a message signature. */
  readonly statement: Uint8Array | null;
  /** `authority` is the serial number of the authority's certificate, in hex. */
  readonly timestamps: readonly { readonly time: string; readonly authority: string }[];
  /** `time` is null if the log did not sign one, as in Rekor v2. */
  readonly logEntries: readonly {
    readonly log: string;
    readonly logId: string;
    readonly index: string;
    readonly time: string | null;
  }[];
}

/**
 * Verifies a Sigstore bundle of any version offline. The cryptographic checks are those of `@sigstore/verify`. The
 * policy, never the bundle, determines the signing mode and the required evidence.
 * @throws HS-1213 if the bundle is malformed or lacks required evidence, HS-1214 for another identity, HS-1215 if a
 * signature, certificate, timestamp or log entry does not verify, or HS-1216 if it is about another artifact.
 */
export function verifySigstoreBundle(request: BundleRequest): VerifiedBundle {
  const { root, policy, artifact, what = 'The bundle' } = request;
  const bundle = parseBundle(request.bundle, what);
  const problem = findPolicyViolation(bundle, request);
  if (problem !== null) throw new HyperSyncError(codes.invalidSignatureBundle, `${what} ${problem}.`);
  const entity = withTrustError(codes.invalidSignatureBundle, what, () =>
    toSignedEntity(bundle, artifact === undefined ? undefined : Buffer.from(artifact)),
  );
  withTrustError(codes.invalidSignatureBundle, what, () => {
    selectTimestampDigests(entity, what);
    readTimestampTimes(entity);
  });
  try {
    verifyEntity(entity, root, policy);
  } catch (thrown) {
    throw trustError(thrown instanceof PolicyError ? codes.signerNotAllowed : codes.invalidSignature, what, thrown);
  }
  if (artifact !== undefined) {
    withTrustError(codes.statementSubjectMismatch, what, () => checkArtifact(bundle, artifact, what));
  }
  return withTrustError(codes.invalidSignatureBundle, what, () => provenFacts(bundle, entity, root));
}

/** Parses a bundle without verifying it. The library ensures that an envelope has exactly one signature. */
export function parseBundle(bytes: Uint8Array, what: string): Bundle {
  return withTrustError(codes.invalidSignatureBundle, what, () => {
    const value = parseJson(bytes, { maxBytes: LIMITS.bundleBytes, maxDepth: LIMITS.manifestDepth, source: what });
    return bundleFromJSON(value);
  });
}

function findPolicyViolation(bundle: Bundle, { policy, artifact }: BundleRequest): string | null {
  const { content, tlogEntries, timestampVerificationData } = bundle.verificationMaterial;
  const mode = content.$case === 'publicKey' ? 'public-key' : 'keyless';
  if (mode !== policy.signer.mode) return `is not signed in the mode ${policy.signer.mode}`;
  if (policy.timestamp && !timestampVerificationData?.rfc3161Timestamps.length) return 'has no RFC 3161 timestamp';
  if (policy.log && tlogEntries.length === 0) return 'has no transparency-log entry';
  // The library also accepts a promise alone, which does not show that the log has published the entry.
  if (tlogEntries.some((entry) => entry.inclusionProof === undefined)) {
    return 'has a transparency-log entry without an inclusion proof';
  }
  if (bundle.content.$case === 'messageSignature') {
    return artifact === undefined ? 'contains no DSSE envelope' : null;
  }
  const { payloadType } = bundle.content.dsseEnvelope;
  if (payloadType !== IN_TOTO_PAYLOAD_TYPE)
    return `signs a payload of type ${JSON.stringify(payloadType.slice(0, 60))}`;
  return null;
}

function verifyEntity(entity: SignedEntity, root: SigstoreRoot, { signer, timestamp, log }: BundlePolicy): void {
  const publicKey = () => {
    if (signer.mode === 'keyless') throw new HyperSyncError(codes.signerNotAllowed, 'The policy names no key.');
    return { publicKey: signer.key, validFor: () => true };
  };
  const thresholds = {
    tlogThreshold: log ? 1 : 0,
    // A certificate is valid for minutes only, so it always needs a trusted time.
    timestampThreshold: timestamp || signer.mode === 'keyless' ? 1 : 0,
    // A private Fulcio may run without a certificate transparency log.
    ctlogThreshold: root.ctlogs.length > 0 ? 1 : 0,
  };
  const identity =
    signer.mode === 'keyless'
      ? { subjectAlternativeName: identityPattern(signer.identity), extensions: { issuer: signer.issuer } }
      : undefined;
  if (entity.key.$case === 'certificate') memoizeCertificate(entity.key.certificate);
  new Verifier({ ...root, publicKey }, thresholds).verify(entity, identity);
}

/**
 * Converts an expected identity to an anchored, escaped pattern, because the library treats an identity as an
 * unanchored regular expression.
 */
function identityPattern(identity: string): string {
  const literal = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
  const [, prefix] = /^([^*]+@refs\/[^*]*)\*$/.exec(identity) ?? [];
  // With a second `@refs/`, the prefix could be part of another workflow's path.
  return prefix === undefined ? `^${literal(identity)}$` : `^${literal(prefix)}(?!.*@refs/).+$`;
}

const MESSAGE_DIGESTS: Partial<Record<HashAlgorithm, string>> = {
  [HashAlgorithm.SHA2_256]: 'sha256',
  [HashAlgorithm.SHA2_384]: 'sha384',
  [HashAlgorithm.SHA2_512]: 'sha512',
};

/**
 * Checks that the bundle is about this artifact. The library compares the artifact neither with a statement's subjects
 * nor with the digest that was logged.
 */
function checkArtifact({ content }: Bundle, artifact: Uint8Array, what: string): void {
  const refuse = (problem: string) => new HyperSyncError(codes.statementSubjectMismatch, `${what} ${problem}.`);
  const digestOf = (algorithm: string): string => createHash(algorithm).update(artifact).digest('hex');
  if (content.$case === 'messageSignature') {
    const { algorithm, digest } = content.messageSignature.messageDigest;
    if (digest.toString('hex') === digestOf(MESSAGE_DIGESTS[algorithm] ?? 'sha256')) return;
    throw refuse('has the message digest of another artifact');
  }
  const { subject = [] } = JSON.parse(fromUtf8(content.dsseEnvelope.payload)) as {
    subject?: readonly { digest?: Record<string, unknown> }[];
  };
  const isListed = Object.values(MESSAGE_DIGESTS).some((algorithm) => {
    const expected = digestOf(algorithm);
    return subject.some(({ digest }) => digest?.[algorithm] === expected);
  });
  if (!isListed) throw refuse('has no subject with the digest of the artifact');
}

function provenFacts({ content }: Bundle, entity: SignedEntity, root: SigstoreRoot): VerifiedBundle {
  const timestamps = entity.timestamps
    .filter((stamp) => stamp.$case === 'timestamp-authority')
    .map(({ timestamp }) => ({
      time: timestamp.signingTime.toISOString(),
      authority: timestamp.signerSerialNumber.toString('hex'),
    }));
  const logEntries = entity.tlogEntries.map((entry) => {
    // Only the promise authenticates an entry's own index and time.
    const isPromised = entry.inclusionPromise !== undefined;
    return {
      log: root.tlogs.find(({ logID }) => logID.equals(entry.logId.keyId))?.baseURL ?? '',
      logId: entry.logId.keyId.toString('hex'),
      index: isPromised ? entry.logIndex : (entry.inclusionProof?.logIndex ?? ''),
      time: isPromised ? new Date(Number(entry.integratedTime) * 1000).toISOString() : null,
    };
  });
  return { statement: content.$case === 'dsseEnvelope' ? content.dsseEnvelope.payload : null, timestamps, logEntries };
}
