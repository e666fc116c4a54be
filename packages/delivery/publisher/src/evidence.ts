import { createHash } from 'node:crypto';
import { fromUtf8, sha256Hex, sha512Hex, sha512Integrity, toUtf8 } from '@hypersync/base';
import { bundleBytes, packageUrl, PREDICATE_TYPE, STATEMENT_TYPE } from '@hypersync/trust';
// The package's index also loads an HTTP client, which would slow down the start of every command.
import { DSSEBundleBuilder } from '@sigstore/sign/dist/bundler/dsse.js';
import type { SourceRevision } from './build/source-revision.ts';
import type { Signer } from './signer.ts';
import type { VendorFacts } from './workspace.ts';

/** The package that a provenance statement describes. */
export interface StatementSubject {
  readonly name: string;
  readonly version: string;
  readonly tarball: Uint8Array;
  readonly sources?: readonly SourceRevision[] | undefined;
}

/**
 * Creates an in-toto statement with SLSA v1 provenance, using the builder and source that the signer policy requires.
 * That source is the same for all versions, so the revisions of this version have fields of their own.
 */
export function provenanceStatement(subject: StatementSubject, vendor: VendorFacts): unknown {
  // Installers require exactly one subject and check its SHA-512. cosign hashes a given file with SHA-256.
  const digest = { sha256: sha256Hex(subject.tarball), sha512: sha512Hex(subject.tarball) };
  const { sources = [] } = subject;
  const buildDefinition = {
    buildType: 'https://hypersync.io/build-types/reproducible-bundle/v1',
    externalParameters: { source: { uri: vendor.source }, package: subject.name, version: subject.version },
    internalParameters: { sources },
    // A commit is the digest of the sources only if they had no other changes.
    resolvedDependencies: sources
      .filter(({ commit, uncommittedChanges }) => commit !== null && !uncommittedChanges)
      .map(({ name, repository, commit }) => ({
        name,
        ...(repository !== null && { uri: `git+${repository}@${commit}` }),
        digest: { gitCommit: commit },
      })),
  };
  return {
    _type: STATEMENT_TYPE,
    subject: [{ name: packageUrl(subject.name, subject.version), digest }],
    predicateType: PREDICATE_TYPE,
    predicate: {
      buildDefinition,
      runDetails: { builder: { id: vendor.builder } },
    },
  };
}

/** Signs a package's provenance. Returns a Sigstore bundle with a DSSE envelope and one public-key signature. */
export function signEvidence(subject: StatementSubject, vendor: VendorFacts, signer: Signer): Promise<Uint8Array> {
  return signStatement(toUtf8(JSON.stringify(provenanceStatement(subject, vendor))), signer);
}

/** Signs a serialized in-toto statement, as {@link signEvidence} does. */
export async function signStatement(statement: Uint8Array, signer: Signer): Promise<Uint8Array> {
  const adapter = {
    sign: async (message: Buffer) => ({
      signature: Buffer.from(await signer.sign(message)),
      key: { $case: 'publicKey' as const, publicKey: '', hint: signer.id },
    }),
  };
  const builder = new DSSEBundleBuilder({ signer: adapter, witnesses: [] });
  const bundle = await builder.create({ data: Buffer.from(statement), type: 'application/vnd.in-toto+json' });
  // The builder copies the hint into the signature's key ID, but cosign skips a signature whose key ID is neither empty
  // nor the key's fingerprint. Installers select the key by the hint.
  for (const signature of bundle.content.dsseEnvelope.signatures) signature.keyid = '';
  return bundleBytes(bundle);
}

/** Returns the statement of a bundle whose signature or digest has been verified. */
export function statementIn(bundle: Uint8Array): Uint8Array {
  const { dsseEnvelope } = JSON.parse(fromUtf8(bundle)) as { dsseEnvelope: { payload: string } };
  return Buffer.from(dsseEnvelope.payload, 'base64');
}

/** Returns the sources that a statement of {@link provenanceStatement} names. */
export function sourcesIn(statement: Uint8Array): readonly SourceRevision[] {
  const { predicate } = JSON.parse(fromUtf8(statement)) as {
    predicate: { buildDefinition: { internalParameters: Pick<StatementSubject, 'sources'> } };
  };
  return predicate.buildDefinition.internalParameters.sources ?? [];
}

/** Returns the npm ID of a registry key: the unpadded base64 SHA-256 of its SPKI. */
export function npmKeyId(spki: Uint8Array): string {
  return `SHA256:${createHash('sha256').update(spki).digest('base64').replace(/=+$/, '')}`;
}

/** Returns what an npm registry signature covers: `name@version:integrity`. */
export function npmSignedText(
  { name, version }: Pick<StatementSubject, 'name' | 'version'>,
  sha512: string,
): Uint8Array {
  return toUtf8(`${name}@${version}:${sha512Integrity(sha512)}`);
}

/** Creates an npm registry signature. */
export async function signForNpm(
  subject: StatementSubject,
  signer: Signer,
): Promise<{ readonly keyid: string; readonly sig: string }> {
  const text = npmSignedText(subject, sha512Hex(subject.tarball));
  const sig = Buffer.from(await signer.sign(text)).toString('base64');
  return { keyid: npmKeyId(signer.publicKey), sig };
}
