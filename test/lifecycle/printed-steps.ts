import type { Deployment } from './application/deployment.ts';
import type { DisasterRecovery } from './disaster-recovery.ts';
import type { DataFaults } from './faults.ts';
import type { Judge } from './judge/judge.ts';
import type { Operator } from './operator.ts';
import { HOST_NAMES } from './script.ts';
import type { Site } from './site.ts';

export interface StepParts {
  readonly site: Site;
  readonly judge: Judge;
  readonly faults: DataFaults;
  readonly operator: Operator;
  readonly recovery: DisasterRecovery;
  readonly deployment: Deployment;
}

/** A step that a node prints, and what the operator does about it. `take` returns false if the step does not apply. */
interface Step {
  readonly name: string;
  readonly text: RegExp;
  readonly take: (parts: StepParts, host: string, match: RegExpExecArray) => boolean | Promise<boolean>;
}

const serving = ({ site, judge: { membership } }: StepParts): string | undefined =>
  membership.honest.find((name) => site.isReady(name) && !membership.isStray(name));

const unusedName = ({ world }: Site): string | undefined =>
  HOST_NAMES.find((one) => !world.hosts.some((known) => known.name === one));

const survivorOf = ({ judge: { membership } }: StepParts): string | undefined =>
  membership.isDisaster ? membership.members.find((name) => membership.isIntact(name)) : undefined;

async function wipeAndJoin({ site, judge, faults }: StepParts, host: string): Promise<boolean> {
  await faults.wipe(host, 'disk');
  site.world.host(host).file = { ...site.world.host(host).file, joins: true };
  judge.membership.joins(host);
  site.start(host);
  return true;
}

function forgetAndJoin({ site, judge }: StepParts, host: string): true {
  site.kill(host);
  site.world.forgetCluster(host);
  site.world.host(host).file = { ...site.world.host(host).file, peers: judge.membership.members, joins: true };
  judge.membership.joins(host);
  site.start(host);
  return true;
}

const listsOnly = (peers: readonly string[], members: readonly string[]): boolean =>
  peers.toSorted().join() === members.toSorted().join();

/** The steps that lose data come last, and are taken only after a disaster. */
const STEPS: readonly Step[] = [
  {
    name: 'fix the code',
    text: /Change apply\(\) so that it returns a result/,
    take: ({ deployment }, host) => deployment.deploy(host) === 'done',
  },
  {
    name: 'deploy the missing version',
    text: /Deploy the newer code|Keep \d+ in ruleVersions/,
    take: ({ deployment }, host) => deployment.deployAllVersions(host) === 'done',
  },
  {
    name: 'keep this cluster',
    text: /delete the file "excluded"/,
    take: ({ site, judge }, host) => {
      if (judge.membership.isStray(host) || site.names.some((name) => judge.membership.isStray(name))) return false;
      site.world.host(host).directory.exclusion = null;
      site.restart(host);
      return true;
    },
  },
  {
    name: 'forget the cluster and join',
    text: /--forget-cluster, and start it with --join true|another cluster/,
    take: (parts, host) => parts.judge.membership.isStray(host) && forgetAndJoin(parts, host),
  },
  {
    name: 'wipe',
    text: /run hypersync wipe --force, and start it with --join true/,
    take: wipeAndJoin,
  },
  {
    name: 'forget the former members and join',
    text: /If it reaches all present members and still does not catch up, copy its data directory/,
    take: async (parts, host) => {
      const { site, judge, faults } = parts;
      if (!listsOnly(site.world.host(host).file.peers, judge.membership.members)) return false;
      await faults.wipe(host, 'disk');
      return forgetAndJoin(parts, host);
    },
  },
  {
    name: 'replace the member',
    text: /(create|add) a node with a new name/i,
    take: async (parts, host) => {
      const { site, operator, judge } = parts;
      const { membership } = judge;
      const via = serving(parts);
      const name = unusedName(site);
      if (via === undefined || name === undefined) return false;
      // The manual removes first, unless that would leave the mechanism too few members.
      const lost = membership.members.filter((one) => one === host || (membership.needsNoQuorum && !site.isReady(one)));
      if (operator.remove(lost, via) !== 'done') return operator.add(name, via) === 'done';
      await site.until(() => operator.isIdle, 60_000);
      for (const one of lost) if (!membership.members.includes(one)) site.retire(one);
      return true;
    },
  },
  {
    name: 'replace a convicted member',
    text: /writes do not commit/,
    take: async (parts, host) => {
      const { site, operator, judge } = parts;
      const [via, name] = [serving(parts), unusedName(site)];
      if (!judge.convicted.has(host) || via === undefined || name === undefined) return false;
      if (operator.replace(host, name, via) !== 'done') return false;
      await site.until(() => operator.isIdle, 60_000);
      operator.retire(host);
      return true;
    },
  },
  {
    name: 'remove the members without data',
    text: /run hypersync members remove ([a-z ]+) --allow-weaker/,
    take: (parts, _host, [, names = '']) => {
      const { membership } = parts.judge;
      // A founder that has been ready can still find out that an older cluster knows it.
      const hasData = (name: string): boolean =>
        membership.isIntact(name) && parts.site.nodeOf(name)?.identity.waiting == null;
      const via = membership.members.find(hasData);
      // The text has "with" in place of the names if the node cannot tell them.
      const lost = names === 'with' ? membership.members.filter((name) => !hasData(name)) : names.split(' ');
      return via !== undefined && parts.operator.remove(lost, via) === 'done';
    },
  },
  {
    name: 'force a new cluster',
    text: /hypersync recover --force-new-cluster/,
    take: async (parts) => {
      const survivor = survivorOf(parts);
      return survivor !== undefined && (await parts.recovery.recover([survivor])) === 'done';
    },
  },
  {
    name: 'rebuild the cluster',
    text: /rebuild the cluster/,
    take: (parts) => parts.judge.membership.isDisaster && parts.recovery.rebuild() === 'done',
  },
];

/**
 * Takes one step that a member prints or the manual gives. Resolves to false if there is none.
 *
 * @param tried The steps so far, to which this one is added. The operator gives up on a step after three attempts.
 */
export async function followPrintedSteps(parts: StepParts, tried: string[]): Promise<boolean> {
  const { site, judge } = parts;
  const { members, honest } = judge.membership;
  const taken = (name: string, host: string): true => {
    tried.push(`${name} ${host}`);
    site.tally.count('printed step', name);
    site.tell(`the operator has followed the step "${name}" for ${host}`);
    return true;
  };
  for (const { name, text, take } of STEPS)
    for (const host of honest) {
      const match = text.exec(site.statusOf(host));
      const isFutile = tried.filter((step) => step === `${name} ${host}`).length >= 3;
      if (match !== null && !isFutile && (await take(parts, host, match))) return taken(name, host);
    }

  // The manual's advice for a member that returns after those that it knows were replaced.
  const outdated = honest.find((name) => {
    const { peers } = site.world.host(name).file;
    const isBehind = site.world.host(name).directory.latest?.genesis.epoch.number !== judge.membership.latest.number;
    return isBehind && !listsOnly(peers, members);
  });
  if (outdated === undefined) return false;
  const host = site.world.host(outdated);
  // An operator may first add the new names, and leave the old ones.
  const isComplete = members.every((member) => host.file.peers.includes(member));
  const peers = new Set([...members, ...(isComplete ? [] : host.file.peers)]);
  host.file = { ...host.file, peers: [...peers].sort(), joins: true };
  site.restart(outdated);
  return taken('list the present members', outdated);
}
