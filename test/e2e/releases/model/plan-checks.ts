/** @file Checks a command's plan, and the registry's access rules, against what clients observe. */
import { expect } from 'vitest';
import type { PublicationPlan, TierOutlook } from '../../../../packages/delivery/publisher/src/index.ts';
import { LEDGER, type World } from '../world.ts';
import { changedKeys, OBSERVED_TIERS, type Observation } from './observe.ts';

/** Checks that the plan shows each difference between two releases. */
function checkMove(after: Observation, from: number, to: number, shown: readonly TierOutlook[]): void {
  for (const tier of OBSERVED_TIERS) {
    const [old, next] = [after.releases.get(from)![tier]!, after.releases.get(to)![tier]!];
    const { packages = [], details = [] } = shown.find((outlook) => outlook.tier === tier) ?? {};
    const moved = packages.filter((change) => change.from !== change.to).map((change) => [change.package, change.to]);
    const left = details
      .flatMap((line) => /^(\S+) \S+ leaves the tier$/.exec(line)?.[1] ?? [])
      .map((name) => [name, undefined]);
    expect({ ...old.versions, ...Object.fromEntries([...moved, ...left]) }).toEqual(next.versions);
    for (const key of changedKeys(old.facts, next.facts).filter((name) => name in old.facts && name in next.facts)) {
      const start = key === 'limits' ? 'maxNodes' : `${key.replace('@hypersync/mechanism-', '')} `;
      expect(details.filter((line) => line.startsWith(start))).not.toEqual([]);
    }
  }
}

export function checkPlan(before: Observation, after: Observation, plan: Required<PublicationPlan>): void {
  for (const [number, contents] of before.releases) expect(after.releases.get(number)).toEqual(contents);
  expect(Math.max(...after.releases.keys())).toBe(plan.release.to);
  expect(plan.channels.map(({ channel }) => channel)).toEqual(changedKeys(before.channels, after.channels));
  checkMove(after, before.channels['stable']!.release, after.channels['stable']!.release, plan.tiers);
  for (const { channel, to, moves } of plan.channels) {
    const [old, next] = [before.channels[channel], after.channels[channel]];
    expect([to?.release, to?.rollout?.release, to?.rollout?.percent, to?.rollout?.paused]).toEqual([
      next?.release,
      next?.rollout?.release,
      next?.rollout?.percent,
      next?.rollout?.paused,
    ]);
    if (old !== undefined && next !== undefined && next.release !== old.release)
      expect(moves).toContainEqual(expect.objectContaining({ from: old.release, to: next.release }));
    for (const move of moves) checkMove(after, move.from, move.to, move.tiers);
  }
  const text = plan.details.join('\n');
  const retired = [...after.releases.keys()].filter(
    (one) => before.retired.includes(one) !== after.retired.includes(one),
  );
  for (const number of retired)
    expect(text).toMatch(new RegExp(`Release ${number}\\b.* is (retired|installable again)`));
  for (const id of changedKeys(before.yanked, after.yanked)) expect(text).toContain(`${id} is`);
  for (const serial of after.revokedSerials.filter((one) => !before.revokedSerials.includes(one)))
    expect(text).toContain(serial);
}

/** A tier may download a version that one of its releases lists, or else only what stable offers to it. */
export async function checkAccess(
  world: World,
  seen: Observation,
  licenses: ReadonlyMap<string, string | null>,
  built: readonly string[],
): Promise<void> {
  const installable = [...seen.releases]
    .filter(([number]) => !seen.retired.includes(number))
    .map(([, contents]) => contents);
  const stable = seen.releases.get(seen.channels['stable']!.release)!;
  for (const [id, version = ''] of built.map((one) => one.split('@'))) {
    const name = `@hypersync/mechanism-${id}`;
    const isReleased = installable.some((release) => release['qm-imperium']!.versions[name] === version);
    // The catalog entry alone decides for a new mechanism that stable does not have.
    if (!isReleased && name === LEDGER && stable['qm-imperium']!.versions[name] === undefined) continue;
    for (const [tier, license] of licenses) {
      const isListed = installable.some((release) => release[tier]!.versions[name] === version);
      const isServed = (await world.download(name, version, license)) === 200;
      if (isReleased)
        expect([name, version, tier, isServed]).toEqual([
          name,
          version,
          tier,
          isListed && seen.yanked[`${name}@${version}`] !== 'quarantine',
        ]);
      else if (isServed) expect(stable[tier]!.versions).toHaveProperty([name]);
    }
  }
}
