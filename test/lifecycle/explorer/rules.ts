/** @file The safety rules of the lifecycle, each with the edit that removes it and the check that then fails. */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import type { SCENARIOS } from './scenarios.ts';

interface Rule {
  /** The file in packages/runtime/host/src/lifecycle, the text of the rule, and its replacement. */
  readonly edit: readonly [file: string, correct: string, wrong: string];
  /** A scenario of the explorer, or a life of the simulator. */
  readonly check: keyof typeof SCENARIOS | `${string}.life`;
  readonly failure: RegExp;
}

const FORMER_SELF = /as its former self/;

export const RULES: Readonly<Record<string, Rule>> = {
  'a founder asks its peers before it votes': {
    edit: ['switching.ts', "isUnfounded(node, record) ? 'founding' : 'voting'", "'voting'"],
    check: 'lost-host',
    failure: FORMER_SELF,
  },
  'a founder gives way to an objection': {
    edit: ['founding.ts', "if (isCredible(node, objectors)) return 'too-late';", ''],
    check: 'lost-host',
    failure: /never recovers/,
  },
  'a quorum chooses the ID of a cluster': {
    edit: ['founding-vote.ts', 'isQuorum(agreeing.map(([id]) => id))', 'true'],
    check: 'founding',
    failure: /different cluster IDs/,
  },
  'a founder reports only a durable vote': {
    edit: ['founding.ts', 'foundingVoteOf({ saved: { identity } }', 'foundingVoteOf({ memory: { identity } }'],
    check: 'founding-with-crash',
    failure: /different cluster IDs/,
  },
  'a blank node enters only an epoch that has a place for it': {
    edit: ['admission.ts', "return hasUnusedPlace(node, epoch) ? 'allowed' : 'refused';", "return 'allowed';"],
    check: 'lost-disk-and-change',
    failure: FORMER_SELF,
  },
  'a node enters only an epoch that names its present incarnation': {
    edit: ['admission.ts', "return named === incarnation ? 'allowed' : 'refused';", "return 'allowed';"],
    check: 'two-losses',
    failure: FORMER_SELF,
  },
  'a cluster file that is ahead of the data directory proves an old copy': {
    edit: ['switching.ts', 'isResumed && exclusion === null && isOldCopy(node, record)', 'false'],
    check: 'old-disk',
    failure: FORMER_SELF,
  },
  'a node accepts a call from a later epoch': {
    edit: ['meeting.ts', 'listedIn > Math.max(1, announcedEpochOf(node))', 'false'],
    check: 'away-member-after-peers-replaced.life',
    failure: /did not recover/,
  },
};

/** Removes a rule from the code that this process loads from now on. */
export function removeRule({ edit: [file, correct, wrong] }: Rule): void {
  const target = new URL(`../../../packages/runtime/host/src/lifecycle/${file}`, import.meta.url);
  const source = readFileSync(target, 'utf8');
  if (!source.includes(correct)) throw new Error(`${file} no longer contains "${correct}".`);
  registerHooks({
    load: (url, context, next) =>
      url === target.href ? { ...next(url, context), source: source.replace(correct, wrong) } : next(url, context),
  });
}
