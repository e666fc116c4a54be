/** @file Checks that a command did what the vendor asked for. It reads no plan and none of the publisher's state. */
import { newestVersion, type Channel } from '@hypersync/manifest';
import { expect } from 'vitest';
import { changedKeys, OBSERVED_TIERS, type Observation } from './observe.ts';

export interface Step {
  readonly args: readonly string[];
  readonly before: Observation;
  readonly after: Observation;
  readonly stderr: string;
}

const packageOf = (id: string) => `@hypersync/mechanism-${id.split('@')[0]}`;
const flag = ({ args }: Step, name: string) => (args.includes(name) ? args[args.indexOf(name) + 1] : undefined);
const sidesOf = ({ release, rollout }: Channel) => (rollout === null ? [release] : [release, rollout.release]);
const versionsIn = (seen: Observation, release: number) => seen.releases.get(release)!['qm-imperium']!.versions;
const isLower = (a: string, b: string) =>
  a !== b && newestVersion([a, b].map((one) => one.split('-')[0]!)) === b.split('-')[0];

/** Lists the packages whose version or facts differ in any tier, and `limits`. */
function differences(seen: Observation, from: number, to: number, part: 'versions' | 'facts'): string[] {
  const keys = OBSERVED_TIERS.flatMap((tier) =>
    changedKeys(seen.releases.get(from)![tier]![part], seen.releases.get(to)![tier]![part]),
  );
  return [...new Set(keys)];
}

export class Intent {
  /** Each `name@version` that a release or its bases have had, according to the commands. */
  readonly #lines = new Map<number, Set<string>>();
  /** The latest releases of each channel, also of one that was removed. */
  readonly #sides = new Map<string, number[]>();

  check(step: Step): void {
    const [command, subject = ''] = step.args;
    checkScope(step);
    if (command === 'recall') this.#checkRecall(step);
    else if (command === 'channel' && subject === 'set') checkPromotion(step);
    else if (command === 'publish' && subject.includes('@') && flag(step, '--channel')) checkHotfix(step);
    this.#recordLines(step);
  }

  #lineOf(seen: Observation, release: number): string[] {
    const own = Object.entries(versionsIn(seen, release)).map((entry) => entry.join('@'));
    return [...own, ...(this.#lines.get(release) ?? [])];
  }

  #recordLines(step: Step): void {
    const { args, before, after } = step;
    const stable = before.channels['stable']!;
    for (const [name, channel] of Object.entries(after.channels)) {
      const old = sidesOf(before.channels[name] ?? stable);
      const from = flag(step, '--from');
      let bases = from === undefined ? old : [Number(from)];
      const fixed = this.#sides.get(name) ?? old;
      this.#sides.set(name, sidesOf(channel));
      if (args[1] === 'set') bases = [Number(args[3]), ...(args.includes('--keep-fixes') ? fixed : old.slice(1))];
      else if (args[0] === 'publish' && !args[1]?.includes('@')) bases = [...old, stable.release];
      for (const release of sidesOf(channel).filter((number) => !before.releases.has(number)))
        this.#lines.set(release, new Set(bases.flatMap((base) => this.#lineOf(before, base))));
    }
  }

  /** Outside `stable`, a replacement is in the channel's line, is a later patch of such a version, or is unreleased. */
  #checkRecall({ args, before, after }: Step): void {
    const name = packageOf(args[1]!);
    const released = [...before.releases.keys()].map((release) => versionsIn(before, release)[name]);
    for (const [channel, old] of Object.entries(before.channels)) {
      const line = sidesOf(old).flatMap((release) => this.#lineOf(before, release));
      for (const version of sidesOf(after.channels[channel]!).flatMap((one) => versionsIn(after, one)[name] ?? [])) {
        const minor = `${name}@${version.split('.', 2).join('.')}.`;
        const isPatch = line.some((id) => id.startsWith(minor) && isLower(id.slice(name.length + 1), version));
        if (channel !== 'stable' && released.includes(version) && !isPatch)
          expect(line, `a recall stays within the line of ${channel}`).toContain(`${name}@${version}`);
      }
      expect(after.channels[channel]!.rollout?.paused).toBe(old.rollout?.paused);
    }
  }
}

