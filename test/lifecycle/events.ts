/** @file Carries out each kind of event. README.md says what they mean. */
import { BEYOND_MODEL, type Outcome } from './faults.ts';
import { probe, recover, type LifeParts } from './judge/verdict.ts';
import type { LifeEvent, Verb } from './script.ts';

/** How long an operator waits for a member or a command. */
const PATIENCE_MS = 12_000;
/** The time in which a node notices a silent peer or a hung disk. */
const DETECTION_MS = 6000;

type Action = (parts: LifeParts, ...args: string[]) => Outcome | void | Promise<Outcome | void>;

const ACTIONS: Readonly<Record<Verb, Action>> = {
  crash: ({ site }, ...names) => names.forEach((name) => site.kill(name)),
  'power-cut': ({ site }, ...names) => {
    for (const name of names) site.world.network.cutPower(name);
    for (const name of names) site.kill(name);
  },
  stop: async ({ site }, name) => {
    const node = site.nodeOf(name);
    if (node === null || site.world.volumeOf(name).isImpaired) return 'skipped: the node is not running';
    await node.stop();
    return site.kill(name);
  },
  start: ({ site }, ...names) => names.forEach((name) => site.start(name)),
  partition: ({ site }, ...names) => {
    for (const other of site.names.filter((name) => !names.includes(name)))
      for (const name of names) {
        site.world.network.impair(name, other, 'silent');
        site.world.network.impair(other, name, 'silent');
      }
  },
  drop: ({ site }, from, to) => site.world.network.impair(from, to, 'silent'),
  reset: ({ site }, one, other) => site.world.cut(one, other),
  slow: ({ site }, from, to, ms) => site.world.network.impair(from, to, { delayMs: Number(ms) }),
  throttle: ({ site }, name, ms) => {
    for (const other of site.names) site.world.network.impair(name, other, { delayMs: Number(ms) });
  },
  heal: ({ site }) => site.world.network.heal(),
  replay: ({ site, judge: { membership } }) => {
    const { world } = site;
    const { number, mechanism } = membership.latest;
    // Only a faulty sender could do this, and only the mechanisms with a log promise that it is harmless.
    if (site.descriptorOf(mechanism).guarantee !== 'total-order') return BEYOND_MODEL;
    const old = world.sentMessages.splice(0).filter(({ channel, from }) => channel < number && !world.isDead(from));
    if (old.length === 0) return 'skipped: no message of an earlier epoch';
    for (const sent of old) world.replayMessage(sent, number);
    return 'done';
  },
  'hang-disk': ({ site }, name) => void site.world.volumeOf(name).hang(),
  'fill-disk': ({ site }, name) => void site.world.fillDisk(name),
  'mend-disk': ({ site }, name) => site.world.host(name).directory.mend(),
  'damage-log': ({ faults }, name) => faults.damage(name, 'log'),
  'damage-state': ({ faults }, name) => faults.damage(name, 'state'),
  'lose-disk': ({ faults }, name) => faults.lose(name, 'disk'),
  'rebuild-host': ({ faults }, name) => faults.lose(name, 'host'),
  'lose-all-but': ({ faults }, name) => faults.loseAllBut(name),
  copy: ({ faults }, label) => faults.copy(label),
  'old-disk': ({ faults }, name, label) => faults.revert(name, label, 'disk'),
  'old-host': ({ faults }, name, label) => faults.revert(name, label, 'host'),
  clone: ({ faults }, name, label) => faults.clone(name, label),
  add: ({ operator }, via, name) => operator.add(name, via),
  remove: ({ operator }, via, name) => operator.remove([name], via),
  retire: ({ operator }, name) => operator.retire(name),
  migrate: ({ operator }, via, mechanism, version?: string) =>
    operator.migrate(via, { mechanism, ...(version !== undefined && { featureVersion: Number(version) }) }),
  configure: ({ operator }, via) => operator.configure(via),
  raise: ({ operator }, via) => operator.raise(via),
  backup: ({ recovery }, via) => recovery.backUp(via),
  restore: ({ recovery }, via) => recovery.restore(via),
  recover: ({ recovery }, ...survivors) => recovery.recover(survivors),
  'rebuild-cluster': ({ recovery }) => recovery.rebuild(),
  'follow-steps': (parts) => endFaults(parts),
  write: async ({ clients }, name, count) => {
    for (let left = Number(count); left > 0; left -= 8) {
      const results = await Promise.all(
        Array.from({ length: Math.min(8, left) }, () => clients.write(name, { isLarge: true })),
      );
      if (results.some((result) => result !== 'ok')) return;
    }
  },
  'await-ready': async ({ site, judge: { membership } }, ...names) => {
    const isDone = (name: string): boolean =>
      !site.isOn(name) || !membership.members.includes(name) || (site.isReady(name) && membership.isIntact(name));
    return (await site.until(() => names.every(isDone), PATIENCE_MS)) ? 'done' : 'timed out';
  },
  'await-commands': async ({ site, operator }) =>
    (await site.until(() => operator.isIdle, PATIENCE_MS)) ? 'done' : 'timed out',
  probe: async (parts) => {
    const { site, operator } = parts;
    // A full disk shows only when a write fails.
    if (site.names.some((name) => site.world.host(name).directory.isFull)) return 'skipped: a disk is full';
    if (!(await site.until(() => operator.isIdle, DETECTION_MS))) return 'skipped: a command is running';
    return probe(parts, DETECTION_MS);
  },
};

/** The events whose arguments are all hosts. Most others name one host, first. */
const ALL_HOSTS: readonly Verb[] = [
  'crash',
  'power-cut',
  'start',
  'partition',
  'drop',
  'reset',
  'recover',
  'await-ready',
];

/** Carries out an event. Its first effects happen at once, so that they can hit a node between two steps. */
export async function perform(parts: LifeParts, { verb, args }: LifeEvent): Promise<Outcome> {
  const hosts = ALL_HOSTS.includes(verb) ? args : args.slice(0, verb === 'copy' ? 0 : 1);
  if (!hosts.every((name) => parts.site.names.includes(name))) return 'skipped: no such host';
  return (await ACTIONS[verb](parts, ...args)) ?? 'done';
}

/** Repairs the network and the disks, starts all hosts, and waits for the cluster to recover. */
export async function endFaults(parts: LifeParts): Promise<void> {
  const { site } = parts;
  site.world.network.heal();
  for (const name of site.names) {
    site.world.host(name).directory.mend();
    site.start(name);
  }
  await recover(parts);
}
