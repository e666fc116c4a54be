/** @file Output for the systemd journal, which takes the priority of each line from a prefix such as `<3>`. */
import { fstatSync } from 'node:fs';
import type { Environment, Output } from '../environment.ts';

const PRIORITIES = { fatal: 2, error: 3, warn: 4, info: 6, debug: 7 } as const;

export type Priority = keyof typeof PRIORITIES;

/** Whether a file descriptor leads to the journal. The variable alone is inherited by redirected children too. */
export function leadsToJournal(descriptor: number, env: Environment['env']): boolean {
  if (env['JOURNAL_STREAM'] === undefined) return false;
  const { dev, ino } = fstatSync(descriptor, { bigint: true });
  return env['JOURNAL_STREAM'] === `${dev}:${ino}`;
}

/** Returns stderr for text of one priority. Every line gets the prefix, so that no text can choose its own. */
export function stderrAt(
  { stderr, hasJournal }: Pick<Environment, 'stderr' | 'hasJournal'>,
  priority: Priority,
): Output {
  if (hasJournal !== true) return stderr;
  return { write: (text) => stderr.write(text.replaceAll(/[^\n]+/g, `<${PRIORITIES[priority]}>$&`)) };
}
