/** @file Draws a life from a seed. Each life has only some kinds of episode, so that those occur often and combine. */
import { Prng } from '@hypersync/consensus-kit';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';
import { namesApplication } from '../../packages/runtime/host/src/epoch/features.ts';
import { ORDERED } from '../world/mechanisms.ts';
import { DIFFERENCES } from './application/machine.ts';
import { ATTACKS, LIES } from './byzantine/traitor.ts';
import type { LifeParts } from './judge/verdict.ts';
import { install, live, type Life } from './life.ts';
import { HOST_NAMES, type LifeEvent, type Setup, type Verb } from './script.ts';

/**
 * The node treats the mechanisms of a family alike, so a life first draws a family. A list that repeats a value draws
 * it more often.
 */
const FAMILIES = [
  ['raft', 'paxos'],
  ['raft', 'paxos', 'quorum'],
  ['quorum'],
  ['simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake', 'proof-of-stake'],
  ['simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake', 'geometric-consensus', 'riemannian-barycenter'],
  ['crdt', 'merkle-tree', 'vector-clock', 'gossip'],
  ['crdt', 'merkle-tree', 'vector-clock', 'gossip'],
];

const BYZANTINE = ['simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake', 'proof-of-stake'];

const STATES = ['store', 'store', 'store', 'store', 'inline', 'streamed'] as const;

/** No episode begins after this time. Many short lives find more than a few long ones. */
const LIFE_MS = 20_000;

/** Restricts what a seed can draw. */
export interface Restrictions extends Partial<Pick<Setup, 'size' | 'state'>> {
  readonly mechanisms?: readonly string[];
  readonly episodes?: readonly Episode[];
  /** Draws only an application's state machine, and mostly clusters in which it can differ. */
  readonly isAboutApplication?: true;
  /** Draws a Byzantine mechanism with receipts, governance and, in most lives, a traitor. */
  readonly isByzantine?: true;
}

export async function liveAtRandom(
  seed: number,
  only: Restrictions = {},
  onTrace?: (line: string) => void,
): Promise<Life> {
  if (only.isByzantine) return liveWithTraitor(seed, only, onTrace);
  const random = new Prng(seed, 2);
  const { host } = await install();
  const {
    episodes = [...random.sample(OUTAGES, random.between(1, 2)), ...random.sample(CHANGES, random.between(1, 3))],
  } = only;
  const { isAboutApplication = false } = only;
  const drawMechanism = (): string => random.pick(only.mechanisms ?? random.pick(FAMILIES));
  const prefersLog = isAboutApplication && only.mechanisms === undefined && random.chance(7, 8);
  const mechanism = prefersLog ? random.pick(['raft', 'raft', 'raft', 'paxos', ...ORDERED]) : drawMechanism();
  const { entry, descriptor } = host.plugin(mechanism);
  const setup: Setup = {
    seed,
    mechanism,
    size:
      only.size ??
      Math.max(
        entry.profile.minNodes,
        random.pick(isAboutApplication ? [1, 2, 3, 3, 3, 3, 3, 3, 4, 5] : [1, 1, 2, 3, 3, 3, 4, 5]),
      ),
    state: only.state ?? random.pick(STATES.slice(isAboutApplication ? -2 : 0)),
    weight: descriptor.capabilities.weights ? random.pick([1, 2, 100, 100]) : 1,
    // Only over slow links is an old copy still waiting for its readmission when the next event may happen.
    latencyMs: random.pick([0, 0, episodes.includes('oldCopy') ? 300 : 80]),
  };
  const targets = only.mechanisms ?? [drawMechanism(), drawMechanism(), mechanism];
  if (setup.state === 'store')
    return live(setup, (parts) => new Author(parts, random, targets).write(episodes), onTrace);

  const isOld = random.chance(1, 5);
  const own = only.episodes === undefined ? random.sample(OF_APPLICATION, random.between(1, 3)) : [];
  const all = [...episodes, ...own, ...own, ...(isOld ? (['raise'] as const) : [])];
  return live(
    { ...setup, ...(isOld && { featureVersion: OLDEST_SERVED_VERSION }) },
    (parts) => new Author(parts, random, targets).write(all),
    onTrace,
  );
}

