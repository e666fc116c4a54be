/**
 * @file Runs a seeded random sequence of vendor commands. After each, it compares the plan with what clients observe,
 * installs every channel, and downloads versions with the licenses of several tiers.
 */
import { isDeepStrictEqual } from 'node:util';
import { seededRandom } from '@hypersync/base';
import { expect, test } from 'vitest';
import type { PublicationPlan, TierOutlook } from '../../../packages/delivery/publisher/src/index.ts';
import { readKeys } from '../../../packages/delivery/publisher/src/keyring.ts';
import { runSigning } from '../../../packages/delivery/publisher/test/run-cli.ts';
import { IS_LONG } from '../../strict.ts';
import { seedRange } from '../../seed.ts';
import { observe, OBSERVED_TIERS, type Observation } from './observe.ts';
import { LEDGER, World } from './world.ts';

const SEEDS = seedRange(IS_LONG ? 6 : 1);
const STEPS = IS_LONG ? 80 : 14;

/** Chooses commands. It knows what it has built, and what clients saw last. */
class Commands {
  /** Each `id@version` that has been built. */
  readonly built = ['gossip@1.0.0', 'raft@1.0.0'];
  readonly #world: World;
  readonly #random;
  readonly #usedKinds = new Set<number>();
  #count = 0;

  constructor(world: World, seed: number) {
    this.#world = world;
    this.#random = seededRandom(seed);
  }

  pick<T>(items: readonly T[]): T {
    return items[Buffer.from(this.#random.bytes(4)).readUInt32BE() % items.length]!;
  }

  async next(seen: Observation): Promise<string[]> {
    const count = ++this.#count;
    const channel = this.pick(['stable', 'stable', 'beta']);
    const rollout = seen.channels[channel]?.rollout;
    const anyRelease = String(this.pick([...seen.releases.keys()].slice(-5)));
    const release = rollout == null ? anyRelease : String(rollout.release);
    // Builds and edits that no command has published yet must not leak into any other command.
    if (this.pick([true, true, false])) await this.#prepare(count);
    const commands = [
      () => ['publish', ...this.pick([[], ['--name', `r${count}`]])],
      () => ['publish', '--channel', 'beta'],
      () => [
        'publish',
        this.pick(this.built),
        ...this.pick([
          ['--stage', 'candidate'],
          ['--channel', channel],
        ]),
      ],
      () => ['promote', ...this.pick([[], [this.pick(this.built)]])],
      () => [
        'yank',
        this.pick(this.built),
        '--reason',
        `step ${count}`,
        '--level',
        this.pick(['hidden', 'warn', 'block', 'quarantine', 'none']),
      ],
      () => ['channel', 'set', channel, release],
      () => [
        'channel',
        'set',
        channel,
        release,
        ...this.pick([
          ['--percent', this.pick(['10', '60'])],
          ['--customer', 'pro'],
        ]),
      ],
      () =>
        rollout == null ? ['channel', 'remove', 'beta'] : ['channel', this.pick(['pause', 'resume', 'abort']), channel],
      () => ['release', 'retire', ...this.pick([[anyRelease], [anyRelease, '--undo'], ['--before', anyRelease]])],
      () => this.#maintenance(count),
    ];
    return commands[this.#pickKind(commands.length)]!();
  }

  /** Picks every kind of command once before it repeats any, so that a short run has them all. */
  #pickKind(count: number): number {
    const all = Array.from({ length: count }, (_, kind) => kind);
    const unused = all.filter((kind) => !this.#usedKinds.has(kind));
    const kind = this.pick(unused.length > 0 ? unused : all);
    this.#usedKinds.add(kind);
    return kind;
  }

  async #prepare(count: number): Promise<void> {
    const what = this.pick(['gossip', 'raft', 'ledger', 'ledger', 'tiers']);
    const tier = this.pick(['core', 'pro', 'qm-imperium']);
    if (what === 'tiers') {
      return this.#world.editTiers((mapping) => {
        mapping.mechanisms.find(({ id }: { id: string }) => id === 'raft').firstTier = tier;
        mapping.tiers[0].maxNodes = 3 + (count % 3);
      });
    }
    const version = `1.${count}.0${this.pick(['', '', '-rc.1'])}`;
    if (what === 'ledger') await this.#world.buildLedger(version, tier, { [`setting${count}`]: count });
    else await this.#world.vendor.build(version, [what]);
    this.built.push(`${what}@${version}`);
  }

  async #maintenance(count: number): Promise<string[]> {
    const { vendor } = this.#world;
    const what = this.pick(['license', 'renew', 'revoke', 'rotate']);
    if (what === 'renew') return ['publish', '--renew'];
    if (what === 'rotate') return ['keys', 'rotate', '--role', this.pick(['tier-pro', 'targets', 'timestamp'])];
    const active = readKeys(vendor.workspace).find(({ role, state }) => role === 'plugins' && state === 'active')!;
    if (what === 'revoke') return ['keys', 'rotate', '--role', 'plugins', '--revoke', active.id];
    await this.#world.run('license', 'issue', '--customer', `Gone ${count}`, '--tier', 'pro', '--serial', `L-${count}`);
    return ['license', 'revoke', `L-${count}`];
  }
}

