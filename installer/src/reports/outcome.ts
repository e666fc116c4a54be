import { codes, type ErrorCode } from '@hypersync/base';
import type { Failure, Outcome } from '@hypersync/base/host-report';
import type { LockFile } from '@hypersync/manifest';

/** What a command that installs or rolls back has done. */
export interface Attempt {
  readonly isRollback: boolean;
  /** The active generation before and after the command. */
  readonly before: LockFile | null;
  readonly after: LockFile | null;
  /** The release that the command selected, if it got that far. */
  readonly release: number | null;
  /** The code of the command's error, if it failed. */
  readonly code: ErrorCode | null;
}

const SELF_TEST_ERRORS: readonly ErrorCode[] = [codes.installSelfTestFailed, codes.installSelfTestTimeout];

/** The errors about a release's own files. Expired metadata or damage to the installation would hit any release. */
const VERIFICATION_ERRORS: readonly ErrorCode[] = [
  codes.metadataMismatch,
  codes.malformedMetadata,
  codes.artifactDigestMismatch,
  codes.invalidSignatureBundle,
  codes.signerNotAllowed,
  codes.invalidSignature,
  codes.statementSubjectMismatch,
  codes.provenanceMismatch,
  codes.untrustedEvidencePolicy,
  codes.downloadDigestMismatch,
  codes.contentMismatch,
  codes.archiveRejected,
  codes.incompatiblePlugin,
  codes.packageManifestMismatch,
  codes.installedVersionChanged,
];

/** Returns what an attempt says about a release, or null if it says nothing, as after a network error. */
export function outcomeOf({ isRollback, before, after, release, code }: Attempt, at: string): Outcome | null {
  const from = before?.manifest.release ?? null;
  if (code !== null) {
    const result = failureOf(code);
    return result === null || release === null || isRollback ? null : { release, from, result, code, at };
  }
  if (after === null || after.generation === before?.generation) return null;
  const active = after.manifest.release;
  if (isRollback && before !== null && after.generation < before.generation) {
    // The numbers do not say which release is the later one, because a recall or a copy renumbers `stable`.
    const left = before.manifest.release;
    if (active !== left) return { release: left, from, result: 'rolled-back', code, at };
  }
  return { release: active, from, result: 'installed', code, at };
}

function failureOf(code: ErrorCode): Failure | null {
  if (SELF_TEST_ERRORS.includes(code)) return 'self-test-failed';
  return VERIFICATION_ERRORS.includes(code) ? 'verification-failed' : null;
}
