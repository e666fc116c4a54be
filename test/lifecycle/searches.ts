/** @file The sequences of lives that the command line can ask for. */
import { MECHANISMS, ORDERED } from '../world/mechanisms.ts';
import { crashAt, migrateOnce, migrateRepeatedly, ROLES, type CrashCase, type Variant } from './directed.ts';
import { liveAtRandom, type Restrictions } from './draw.ts';
import type { Life } from './life.ts';
import type { Script } from './script.ts';

/** A life, and the flags that run it again. */
export interface Trial {
  readonly life: Life;
  readonly flags: string;
  /** The content of the file that `flags` names, if the life comes from one. */
  readonly written?: Script;
}

export type Search = AsyncGenerator<Trial, void>;

/** Migrations by rival operators while members crash, are partitioned, run out of disk space or are removed. */
export const STORMS: Restrictions = {
  mechanisms: [...ORDERED, 'quorum', 'crdt', 'merkle-tree', 'vector-clock'],
  episodes: ['migrate', 'migrate', 'rivals', 'crash', 'network', 'badDisk'],
  size: 5,
};

/** Members lose their data during changes of epoch. */
export const WIPES: Restrictions = {
  mechanisms: ORDERED,
  episodes: ['migrate', 'lostData', 'lostData', 'replaceDisks'],
  size: 4,
};

/** Every life has an application, and most run mechanisms that call its state machine. */
export const APPLICATIONS: Restrictions = { isAboutApplication: true };

/** Every life runs a Byzantine mechanism, and most have a traitor. */
export const TRAITORS: Restrictions = { isByzantine: true };

/** An epoch of crdt ends with all members and one state, and one of quorum with a quorum and differing states. */
const CRASH_PAIRS = ['raft,paxos', 'paxos,raft', 'raft,pbft', 'crdt,raft', 'quorum,raft'].map((pair) =>
  pair.split(','),
);

export async function* randomLives(
  first: number,
  count: number,
  only: Restrictions,
  onTrace?: Variant['onTrace'],
): Search {
  for (let seed = first; seed < first + count; seed++)
    yield { life: await liveAtRandom(seed, only, onTrace), flags: `--seed ${seed}` };
}

export async function* allPairs(between: readonly (readonly string[])[], variant: Variant): Search {
  const all = MECHANISMS.flatMap((from) => MECHANISMS.filter((to) => to !== from).map((to) => [from, to]));
  for (const [from, to] of between.length > 0 ? between : all)
    yield { life: await migrateOnce(from!, to!, variant), flags: `--pairs --between ${from},${to}` };
}

export async function* rounds(between: readonly (readonly string[])[], times: number, variant: Variant): Search {
  for (const circle of between.length > 0 ? between : [CRASH_PAIRS[0]!, CRASH_PAIRS[2]!])
    yield {
      life: await migrateRepeatedly(circle, times, variant),
      flags: `--rounds ${times} --between ${circle.join()}`,
    };
}

/** @param at The only role and step to try. */
export async function* crashPoints(
  between: readonly (readonly string[])[],
  at: { readonly victim: CrashCase['victim']; readonly step: string } | null,
  variant: Variant,
): Search {
  for (const [from, to] of between.length > 0 ? between : CRASH_PAIRS)
    for (const victim of at === null ? ROLES : [at.victim]) {
      const one = { from: from!, to: to!, victim };
      const flags = `--crashes --between ${from},${to}`;
      const counted = at === null ? await crashAt(one, null, variant) : null;
      if (counted !== null) yield { life: counted, flags };
      for (const step of counted?.steps ?? [at!.step])
        yield { life: await crashAt(one, step, variant), flags: `${flags} --at '${victim},${step}'` };
    }
}