function changedKeys(before: Readonly<Record<string, unknown>>, after: Readonly<Record<string, unknown>>): string[] {
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...keys].filter((key) => !isDeepStrictEqual(before[key], after[key])).sort();
}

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

function checkPlan(before: Observation, after: Observation, plan: Required<PublicationPlan>): void {
  for (const [number, contents] of before.releases) expect(after.releases.get(number)).toEqual(contents);
  expect(Math.max(...after.releases.keys())).toBe(plan.release.to);
  expect(plan.channels.map(({ channel }) => channel)).toEqual(changedKeys(before.channels, after.channels));
  checkMove(after, before.channels['stable']!.release, after.channels['stable']!.release, plan.tiers);
  for (const { channel, to, moves } of plan.channels) {
    const [old, next] = [before.channels[channel] ?? before.channels['stable']!, after.channels[channel]];
    expect([to?.release, to?.rollout?.release, to?.rollout?.percent, to?.rollout?.paused]).toEqual([
      next?.release,
      next?.rollout?.release,
      next?.rollout?.percent,
      next?.rollout?.paused,
    ]);
    if (next !== undefined && next.release !== old.release)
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

/** Checks what a command may change at all, whatever its plan says. */
function checkScope(
  before: Observation,
  after: Observation,
  [command, subject = '', ...rest]: readonly string[],
): void {
  for (const [name, { release }] of Object.entries(before.channels)) {
    const next = after.channels[name]?.release ?? release;
    const [old, now] = [before.releases.get(release)!['qm-imperium']!, after.releases.get(next)!['qm-imperium']!];
    const changed = new Set([...changedKeys(old.versions, now.versions), ...changedKeys(old.facts, now.facts)]);
    const flags = [subject, ...rest];
    const isRelease =
      command === 'promote' || (command === 'publish' && !flags.includes('candidate') && subject !== '--renew');
    const target = command === 'channel' ? rest[0] : isRelease && (flags.includes('beta') ? 'beta' : 'stable');
    if (command === 'yank') changed.delete(`@hypersync/mechanism-${subject.split('@')[0]}`);
    if (target !== name) expect([...changed]).toEqual([]);
    const isNamed = command === 'channel' || flags.includes('--channel') || (command === 'promote' && subject !== '');
    const preReleases = changedKeys(old.versions, now.versions).filter((id) => now.versions[id]?.includes('-'));
    if (name === 'stable' && !isNamed && command !== 'yank') expect(preReleases).toEqual([]);
  }
}

/** A tier may download a version that one of its releases lists, or else only what stable offers to it. */
async function checkAccess(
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

test.for(SEEDS)(
  'seed %i: commands change only what their plans show, and all channels install',
  { timeout: 1_200_000 },
  async (seed) => {
    await using world = await World.create();
    const commands = new Commands(world, seed);
    const licenses = new Map<string, string | null>([['core', null]]);
    for (const tier of OBSERVED_TIERS.slice(1)) licenses.set(tier, await world.license(tier, tier));
    const follower = await world.installed(licenses.get('pro'));
    const pinned = await world.installed(licenses.get('pro'), '--release', '1');
    let before = await observe(world);
    let written = 0;
    for (let step = 0; step < STEPS; step++) {
      const args = await commands.next(before);
      const run = await runSigning(world.vendor, ...args, '--output', 'json');
      const after = await observe(world);
      try {
        if (run.code === 0) {
          const result = run.json() as unknown as Required<PublicationPlan> & { written: boolean };
          checkPlan(before, after, result);
          checkScope(before, after, args);
          written += Number(result.written);
        } else {
          expect(JSON.parse(run.stdout).error.code).toMatch(/^HS-(1711|1790|1791)$/);
          expect(after).toEqual(before);
        }
        for (const [channel, { release, rollout }] of Object.entries(after.channels)) {
          const tier = commands.pick(OBSERVED_TIERS);
          const host = world.host(licenses.get(tier));
          const installed = (await host.ok('--tier', tier, '--channel', channel)).release;
          expect([release, rollout?.release]).toContain(installed);
          if (rollout !== null)
            await host.upgrade('--release', String(installed === release ? rollout.release : release));
        }
        expect([after.channels['stable']!.release, after.channels['stable']!.rollout?.release]).toContain(
          await follower.upgrade(),
        );
        if (!after.retired.includes(1)) expect(await pinned.upgrade()).toBe(1);
        await checkAccess(world, after, licenses, commands.built);
      } catch (cause) {
        throw new Error(`step ${step}: hyper-publish ${args.join(' ')}\n${run.stderr}${(cause as Error).message}`, {
          cause,
        });
      }
      before = after;
    }
    expect(written).toBeGreaterThan(STEPS / 3);
  },
);