function liveWithTraitor(seed: number, only: Restrictions, onTrace?: (line: string) => void): Promise<Life> {
  const random = new Prng(seed, 6);
  const mechanism = random.pick(only.mechanisms ?? BYZANTINE);
  const size = only.size ?? random.pick([4, 4, 4, 5, 5, 7]);
  const traitor = random.chance(5, 6) ? random.pick(HOST_NAMES.slice(0, size)) : 'none';
  const setup: Setup = {
    seed,
    mechanism,
    size,
    state: only.state ?? 'store',
    weight: 1,
    latencyMs: random.pick([0, 0, 80]),
    traitor,
  };
  // A crash-tolerant mechanism would trust the traitor.
  const targets = only.mechanisms ?? [mechanism, random.pick(BYZANTINE), traitor === 'none' ? 'raft' : mechanism];
  const episodes = only.episodes ?? [
    ...random.sample(OUTAGES, random.between(1, 2)),
    ...random.sample(
      CHANGES.filter((one) => one !== 'disaster'),
      random.between(1, 2),
    ),
    ...random.sample(OF_GOVERNANCE, random.between(1, 2)),
    ...(mechanism === 'proof-of-stake' ? (['exit'] as const) : []),
    ...(traitor === 'none' ? [] : (['betray'] as const)),
  ];
  return live(setup, (parts) => new Author(parts, random, targets).write(episodes), onTrace);
}

type Events = Generator<LifeEvent, void>;

/** The episodes that last for a while, and during which others happen. */
const OUTAGES = ['crash', 'powerCut', 'network', 'badDisk'] as const;
const CHANGES = [
  'damage',
  'lostData',
  'replaceDisks',
  'oldCopy',
  'clone',
  'absence',
  'grow',
  'shrink',
  'replace',
  'migrate',
  'configure',
  'rivals',
  'restore',
  'disaster',
] as const;

const OF_APPLICATION = ['exception', 'divergence', 'divergence', 'deploy', 'reuse'] as const;

const OF_GOVERNANCE = ['govern', 'stake'] as const;

export const EPISODES = [
  ...OUTAGES,
  ...CHANGES,
  ...new Set(OF_APPLICATION),
  'raise',
  ...OF_GOVERNANCE,
  'exit',
  'betray',
] as const;

export type Episode = (typeof EPISODES)[number];

/** Invents the events of a life as it goes, so that most of them fit the cluster's state. */
class Author implements Record<Episode, () => Events> {
  readonly #parts: LifeParts;
  readonly #random: Prng;
  readonly #mechanisms: readonly string[];
  #episodes: readonly Episode[] = [];
  /** The member that most faults hit, because faults that meet on one host are the hardest. */
  #unlucky = '';
  #depth = 0;
  #copies = 0;

  constructor(parts: LifeParts, random: Prng, mechanisms: readonly string[]) {
    this.#parts = parts;
    this.#random = random;
    this.#mechanisms = mechanisms;
  }

