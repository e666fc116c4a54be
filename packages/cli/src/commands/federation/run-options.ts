import type { ContainmentChoice } from '@hypersync/base/command-guard';
import { readSeconds } from '@hypersync/settings/federation-settings';
import type { ConfigurationFlags } from '../../configuration.ts';
import { integerFlag, usageError } from '../../context.ts';
import { milliseconds } from './settings.ts';

export type RunFlags = ConfigurationFlags & {
  readonly restart: string;
  readonly restartDelay: string;
  readonly maxRestarts: string;
  readonly grace: string;
  readonly containment: ContainmentChoice;
  readonly alone?: boolean;
};

const POLICIES = ['no', 'on-failure', 'always'] as const;
const MAX_SECONDS = 86_400;

export interface RunOptions {
  readonly restart: (typeof POLICIES)[number];
  readonly restartDelayMs: number;
  /** How often a failing command is restarted in a row before the agent resigns. */
  readonly maxRestarts: number;
  readonly graceMs: number;
}

/** @throws HS-1002 for an invalid flag. */
export function readRunOptions(flags: RunFlags): RunOptions {
  const restart = POLICIES.find((policy) => policy === flags.restart.toLowerCase());
  if (restart === undefined)
    throw usageError(`--restart must be no, on-failure or always, not ${excerpt(flags.restart)}.`);
  return {
    restart,
    restartDelayMs: durationFlag(flags.restartDelay, '--restart-delay'),
    maxRestarts: integerFlag(flags.maxRestarts, '--max-restarts', { least: 0 }),
    graceMs: durationFlag(flags.grace, '--grace'),
  };
}

function durationFlag(text: string, flag: string): number {
  const seconds = readSeconds(text);
  if (typeof seconds === 'number' && seconds >= 0 && seconds <= MAX_SECONDS) return milliseconds(seconds);
  throw usageError(`${flag} must be a duration of at most 24h, such as 500ms or 10s, not ${excerpt(text)}.`);
}

const excerpt = (text: string): string => JSON.stringify(text.slice(0, 40));
