import { codes, HyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';
import type { ArtifactEntry, LockedArtifact, PackageRule } from '@hypersync/manifest';
import { withTrustError } from './trust-error.ts';

/** The statement type of the in-toto Attestation Framework v1. */
export const STATEMENT_TYPE = 'https://in-toto.io/Statement/v1';
/** The predicate type of SLSA v1 provenance. */
export const PREDICATE_TYPE = 'https://slsa.dev/provenance/v1';

/** Returns the package URL that names an npm package in a statement, such as `pkg:npm/%40scope/name@1.2.3`. */
export function packageUrl(name: string, version: string): string {
  return `pkg:npm/${name.replace('@', '%40')}@${version}`;
}

/**
 * Checks that a signed statement is about this artifact by comparing its types, subject and digest exactly. A valid
 * DSSE signature alone does not establish that.
 * @param rule The required builder and source, or null if the tier does not require provenance.
 * @throws HS-1216 if the statement is about something else, or HS-1217 if the provenance does not match.
 */
export function checkStatement(
  entry: ArtifactEntry,
  payload: Uint8Array,
  rule: Pick<PackageRule, 'builder' | 'source'> | null,
): LockedArtifact['evidence']['provenance'] {
  const what = `The statement on ${entry.name}@${entry.version}`;
  const statement = withTrustError(codes.statementSubjectMismatch, what, () =>
    parseJson(payload, { maxBytes: LIMITS.bundleBytes, maxDepth: LIMITS.manifestDepth, source: what }),
  );
  expectSame(member(statement, '_type'), STATEMENT_TYPE, `${what}: _type`, codes.statementSubjectMismatch);
  expectSame(
    member(statement, 'predicateType'),
    PREDICATE_TYPE,
    `${what}: predicateType`,
    codes.statementSubjectMismatch,
  );
  const subjects = member(statement, 'subject');
  if (!Array.isArray(subjects) || subjects.length !== 1) {
    throw new HyperSyncError(codes.statementSubjectMismatch, `${what} must have exactly one subject.`);
  }
  const subject = subjects[0] as JsonValue;
  expectSame(
    member(subject, 'name'),
    packageUrl(entry.name, entry.version),
    `${what}: subject name`,
    codes.statementSubjectMismatch,
  );
  expectSame(
    member(subject, 'digest', 'sha512'),
    entry.tarball.sha512,
    `${what}: subject digest`,
    codes.statementSubjectMismatch,
  );
  if (rule === null) return null;
  const builder = member(statement, 'predicate', 'runDetails', 'builder', 'id');
  const source = member(statement, 'predicate', 'buildDefinition', 'externalParameters', 'source', 'uri');
  expectSame(builder, rule.builder, `${what}: builder`, codes.provenanceMismatch);
  expectSame(source, rule.source, `${what}: source`, codes.provenanceMismatch);
  return { builder: rule.builder, source: rule.source };
}

function expectSame(
  actual: JsonValue | undefined,
  expected: string,
  what: string,
  code: typeof codes.statementSubjectMismatch | typeof codes.provenanceMismatch,
): void {
  if (actual === expected) return;
  const shown = typeof actual === 'string' ? JSON.stringify(actual.slice(0, 140)) : 'missing or not a string';
  throw new HyperSyncError(code, `${what} is ${shown}, expected ${JSON.stringify(expected)}.`, {
    details: { expected, actual: typeof actual === 'string' ? actual.slice(0, 500) : null },
  });
}

/** Looks up a nested value, ignoring inherited properties. */
function member(value: JsonValue | undefined, ...path: string[]): JsonValue | undefined {
  let current = value;
  for (const key of path) {
    if (typeof current !== 'object' || current === null || Array.isArray(current) || !Object.hasOwn(current, key))
      return undefined;
    current = (current as { readonly [key: string]: JsonValue | undefined })[key];
  }
  return current;
}
