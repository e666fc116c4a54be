import { codes, errorFrom, type ErrorCode } from '@hypersync/base';
import { MAX_OUTCOMES } from '@hypersync/base/host-report';
import { contentDigest } from '@hypersync/manifest';
import type { Context } from '../context.ts';
import { activeManifest } from '../installed.ts';
import { currentLicenseDigest, deliver, digestOf } from './deliver.ts';
import { activeLock, composeReport } from './host-report.ts';
import { outcomeOf, type Active, type Attempt } from './outcome.ts';
import { ReportState } from './report-state.ts';
import { suggest } from '../suggest.ts';

/** An unchanged report is repeated after this time, so that the vendor can tell a quiet host from one that is gone. */
const REPEAT_MS = 20 * 3_600_000;

const UNREACHABLE: readonly (ErrorCode | null)[] = [
  codes.registryUnreachable,
  codes.registryTimeout,
  codes.proxyRejected,
];

/** Takes the release that the command selected and the code of its error. It never rejects. */
export type FinishWatch = (release: number | null, code: ErrorCode | null) => Promise<void>;

/** Notes what is active before a command, and returns the function that records and reports its outcome. */
export function watchCommand(context: Context, isRollback: boolean): FinishWatch {
  const before = readActive(context);
  return async (release, code) => {
    try {
      const tier = context.attempt?.tier ?? before?.tier ?? null;
      await reportAttempt(context, { isRollback, before, after: readActive(context), release, tier, code });
    } catch (thrown) {
      const message = `the report to the vendor is left for later (${errorFrom(thrown).code}); see ${suggest(context, 'reports')}`;
      // In NDJSON, the result is the last line of the output.
      context.environment.stderr.write(`note: ${message}\n`);
    }
  };
}

function readActive(context: Context): Active | null {
  const lock = activeLock(context);
  if (lock === null) return null;
  const manifest = activeManifest(context);
  return {
    generation: lock.generation,
    tier: lock.tier,
    release: lock.manifest.release,
    contents: manifest && contentDigest(manifest),
  };
}

async function reportAttempt(context: Context, attempt: Attempt): Promise<void> {
  const { environment, settings } = context;
  const state = new ReportState(context);
  const consent = await state.consent();
  if (consent === null) return;
  const now = environment.clock.now();
  const formerTier = attempt.before?.tier ?? null;
  let outcomes = (await state.outcomes()).map((one) => ({ ...one, tier: one.tier ?? formerTier }));
  const outcome = outcomeOf(attempt, outcomes, new Date(now).toISOString());
  // A full disk must not keep a failure from being sent, so the error of a write waits until the end.
  let kept = state.bindToMachine(consent);
  await Promise.allSettled([kept]);
  if (outcome !== null) {
    // A timer that keeps retrying one release must not push out the outcomes of the others.
    const others = outcomes.filter(
      ({ tier, release, result }) => tier !== outcome.tier || release !== outcome.release || result !== outcome.result,
    );
    outcomes = [...others, outcome].slice(-MAX_OUTCOMES);
    kept = state.keepOutcomes(outcomes);
    await Promise.allSettled([kept]);
  }
  const report = composeReport(context, await state.reportedId(consent), outcomes);
  const last = await state.delivery();
  const isKnown = last?.sha256 === digestOf(report) && Math.abs(now - Date.parse(last.at)) < REPEAT_MS;
  const canSend = settings.offline === null && !environment.interrupted.aborted && !UNREACHABLE.includes(attempt.code);
  if (canSend && (!isKnown || last.license !== (await currentLicenseDigest(context))))
    await deliver(context, consent, report, 'brief');
  await kept;
}
