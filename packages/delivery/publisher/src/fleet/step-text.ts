/** @file Formats the decisions of `fleet advance` for the terminal. */
import { shellWord } from '@hypersync/base';
import type { AdvancedRollout } from './advance.ts';
import { nameList } from '../licenses/name-text.ts';

/** The options of the run that affect how its decisions are described. */
export interface StepWording {
  readonly dryRun: boolean;
  readonly steps: readonly number[];
  /** The flags that a suggested command needs in order to sign in this workspace. */
  readonly signingFlags: readonly string[];
}

const MAX_NAMES = 10;

/** Describes what was decided for a rollout, with the command that widens it by hand where that helps. */
export function describeStep(rollout: AdvancedRollout, wording: StepWording): string {
  const { channel, release, percent, failedCustomers } = rollout;
  const head = `Release ${release} on ${channel}`;
  const verb = wording.dryRun ? 'would be' : 'was';
  const failures = failedCustomers.length === 0 ? '' : ` Failures: ${nameList(failedCustomers)}.`;
  switch (rollout.action) {
    case 'halt':
      return `${head} ${verb} halted at ${percent}%.${failures}`;
    case 'widen':
      return `${head} ${verb} widened from ${percent}% to ${rollout.to}%.${failures}`;
    case 'wait':
      return `${head} stays at ${percent}% until ${rollout.until}.${failures}`;
    case 'unconfirmed':
      return [
        `${head} stays at ${percent}% until ${rollout.missing} more customer(s) report success at this step.${failures}`,
        outlook(rollout.awaitedCustomers, rollout.missing),
        `To widen it without them: ${widenCommand(rollout, wording)}`,
      ].join('\n  ');
    case 'hold': {
      const why = percent === 0 ? 'it is only for named customers' : 'no step is left';
      return `${head} stays at ${percent}%, because ${why}.${failures}\n  To widen it: ${widenCommand(rollout, wording)}`;
    }
    case 'paused':
      return `${head} is paused at ${percent}%, and only you can resume it.${failures}`;
  }
}

function outlook(awaited: readonly string[], missing: number): string {
  const rest = awaited.length > MAX_NAMES ? ` and ${awaited.length - MAX_NAMES} more` : '';
  const names = nameList(awaited.slice(0, MAX_NAMES)) + rest;
  if (awaited.length >= missing) return `Yet to upgrade: ${names}.`;
  const reached = awaited.length === 0 ? 'nobody new' : `only ${names}`;
  return `Of the licensed customers who send reports, this step brings a change to ${reached}, so it may wait forever.`;
}

function widenCommand({ channel, release, percent }: AdvancedRollout, { steps, signingFlags }: StepWording): string {
  const to = steps.find((step) => step > percent) ?? 100;
  return `hyper-publish channel set ${channel} ${release} --percent ${to} ${signingFlags.map(shellWord).join(' ')}`;
}
