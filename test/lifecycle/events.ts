/** @file Carries out each kind of event. README.md says what they mean. */
import type { Mistake } from './application/machine.ts';
import type { Attack, Lie } from './byzantine/traitor.ts';
import { BEYOND_MODEL, type Outcome } from './faults.ts';
import { probe, recover, type LifeParts } from './judge/verdict.ts';
import { HOST_KINDS, kindOf, type LifeEvent, type Verb } from './script.ts';

/** How long an operator waits for a member or a command. */
const PATIENCE_MS = 12_000;
/** The time in which a node notices a silent peer or a hung disk. */
const DETECTION_MS = 6000;

const NO_TRAITOR = 'skipped: there is no traitor';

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
  partition: ({ site }, ...names) =>
    site.impairAll((other) => {
      for (const name of names.includes(other) ? [] : names) {
        site.world.network.impair(name, other, 'silent');
        site.world.network.impair(other, name, 'silent');
      }
    }),
  drop: ({ site }, from, to) => site.world.network.impair(from, to, 'silent'),
  reset: ({ site }, one, other) => site.world.cut(one, other),
  slow: ({ site }, from, to, ms) => site.world.network.impair(from, to, { delayMs: Number(ms) }),
  throttle: ({ site }, name, ms) =>
    site.impairAll((other) => site.world.network.impair(name, other, { delayMs: Number(ms) })),
  heal: ({ site }) => site.heal(),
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
  'mend-disk': ({ site }, name) => {
    const { directory } = site.world.host(name);
    if (!directory.isFull && !site.world.volumeOf(name).isImpaired) return 'skipped: the disk has no fault';
    return directory.mend();
  },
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
  replace: ({ operator }, via, old, name) => operator.replace(old, name, via),
  retire: ({ operator }, name) => operator.retire(name),
  migrate: ({ operator }, via, mechanism) => operator.migrate(via, { mechanism }),
  configure: ({ operator }, via) => operator.configure(via),
  raise: ({ operator }, via) => operator.raise(via),
  attack: ({ site, traitor }, attack) => {
    if (traitor === null || !site.names.includes(traitor.name)) return NO_TRAITOR;
    traitor.attack = attack as Attack;
    return site.isOn(traitor.name) ? site.restart(traitor.name) : 'done';
  },
  lie: ({ traitor }, lie) => (traitor === null ? NO_TRAITOR : void (traitor.lie = lie as Lie)),
  govern: ({ operator }, via, seconds) => operator.govern(via, { epochSeconds: Number(seconds) }),
  stake: ({ operator }, via, name, stake) => operator.govern(via, { stakes: { [name]: Number(stake) } }),
  exit: ({ operator }, via, name) => operator.standBy(via, name),
  activate: ({ operator }, via) => operator.standBy(via, ''),
  throw: ({ deployment }, name, often) => deployment.spoil(name, 'throw', often === 'always'),
  differ: ({ deployment }, name, part, often) => deployment.spoil(name, part as Mistake, often === 'always'),
  fix: ({ deployment }, name) => deployment.deploy(name),
  deploy: ({ deployment }, name, versions) => deployment.deploy(name, versions.split(',').map(Number)),
  reuse: ({ deployment }, name) => deployment.reuse(name),
  backup: ({ recovery }, via) => recovery.backUp(via),
  restore: ({ recovery }, via) => recovery.restore(via),
  recover: ({ recovery }, ...survivors) => recovery.recover(survivors),
  'rebuild-cluster': ({ recovery }) => recovery.rebuild(),
  'follow-steps': (parts) => endFaults(parts),
  write: async ({ site, clients }, name, count) => {
    if (site.nodeOf(name)?.isMember !== true) return 'skipped: the node is not running';
    const results: string[] = [];
    while (results.length < Number(count) && !results.some((result) => result !== 'ok')) {
      const length = Math.min(8, Number(count) - results.length);
      results.push(...(await Promise.all(Array.from({ length }, () => clients.write(name, { isLarge: true })))));
    }
    const errors = results.filter((result) => result !== 'ok');
    const rest = errors.length > 0 ? `; ${errors.length} end with ${[...new Set(errors)].join(' or ')}` : '';
    site.tell(`  ${name} has acknowledged ${results.length - errors.length} of ${count} writes${rest}`);
    return 'done';
  },
  'await-ready': async ({ site, judge: { membership } }, ...names) => {
    const isDone = (name: string): boolean =>
      !site.isOn(name) || !membership.honest.includes(name) || (site.isReady(name) && membership.isIntact(name));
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
  wait: () => {},
};

/** Carries out an event. Its first effects happen at once, so that they can hit a node between two steps. */
export async function perform(parts: LifeParts, { verb, args }: LifeEvent): Promise<Outcome> {
  const { names } = parts.site;
  const missing = args.filter((name, i) => HOST_KINDS.includes(kindOf(verb, i)) && !names.includes(name));
  if (missing.length === 0) return (await ACTIONS[verb](parts, ...args)) ?? 'done';
  const reason = `there is no host ${missing.join(' or ')} now`;
  const present = args.filter((name) => !missing.includes(name));
  if (kindOf(verb, 0) !== 'HOSTS' || present.length === 0) return `skipped: ${reason}`;
  await ACTIONS[verb](parts, ...present);
  return `partly skipped: ${reason}`;
}

/** Repairs the network and the disks, starts all hosts, and waits for the cluster to recover. */
export async function endFaults(parts: LifeParts): Promise<void> {
  const { site } = parts;
  site.heal();
  parts.deployment.endFaults();
  for (const name of site.names) {
    site.world.host(name).directory.mend();
    if (!site.isOn(name)) site.tell(`  ${name} starts`);
    site.start(name);
  }
  await recover(parts);
}