/** Checks what a command may change at all. */
function checkScope(step: Step): void {
  const { args, before, after } = step;
  const [command, subject = ''] = args;
  const isRelease =
    command === 'promote' || (command === 'publish' && !args.includes('candidate') && subject !== '--renew');
  const target = command === 'channel' ? args[2] : isRelease && (flag(step, '--channel') ?? 'stable');
  for (const [name, old] of Object.entries(before.channels)) {
    if (name === target) continue;
    const next = sidesOf(after.channels[name]!);
    const changed = sidesOf(old).flatMap((from, side) => [
      ...differences(after, from, next[side]!, 'versions'),
      ...differences(after, from, next[side]!, 'facts'),
    ]);
    expect(
      changed.filter((key) => command !== 'recall' || key !== packageOf(subject)),
      `${name} does not change`,
    ).toEqual([]);
  }
  if (!isRelease || args.includes('--channel') || subject.includes('@')) return;
  const [old, now] = [before, after].map((seen) => versionsIn(seen, seen.channels['stable']!.release));
  expect(
    changedKeys(old!, now!).filter((id) => now![id]?.includes('-')),
    'no pre-release enters stable',
  ).toEqual([]);
}

/** The named version arrives on every side that it succeeds, and nothing else does. */
function checkHotfix(step: Step): void {
  const { args, before, after, stderr } = step;
  const [name, version] = [packageOf(args[1]!), args[1]!.split('@')[1]];
  const [channel, from] = [flag(step, '--channel')!, flag(step, '--from')];
  const old = before.channels[channel] ?? { release: before.channels['stable']!.release, rollout: null };
  const next = after.channels[channel]!;
  const bases = from !== undefined && old.rollout === null ? [Number(from)] : sidesOf(old);
  expect([next.rollout?.percent, next.rollout?.paused]).toEqual([old.rollout?.percent, old.rollout?.paused]);
  for (const [side, release] of sidesOf(next).entries()) {
    const others = (part: 'versions' | 'facts') => differences(after, bases[side]!, release, part);
    expect(
      others('versions').filter((key) => key !== name),
      'a hotfix brings no other version',
    ).toEqual([]);
    // The vendor's own mechanism brings its own catalog entry.
    expect(
      others('facts').filter((key) => key !== name || !name.endsWith('ledger')),
      'a hotfix brings no edit of the tiers',
    ).toEqual([]);
  }
  const arrived = sidesOf(next).flatMap((release) => versionsIn(after, release)[name] ?? []);
  expect(arrived, 'the named version arrives').toContain(version);
  if (from !== undefined || arrived.every((one) => one === version)) return;
  expect(new Set(bases.map((base) => versionsIn(before, base)[name])).size, 'both sides get the hotfix').toBe(2);
  expect(stderr).toMatch(/^warning: The hosts (in|outside) the rollout/m);
}

/** The channel gets the release, and loses no version in silence. */
function checkPromotion(step: Step): void {
  const { args, before, after, stderr } = step;
  const [, , channel = '', named] = args;
  const old = before.channels[channel];
  const promoted = sidesOf(after.channels[channel]!).at(-1)!;
  const keepsFixes = args.includes('--keep-fixes');
  for (const part of ['versions', 'facts'] as const)
    if (!keepsFixes) expect(differences(after, Number(named), promoted, part), 'the named release arrives').toEqual([]);
  if (old === undefined) return;
  const warnings = stderr.slice(stderr.search(/^warning:|$(?![^])/m));
  for (const [name, version] of Object.entries(versionsIn(before, old.release))) {
    const next = versionsIn(after, promoted)[name] ?? '0.0.0';
    if (!isLower(next, version) || `${name}@${version}` in before.yanked) continue;
    expect(keepsFixes, `--keep-fixes keeps ${name}@${version}`).toBe(false);
    expect(warnings, 'a promotion warns of the fix that it drops').toContain(`${name.split('-').at(-1)}@${version}`);
    if (old.rollout === null) expect(args).toContain('--drop-fixes');
  }
}
