/**
 * @file Runs a seeded random sequence of vendor commands on three lines. After each, it compares what clients observe
 * with the plan and with what the vendor asked for. Hosts then install, upgrade, roll back and download.
 */
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import type { PublicationPlan } from '../../../../packages/delivery/publisher/src/index.ts';
import { runSigning } from '../../../../packages/delivery/publisher/test/run-cli.ts';
import { Commands, LINES } from './commands.ts';
import { Intent } from './intent.ts';
import { observe, OBSERVED_TIERS } from './observe.ts';
import { Operator } from './operator.ts';
import { checkAccess, checkPlan } from './plan-checks.ts';
import { World } from '../world.ts';

export async function checkSeed(seed: number, steps: number): Promise<void> {
  await using world = await World.create();
  const [commands, intent] = [new Commands(world, seed), new Intent()];
  const licenses = new Map<string, string | null>([['core', null]]);
  for (const tier of OBSERVED_TIERS.slice(1)) licenses.set(tier, await world.license(tier, tier));
  const operators: Operator[] = [];
  for (const line of LINES) operators.push(new Operator(await world.installed(licenses.get('pro')), line));
  const pinned = await world.installed(licenses.get('pro'), '--release', '1');
  let before = await observe(world);
  const history: string[] = [];
  let written = 0;
  for await (const args of commands.sequence(steps, () => before)) {
    const run = await runSigning(world.vendor, ...args, '--output', 'json');
    const after = await observe(world);
    history.push(`hyper-publish ${args.join(' ')}  # exit ${run.code}, ${after.releases.size} releases`);
    try {
      if (run.code === 0) {
        const result = run.json() as unknown as Required<PublicationPlan> & { written: boolean };
        checkPlan(before, after, result);
        intent.check({ args, before, after, stderr: run.stderr });
        written += Number(result.written);
      } else {
        expect(JSON.parse(run.stdout).error.code).toMatch(/^HS-(1711|1790|1791|1793)$/);
        const isHotfix = commands.isHotfix(args) && Object.hasOwn(before.channels, args[3]!);
        expect(isHotfix, 'a hotfix of a line is never refused').toBe(false);
        expect(after).toEqual(before);
      }
      for (const [name, channel] of Object.entries(after.channels)) {
        if (isDeepStrictEqual(channel, before.channels[name]) && !/^(recall|keys|release)$/.test(args[0]!)) continue;
        const { release, rollout } = channel;
        const tier = commands.pick(OBSERVED_TIERS);
        const host = world.host(licenses.get(tier));
        const installed = (await host.ok('--tier', tier, '--channel', name)).release;
        expect([release, rollout?.release]).toContain(installed);
        if (rollout !== null)
          await host.upgrade('--release', String(installed === release ? rollout.release : release));
      }
      for (const operator of operators) {
        await operator.upgrade(after);
        // After a recall, the newest generation of most hosts differs only in its metadata.
        if (args[0] === 'recall' || commands.pick([1, 2, 3, 4, 5, 6]) === 1) await operator.rollBack(after);
      }
      if (!after.retired.includes(1)) expect(await pinned.upgrade()).toBe(1);
      await checkAccess(world, after, licenses, commands.built);
    } catch (cause) {
      throw new Error(`${(cause as Error).message}\n${history.join('\n')}\n${run.stderr}`, { cause });
    }
    before = after;
  }
  expect(written).toBeGreaterThan(steps / 3);
  expect(operators.some(({ rollbacks }) => rollbacks > 0)).toBe(true);
}
