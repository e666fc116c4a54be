import { codes, type ErrorCode } from '@hypersync/base';
import type { Failure, Outcome } from '@hypersync/base/host-report';
import type { TierId } from '@hypersync/manifest';

/** An outcome as the host keeps it. Installers of 0.3.0 recorded no tier. */
export interface RecordedOutcome extends Outcome {
  readonly tier: TierId | null;
}

/** What a host runs at one moment. */
export interface Active {
  readonly generation: number;
  readonly tier: TierId;
  readonly release: number;
  /** The content digest of the release, or null if its manifest is damaged. */
  readonly contents: string | null;
}

/** What a command that installs or rolls back has done. */
export interface Attempt {
  readonly isRollback: boolean;
  /** The active generation before and after the command. */
  readonly before: Active | null;
  readonly after: Active | null;
  /** The release that the command selected, if it got that far. */
  readonly release: number | null;
  /** The tier of that release. */
  readonly tier: TierId | null;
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
export function outcomeOf(attempt: Attempt, earlier: readonly RecordedOutcome[], at: string): RecordedOutcome | null {
  const { isRollback, before, after, release, tier, code } = attempt;
  const from = before?.release ?? null;
  if (code !== null) {
    const result = failureOf(code);
    return result === null || release === null || isRollback ? null : { tier, release, from, result, code, at };
  }
  if (after === null || after.generation === before?.generation) return null;
  const installed: RecordedOutcome = { tier: after.tier, release: after.release, from, result: 'installed', code, at };
  if (after.contents !== null && after.contents === before?.contents) {
    // The host runs the same contents as before, under new metadata or another number. That is reported only if the
    // last outcome of this release was a failure.
    const last = earlier.findLast((outcome) => outcome.tier === after.tier && outcome.release === after.release);
    return last === undefined || last.result === 'installed' ? null : installed;
  }
  // Generations show the direction. Release numbers do not, because a recall or a copy renumbers `stable`.
  if (isRollback && before !== null && after.generation < before.generation && after.release !== before.release)
    return { tier: before.tier, release: before.release, from, result: 'rolled-back', code, at };
  return installed;
}

/**
 * Returns the kind of failure to report for an error, or null if it is neither of verification nor of the self-test.
 */
function failureOf(code: ErrorCode): Failure | null {
  if (SELF_TEST_ERRORS.includes(code)) return 'self-test-failed';
  return VERIFICATION_ERRORS.includes(code) ? 'verification-failed' : null;
}
