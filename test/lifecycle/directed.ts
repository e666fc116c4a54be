/** @file Lives that are written down instead of drawn, for searches that enumerate their cases. */
import { Prng } from '@hypersync/consensus-kit';
import { assessMigration } from '../../packages/runtime/host/src/migration/compatibility.ts';
import type { LifeParts } from './judge/verdict.ts';
import { Violation } from './judge/violation.ts';
import { install, live, type Life } from './life.ts';
import { HOST_NAMES, type LifeEvent, type Setup, type Verb } from './script.ts';
import { isStepOfAnyHost, watchSteps } from './steps.ts';

const MEMBERS = HOST_NAMES.slice(0, 4);
/** How often an operator repeats a migration that a crash has interrupted. */
const ATTEMPTS = 4;

export interface Variant extends Pick<Setup, 'seed' | 'state'> {
  readonly onTrace?: ((line: string) => void) | undefined;
}

/** Who crashes in a migration. `asked` is the follower that has received the operator's request. */
export const ROLES = ['leader', 'follower', 'asked'] as const;

export interface CrashCase {
  readonly from: string;
  readonly to: string;
  readonly victim: (typeof ROLES)[number];
}

const now = (verb: Verb, ...args: string[]): LifeEvent => ({ afterMs: 0, verb, args });

function run(mechanism: string, variant: Variant, events: (parts: LifeParts) => Iterable<LifeEvent>): Promise<Life> {
  const { seed, state, onTrace } = variant;
  const source = function* (parts: LifeParts): Iterable<LifeEvent> {
    yield now('await-ready', ...MEMBERS);
    yield now('write', 'a', '4');
    yield* events(parts);
  };
  return live({ seed, state, mechanism, size: MEMBERS.length, weight: 1, latencyMs: 0 }, source, onTrace);
}

/** Waits for the migration that ends an epoch. If that needs a member that is down, it is started, and asked again. */
function* complete(parts: LifeParts, epoch: number, to: string): Iterable<LifeEvent> {
  const { site, judge } = parts;
  for (let attempt = 1; ; attempt++) {
    yield now('await-commands');
    if (attempt > 1 || judge.membership.latest.number > epoch) yield now('start', ...MEMBERS);
    yield now('await-ready', ...MEMBERS);
    if (judge.membership.latest.number > epoch) return;
    if (attempt > ATTEMPTS) throw new Violation('recovery', `the migration to ${to} does not finish`);
    yield now('migrate', site.running[0]!, to);
  }
}

/** Migrates once, without faults. A migration that cannot keep the data must be refused. */
export async function migrateOnce(from: string, to: string, variant: Variant): Promise<Life> {
  const { host } = await install();
  const isPossible = assessMigration(host.plugin(from).descriptor, host.plugin(to).descriptor).kind !== 'refused';
  return run(from, variant, function* (parts) {
    yield { ...now('migrate', 'a', to), afterMs: 300 };
    yield now('await-commands');
    if (parts.site.tally.get('result of migrate', isPossible ? 'ok' : 'HS-2053') !== 1)
      throw new Violation('true-result', `the migration is not ${isPossible ? 'done' : 'refused'}`);
  });
}

/** Migrates in a circle. Half of the time a member crashes at a random step, and old messages are then replayed. */
export function migrateRepeatedly(mechanisms: readonly string[], times: number, variant: Variant): Promise<Life> {
  const random = new Prng(variant.seed, 2);
  return run(mechanisms[0]!, variant, function* (parts) {
    for (let done = 1; done <= times; done++) {
      const [to, { number }] = [mechanisms[done % mechanisms.length]!, parts.judge.membership.latest];
      const [via, victim] = random.sample(MEMBERS, 2) as [string, string];
      yield now('migrate', via, to);
      if (random.chance(1, 2))
        yield { ...now('crash', victim), afterMs: 500, step: `change #${random.between(1, 60)}` };
      yield* complete(parts, number, to);
      yield now('replay');
    }
  });
}

/**
 * Migrates once, and crashes a member at a step, or never if that is null. Lives with one seed are the same until then.
 * Also returns the member's steps until it has dropped the previous epoch.
 */
export async function crashAt(
  { from, to, victim }: CrashCase,
  step: string | null,
  variant: Variant,
): Promise<Life & { readonly steps: readonly string[] }> {
  const steps: string[] = [];
  const life = await run(from, variant, function* (parts) {
    const { site } = parts;
    const leader = site.nodeOf('a')!.leader ?? 'a';
    const [asked, , follower] = MEMBERS.filter((name) => name !== leader) as [string, string, string];
    const name = { leader, asked, follower }[victim];
    yield now('migrate', asked, to);
    if (step === null)
      watchSteps(site.world, name, (reached) => {
        if (!isStepOfAnyHost(reached)) steps.push(reached);
        return reached.startsWith('after it dropped');
      });
    else {
      yield { ...now('crash', name), afterMs: 10_000, step };
      if (site.tally.get('awaited step', 'reached') === 0) throw new Error(`${name} has no step "${step}"`);
    }
    yield* complete(parts, 1, to);
  });
  return { ...life, steps };
}