  *write(episodes: readonly Episode[]): Events {
    this.#episodes = episodes;
    // The first founder's configuration becomes the most outdated, and the last founder may be the heaviest.
    this.#unlucky = this.#random.pick([this.#members[0]!, this.#members.at(-1)!]);
    if (this.#random.chance(7, 8)) yield this.#now('await-ready', ...this.#members);
    if (episodes.includes('betray')) yield* this.betray();
    for (let left = this.#random.between(2, 5); left > 0 && !this.#isOld; left--) {
      const needsCopies = episodes.includes('oldCopy') || episodes.includes('clone');
      if (needsCopies && (this.#copies === 0 || this.#random.chance(1, 2)))
        yield this.#soon('copy', String(++this.#copies));
      // Most faults need peers.
      if (this.#random.chance(2, 3)) for (let size = this.#members.length; size < 3; size++) yield* this.#add();
      yield* this[this.#random.pick(episodes)]();
      if (this.#random.chance(1, 5)) yield this.#burst();
    }
  }

  *crash(): Events {
    const victims = this.#some();
    yield this.#random.chance(1, 5) ? this.#soon('stop', victims[0]!) : this.#atStep('crash', ...victims);
    yield* this.#meanwhile();
    yield this.#soon('start', ...victims);
  }

  *powerCut(): Events {
    const victims = this.#random.chance(1, 2) ? this.#members : this.#some();
    yield this.#atStep('power-cut', ...victims);
    const [last, ...first] = this.#random.shuffle(victims);
    if (first.length > 0) yield this.#soon('start', ...first);
    yield* this.#meanwhile();
    yield this.#soon('start', last!);
  }

  *network(): Events {
    const random = this.#random;
    const { names } = this.#parts.site;
    for (let left = names.length > 1 ? random.between(1, 3) : 0; left > 0; left--) {
      const [from, to] = random.sample(names, 2) as [string, string];
      const verb = random.pick(['partition', 'drop', 'reset', 'slow', 'throttle'] as const);
      if (verb === 'partition') yield this.#atStep(verb, ...this.#some());
      else if (verb === 'throttle') yield this.#now(verb, this.#member(), String(random.pick([100, 400])));
      else yield this.#atStep(verb, from, to, ...(verb === 'slow' ? [String(random.pick([20, 200, 900]))] : []));
    }
    yield* this.#meanwhile();
    yield this.#soon('heal');
  }

  *badDisk(): Events {
    const victim = this.#member();
    yield this.#atStep(this.#random.pick(['hang-disk', 'fill-disk'] as const), victim);
    yield* this.#meanwhile();
    yield this.#soon('mend-disk', victim);
  }

  *damage(): Events {
    const victim = this.#member();
    yield this.#soon(this.#random.pick(['damage-log', 'damage-log', 'damage-state'] as const), victim);
    yield this.#soon('start', victim);
  }

  /**
   * Other members may be off when the data is lost. They return with the victim, or after its provisioning script has
   * applied the settings.
   */
  *lostData(): Events {
    const random = this.#random;
    const victim = this.#member();
    const others = this.#members.filter((name) => name !== victim);
    const off = random.sample(others, random.pick([0, Math.min(1, others.length), others.length]));
    if (off.length > 0) yield this.#soon('crash', ...off);
    if (random.chance(1, 2)) yield this.#now('write', victim, '48');
    yield this.#atStep(random.pick(['lose-disk', 'rebuild-host', 'rebuild-host'] as const), victim);
    if (random.chance(1, 2)) {
      yield this.#soon('start', victim, ...off);
      return;
    }
    yield this.#soon('start', victim);
    for (let left = random.pick([0, 1, 4, 4]); left > 0; left--)
      yield { ...this.#now('configure', victim), afterMs: 900 };
    yield* this.#meanwhile();
    if (off.length > 0) yield this.#soon('start', ...off);
  }

  /** Replaces each disk as soon as the previous member is ready, as the manual allows. */
  *replaceDisks(): Events {
    for (const name of this.#random.sample(this.#members, Math.min(3, this.#members.length))) {
      if (!this.#parts.judge.membership.mayLose(name)) return;
      yield this.#now('lose-disk', name);
      yield this.#soon('start', ...this.#random.pick([[name], this.#members]));
      yield this.#now('await-ready', name);
    }
  }

  *oldCopy(): Events {
    yield* this.#fromCopy(this.#random.pick(['old-disk', 'old-host'] as const));
  }

  *clone(): Events {
    yield* this.#fromCopy('clone');
  }

  /** One member is away while some or all of the others are replaced. */
  *absence(): Events {
    const absent = this.#member();
    const others = this.#members.filter((name) => name !== absent).slice(0, this.#random.pick([1, 1, 2, 4]));
    yield this.#soon(this.#random.pick(['crash', 'power-cut'] as const), absent);
    for (const _ of others) yield* this.#add();
    for (const name of others) yield* this.#remove(name);
    yield this.#soon('start', absent);
  }

  *grow(): Events {
    for (let left = this.#random.between(1, 2); left > 0; left--) yield* this.#add();
  }

  *shrink(): Events {
    yield* this.#remove(this.#member());
  }

  /** A member, which may still be running, gives way to a new one. Or its host is rebuilt under the same name. */
  *replace(): Events {
    const random = this.#random;
    const old = this.#member();
    const keepsName = random.chance(1, 2);
    if (random.chance(3, 4)) yield this.#soon(keepsName ? 'rebuild-host' : 'power-cut', old);
    if (keepsName) yield this.#soon('start', old);
    yield* this.#command(this.#soon('replace', this.#via(), old, keepsName ? old : this.#newName()));
    if (!keepsName) yield this.#soon(this.#members.includes(old) || random.chance(1, 2) ? 'start' : 'retire', old);
  }

  *migrate(): Events {
    yield* this.#command(this.#soon('migrate', this.#via(), this.#random.pick(this.#mechanisms)));
    if (this.#random.chance(1, 4)) yield this.#now('replay');
  }

  *configure(): Events {
    yield* this.#command(this.#soon('configure', this.#via()));
  }

  /** Two operators ask different members for different changes. */
  *rivals(): Events {
    const random = this.#random;
    for (const afterMs of [random.nextInt(500), random.nextInt(random.pick([5, 100, 1500]))]) {
      const via = this.#via();
      const changes = [
        this.#now('configure', via),
        this.#now('configure', via),
        this.#now('migrate', via, random.pick(this.#mechanisms)),
        this.#now('remove', via, this.#member()),
        this.#now('add', via, this.#newName()),
        ...(this.#parts.recovery.hasBackup ? [this.#now('restore', via)] : []),
      ];
      yield { ...random.pick(changes), afterMs };
    }
    if (random.chance(1, 2)) yield this.#now('await-commands');
  }

  *restore(): Events {
    if (!this.#parts.recovery.hasBackup || this.#random.chance(1, 3))
      yield* this.#command(this.#soon('backup', this.#via()));
    yield* this.#meanwhile();
    yield* this.#command(this.#soon('restore', this.#via()));
  }

  *disaster(): Events {
    const random = this.#random;
    if (random.chance(1, 2)) yield* this.#command(this.#soon('backup', this.#via()));
    const kind = random.pick(['lose-all-but', 'recover', 'rebuild-cluster'] as const);
    if (kind === 'recover') {
      yield this.#soon(kind, ...random.sample(this.#members, Math.min(this.#members.length, random.between(1, 2))));
      return;
    }
    if (kind === 'rebuild-cluster' && random.chance(1, 2)) yield this.#now('crash', this.#member());
    yield kind === 'lose-all-but' ? this.#soon(kind, this.#member()) : this.#soon(kind);
    yield this.#soon('follow-steps');
    if (this.#parts.recovery.hasBackup) yield* this.#command(this.#now('restore', this.#via()));
  }

  *exception(): Events {
    const [victim, often] = [this.#leaderOrMember(), this.#random.pick(['once', 'always'])];
    yield this.#soon('throw', victim, often);
    yield this.#now('write', this.#via(), '1');
    if (this.#random.chance(1, 4)) yield this.#soon('reuse', victim);
    yield* this.#meanwhile();
    if (often === 'always' && this.#random.chance(3, 4)) yield this.#soon('fix', victim);
  }

  /** A member differs, perhaps while another is down, and perhaps just before the epoch ends. */
  *divergence(): Events {
    const random = this.#random;
    const victim = this.#leaderOrMember();
    if (!this.#parts.judge.reference.mayDiffer(victim)) yield this.#now('await-ready', ...this.#members);
    const others = this.#members.filter((name) => name !== victim);
    const down = random.sample(others, Math.min(others.length, random.pick([0, 0, 1])));
    if (down.length > 0) yield this.#soon('crash', ...down);
    yield this.#soon('differ', victim, random.pick(DIFFERENCES), random.pick(['once', 'always']));
    if (random.chance(3, 4)) yield this.#now('write', this.#via(), random.pick(['1', '1', '48']));
    const next = random.pick(['change', 'change', 'quiet', 'restart', 'other'] as const);
    if (next === 'change') yield* this.#command(random.pick(this.#changesAt(this.#via())));
    if (next === 'quiet') yield { ...this.#now('write', victim, '1'), afterMs: 10_500 };
    if (next === 'restart') yield* [this.#soon('crash', victim), this.#soon('start', victim)];
    if (next === 'other') yield* this.#meanwhile();
    if (down.length > 0) yield this.#soon('start', ...down);
  }

  /** Rolls out new rules, and may take them back. After the switch, old code may return, or the old rules may go. */
  *deploy(): Events {
    const random = this.#random;
    const { judge, site } = this.#parts;
    if (!judge.membership.isFounded) yield this.#now('await-ready', ...this.#members);
    const old = judge.reference.version;
    const [before, both, after] = [`${old}`, `${old},${old + 1}`, `${old + 1}`];
    const order = random.shuffle(this.#members);
    const isRolledBack = random.chance(1, 4);
    const hosts = isRolledBack ? order.slice(0, random.between(1, order.length)) : order;
    yield* this.#rollOut(hosts, both);
    if (isRolledBack) return yield* this.#rollOut(hosts, before);
    if (!namesApplication(judge.membership.latest)) yield* this.raise();
    if (random.chance(1, 3)) {
      const victim = this.#member();
      yield { afterMs: 2000, verb: 'crash', args: [victim], step: `change #${random.between(1, 60)}` };
      yield this.#soon('start', victim);
    }
    for (let left = 4; left > 0 && judge.reference.version === old; left--)
      yield { ...this.#now('wait'), afterMs: 900 };
    if (judge.reference.version === old) return;
    if (random.chance(1, 2)) {
      const victim = this.#member();
      yield this.#soon('deploy', victim, before);
      yield this.#soon('write', victim, '1');
      if (random.chance(3, 4)) yield this.#soon('deploy', victim, both);
    }
    const present = order.filter((name) => site.names.includes(name));
    if (random.chance(1, 2)) yield* this.#rollOut(present, after);
  }

  *reuse(): Events {
    for (const name of this.#some()) yield this.#soon('reuse', name);
  }

  *raise(): Events {
    yield* this.#command(this.#soon('raise', this.#via()));
  }

  /** The traitor changes its ways. Many attacks keep its own node from serving, and most lies need one that does. */
  *betray(): Events {
    const random = this.#random;
    yield this.#soon('attack', random.chance(1, 3) ? 'none' : random.pick(ATTACKS));
    for (let left = random.between(1, 3); left > 0; left--) yield this.#soon('lie', random.pick(LIES));
  }

  *govern(): Events {
    yield* this.#command(this.#soon('govern', this.#via(), this.#random.pick(['5', '5', '12'])));
  }

  *stake(): Events {
    const stake = this.#random.pick(['1000', '1200', '2000', '100000']);
    yield* this.#command(this.#soon('stake', this.#via(), this.#member(), stake));
  }

  /** No validator exits from among four. */
  *exit(): Events {
    if (this.#parts.judge.membership.members.length < 5) yield* this.#add();
    yield* this.#command(this.#soon('exit', this.#via(), this.#member()));
    yield this.#burst();
    yield* this.#meanwhile();
    if (this.#random.chance(1, 2)) yield* this.#command(this.#soon('activate', this.#via()));
  }

  *#rollOut(hosts: readonly string[], versions: string): Events {
    for (const name of hosts) {
      yield this.#soon('deploy', name, versions);
      if (this.#depth === 0 && this.#random.chance(1, 2)) yield this.#now('await-ready', name);
      if (this.#random.chance(1, 6)) yield* this.#meanwhile();
    }
  }

  #changesAt(via: string): readonly LifeEvent[] {
    return [
      this.#now('migrate', via, this.#random.pick(this.#mechanisms)),
      this.#now('migrate', via, this.#random.pick(this.#mechanisms)),
      this.#now('add', via, this.#newName()),
      this.#now('remove', via, this.#member()),
      this.#now('replace', via, this.#member(), this.#newName()),
      this.#now('configure', via),
    ];
  }

  #leaderOrMember(): string {
    return (this.#random.chance(1, 3) ? this.#parts.site.leader : undefined) ?? this.#member();
  }

  /** What happens while a fault lasts: other episodes, a check of `status`, or nothing. */
  *#meanwhile(): Events {
    const random = this.#random;
    if (this.#depth >= 2 || this.#isOld) return;
    this.#depth++;
    if (random.chance(2, 3)) yield this.#burst();
    for (let left = random.pick([0, 1, 1, 2]); left > 0; left--) yield* this[random.pick(this.#episodes)]();
    if (random.chance(1, 3)) yield this.#now('probe');
    this.#depth--;
  }

  *#fromCopy(verb: Verb): Events {
    const victim = this.#member();
    const labels = this.#parts.faults.snapshotsOf(victim);
    if (labels.length === 0) return;
    yield this.#now('await-ready', ...this.#members);
    yield { ...this.#now(verb, victim, this.#random.pick(labels)), afterMs: 1000 };
    if (verb === 'clone' || this.#parts.site.isReady(victim)) return;
    // The copy must still know of its loss after a restart.
    yield this.#now('crash', victim);
    yield this.#soon('start', victim);
  }

  *#add(): Events {
    const name = this.#newName();
    yield this.#soon('add', this.#via(), name);
    yield this.#now('await-commands');
    if (this.#random.chance(3, 4)) yield this.#now('await-ready', name);
  }

  *#remove(name: string): Events {
    yield this.#soon('remove', this.#via(), name);
    yield this.#now('await-commands');
    if (this.#random.chance(3, 4)) yield this.#soon('retire', name);
  }

  /** Half of the time, the next event does not wait for the command, and so can hit any of its steps. */
  *#command(event: LifeEvent): Events {
    yield event;
    if (event.verb === 'backup' || this.#random.chance(1, 2)) yield this.#now('await-commands');
  }

  get #isOld(): boolean {
    return this.#parts.site.now > LIFE_MS;
  }

  get #members(): readonly string[] {
    return this.#parts.judge.membership.honest;
  }

  #member(): string {
    const isUnlucky = this.#members.includes(this.#unlucky) && this.#random.chance(1, 2);
    return isUnlucky ? this.#unlucky : this.#random.pick(this.#members);
  }

  #some(): readonly string[] {
    const count = Math.min(this.#members.length, this.#random.pick([1, 1, 1, 2, 9]));
    return count === 1 ? [this.#member()] : this.#random.sample(this.#members, count);
  }

  /** Returns the member to which an operator turns. */
  #via(): string {
    const ready = this.#members.filter((name) => this.#parts.site.isReady(name));
    return this.#random.pick(ready.length > 0 ? ready : this.#members);
  }

  #newName(): string {
    const { retired, world } = this.#parts.site;
    const reusable = [...retired].filter((name) => HOST_NAMES.includes(name));
    if (reusable.length > 0 && this.#random.chance(1, 4)) return this.#random.pick(reusable);
    return HOST_NAMES.find((name) => !world.hosts.some((host) => host.name === name)) ?? HOST_NAMES[0]!;
  }

  #burst(): LifeEvent {
    return this.#soon('write', this.#random.pick([this.#member(), this.#via()]), String(this.#random.pick([8, 48])));
  }

  #now(verb: Verb, ...args: string[]): LifeEvent {
    return { afterMs: 0, verb, args };
  }

  #soon(verb: Verb, ...args: string[]): LifeEvent {
    return { afterMs: this.#random.nextInt(this.#random.pick([10, 300, 300, 3000])), verb, args };
  }

  /** While a command runs, the event hits a step of its change of epoch. Otherwise it may hit a write. */
  #atStep(verb: Verb, ...args: string[]): LifeEvent {
    const random = this.#random;
    if (!this.#parts.operator.isIdle) return { afterMs: 2000, verb, args, step: `change #${random.between(1, 60)}` };
    return random.chance(1, 2)
      ? this.#soon(verb, ...args)
      : { afterMs: 2000, verb, args, step: `flush #${random.between(1, 8)}` };
  }
}
