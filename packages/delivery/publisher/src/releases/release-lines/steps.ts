/** @file Marks the releases that hosts must pass through. */
import { releaseLabel } from '@hypersync/manifest';
import { requireIndexSupport } from '../advance-channel.ts';
import { withRecord, withWarning, type Draft } from '../draft.ts';
import { refusal, releasesOf, requireRelease } from '../history.ts';
import type { ReleaseRecord } from '../records.ts';
import { descendsFrom, releaseLinesOf } from './ancestry.ts';

/** The number of steps is limited because every npm mirror carries the release of each step. */
const MAX_STEPS = 50;

/**
 * Makes a release a required step, for which hosts install `correction` if it is given.
 * @throws HS-1791 if hosts could not install it.
 */
export function withStep(draft: Draft, required: ReleaseRecord, correction?: ReleaseRecord): Draft {
  const { state } = draft;
  const record = originalOf(draft, required);
  if (record.step !== undefined && correction === undefined) return draft;
  const named = correction ?? required;
  if (!descendsFrom(state, named.number, record.number))
    throw refusal(
      `Release ${releaseLabel(named)} does not descend from release ${releaseLabel(record)}.`,
      `Publish the correction with --from ${record.number}.`,
    );
  if (named.retired)
    throw refusal(
      `Release ${releaseLabel(named)} is retired.`,
      `Run hyper-publish release retire ${named.number} --undo first.`,
    );
  requireIndexSupport(state, named);
  if (record.step === undefined && releaseLinesOf(state).steps.length >= MAX_STEPS)
    throw refusal(
      `There are already ${MAX_STEPS} required releases, which is the limit.`,
      'Remove the mark of an old one with --undo.',
    );
  const isBeside = (release: number): boolean =>
    !descendsFrom(state, release, record.number) && !descendsFrom(state, record.number, release);
  return Object.entries(state.channels ?? {})
    .flatMap(([name, channel]) =>
      releasesOf(channel)
        .filter(isBeside)
        .map((number) => ({ name, number })),
    )
    .map(
      ({ name, number }) =>
        `Release ${releaseLabel(requireRelease(state, number))} of ${name} does not descend from release ${releaseLabel(record)}, so hosts install it without this step.`,
    )
    .reduce(withWarning, withRecord(draft, { ...record, step: named.number }));
}

/** Removes a required step. `named` is either the required release or the release that hosts install for it. */
export function withoutStep(draft: Draft, named: ReleaseRecord): Draft {
  const original = originalOf(draft, named);
  return (draft.state.releases ?? [])
    .filter((record) => record === original || record.step === named.number)
    .reduce((next, { step: _step, ...record }) => withRecord(next, record), draft);
}

/** Lets hosts install `successor` for the step that `release` has stood for. */
export function withStepSuccessor(draft: Draft, release: number, successor: number): Draft {
  if (successor === release) return draft;
  return (draft.state.releases ?? [])
    .filter(({ step }) => step === release)
    .reduce((next, record) => withRecord(next, { ...record, step: successor }), draft);
}

/**
 * Returns the original of a copied release, because other release lines may have started from the original. Any other
 * release is returned as it is.
 */
function originalOf({ state }: Draft, record: ReleaseRecord): ReleaseRecord {
  const { number, copyOf } = record;
  return copyOf !== null && descendsFrom(state, number, copyOf) ? requireRelease(state, copyOf) : record;
}
