/** @file Chooses seeded random commands for a vendor with three lines. */
import { seededRandom } from '@hypersync/base';
import { readKeys } from '../../../../packages/delivery/publisher/src/keyring.ts';
import type { World } from '../world.ts';
import type { Observation } from './observe.ts';

export const LINES = ['lts', 'stable', 'beta'];

/** Chooses commands. It knows what it has built, and what clients saw last. */
export class Commands {
  /** Each `id@version` that has been built. */
  readonly built = ['gossip@1.0.0', 'raft@1.0.0'];
  readonly #world: World;
  readonly #random;
  readonly #usedKinds = new Set<number>();
  #count = 1;

  constructor(world: World, seed: number) {
    this.#world = world;
    this.#random = seededRandom(seed);
  }

  pick<T>(items: readonly T[]): T {
    return items[Buffer.from(this.#random.bytes(4)).readUInt32BE() % items.length]!;
  }

  /** Opens three lines with versions and tiers of their own, recalls a hotfix, and then yields random commands. */
  async *sequence(steps: number, seen: () => Observation): AsyncGenerator<string[]> {
    yield ['channel', 'set', 'lts', '1'];
    for (const id of ['gossip', 'raft']) await this.#build(id, '2.0.0');
    yield ['publish'];
    await this.#build('gossip', '3.0.0');
    await this.#world.editTiers((mapping) => {
      for (const row of mapping.mechanisms) if (row.id === 'gossip' || row.id === 'raft') row.firstTier = 'pro';
    });
    yield ['publish', '--channel', 'beta'];
    const fix = await this.#build('gossip', '1.0.1');
    yield ['publish', fix, '--channel', 'lts'];
    yield ['recall', fix, '--reason', 'first recall', '--level', 'warn'];
    for (let step = 0; step < steps; step++) yield await this.#next(seen());
  }

  /** Checks whether a command publishes the fix that was just built for the channel's own version. */
  isHotfix([command, id, flag]: readonly string[]): boolean {
    return command === 'publish' && flag === '--channel' && id?.split('.')[2] === String(this.#count);
  }

  async #next(seen: Observation): Promise<string[]> {
    const count = ++this.#count;
    const channel = this.pick(['stable', ...LINES]);
    const rollout = seen.channels[channel]?.rollout;
    const anyRelease = String(this.pick([...seen.releases.keys()].slice(-5)));
    const release = rollout == null ? anyRelease : String(rollout.release);
    const releaseOf = (name: string) => (seen.channels[name] ?? seen.channels['stable']!).release;
    const id = this.pick(['gossip', 'raft']);
    const versionIn = (number: number) =>
      seen.releases.get(number)!['qm-imperium']!.versions[`@hypersync/mechanism-${id}`]!;
    const fixOf = (number: number) => this.#build(id, versionIn(number).replace(/^(\d+\.\d+)\..*/, `$1.${count}`));
    const yank = (version: string, levels: string[]) => [
      'recall',
      version,
      '--reason',
      `step ${count}`,
      '--level',
      this.pick(levels),
    ];
    // Builds and edits that no command has published yet must not leak into any other command.
    if (this.pick([true, true, false])) await this.#prepare(count);
    const commands = [
      () => ['publish', ...this.pick([[], ['--name', `r${count}`], ['--channel', 'beta']])],
      ...LINES.map((line) => async () => ['publish', await fixOf(releaseOf(line)), '--channel', line]),
      async () => ['publish', await fixOf(Number(release)), '--from', release, '--channel', channel],
      () => [
        'publish',
        this.pick(this.built),
        ...this.pick([
          ['--stage', 'candidate'],
          ['--channel', channel],
        ]),
      ],
      () => ['promote', ...this.pick([[], [this.pick(this.built)]])],
      () => yank(this.pick(this.built), ['hidden', 'warn', 'block', 'quarantine', 'none']),
      () => yank(`${id}@${versionIn(releaseOf('lts'))}`, ['hidden', 'warn']),
      () => ['channel', 'set', 'stable', String(seen.channels['stable']!.rollout?.release ?? releaseOf('beta'))],
      () => ['channel', 'set', channel, release, ...this.pick([[], ['--keep-fixes'], ['--drop-fixes']])],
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

  async #build(id: string, version: string): Promise<string> {
    await this.#world.vendor.build(version, [id]);
    this.built.push(`${id}@${version}`);
    return `${id}@${version}`;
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
    const version = `3.${count}.0${this.pick(['', '', '-rc.1'])}`;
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
