import { errorFrom } from '@hypersync/base';
import { FEATURE_VERSION, type Epoch } from '../../packages/runtime/host/src/epoch/epoch.ts';
import type { GovernanceChange } from '../../packages/runtime/host/src/governance/requests.ts';
import { requiredAuthorizers } from '../../packages/runtime/host/src/migration/compatibility.ts';
import type { MigrationTarget } from '../../packages/runtime/host/src/migration/coordinator.ts';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import { BEYOND_MODEL, type Outcome } from './faults.ts';
import type { Judge } from './judge/judge.ts';
import { MAX_MEMBERS } from './script.ts';
import type { Site } from './site.ts';

/** The errors with which a change of epoch says that nothing has changed. */
const REFUSALS = ['HS-2053', 'HS-2055', 'HS-2057', 'HS-2315'];
/** Each mechanism has one of these settings, and none matters to a life. */
const SPARE_SETTINGS = [
  'maxPending',
  'maxPendingEvents',
  'maxEarlyDeltas',
  'maxEarlyRows',
  'maxUnstableRumours',
  'maxRounds',
];

/** The commands that end an epoch. Each runs in the background, so that those of rival operators overlap. */
export class Operator {
  readonly #site: Site;
  readonly #judge: Judge;
  /** The changes that were refused, and that can be told from all others. */
  readonly #refused: { readonly command: string; readonly isDone: (epoch: Epoch) => boolean }[] = [];
  #running = 0;
  #settings = 0;

  constructor(site: Site, judge: Judge) {
    this.#site = site;
    this.#judge = judge;
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  /** Runs other work as a command, so that `isIdle` covers it. */
  run(command: string, work: () => Promise<string>): Outcome {
    this.#running++;
    const report = (result: string): void => {
      this.#running--;
      this.#site.tally.count(`result of ${command.split(' ')[0]}`, result.split(':')[0]!);
      this.#site.tell(`  "${command}" ends: ${result}`);
    };
    this.#site.spawn(work().then(report));
    return 'done';
  }

  /** Sets up a host that lists the members, starts it and adds it. A retired name gets a new host. */
  add(name: string, via: string): Outcome {
    if (this.#judge.membership.isStray(via)) return 'skipped: the node has strayed';
    return this.#change(`add ${name}`, via, ({ mechanism, members }) => this.#adding(name, mechanism, members));
  }

  /** Gives a member's place to a new host, or under its own name to the node that now runs on its host. */
  replace(old: string, name: string, via: string): Outcome {
    if (this.#judge.membership.isStray(via)) return 'skipped: the node has strayed';
    return this.#change(`replace ${old} ${name}`, via, ({ mechanism, members }) => {
      const staying = members.filter(({ id }) => id !== old);
      if (staying.length === members.length) return null;
      return name === old ? { mechanism, members, replaces: [old] } : this.#adding(name, mechanism, staying);
    });
  }

  remove(names: readonly string[], via: string): Outcome {
    if (this.#judge.membership.isStray(via)) return 'skipped: the node has strayed';
    return this.#change(`remove ${names.join(' ')}`, via, ({ mechanism, members }) => {
      const staying = members.filter(({ id }) => !names.includes(id));
      return staying.length === members.length ? null : { mechanism, members: staying };
    });
  }

  /** Stops and wipes a host that has been removed. */
  retire(name: string): Outcome {
    const { membership } = this.#judge;
    if (membership.members.includes(name) || membership.isRequested(name)) return 'skipped: it is a member';
    this.#site.retire(name);
    return 'done';
  }

  migrate(via: string, target: MigrationTarget): Outcome {
    if (this.#judge.membership.isStray(via)) return 'skipped: the node has strayed';
    return this.#change(`migrate ${target.mechanism}`, via, () => target);
  }

  raise(via: string): Outcome {
    if (this.#judge.membership.isStray(via)) return 'skipped: the node has strayed';
    return this.#change('raise', via, ({ mechanism, featureVersion }) =>
      featureVersion === FEATURE_VERSION ? null : { mechanism, featureVersion: FEATURE_VERSION },
    );
  }

  /** Gives a setting a value that it has never had. A provisioning script does that on any host. */
  configure(via: string): Outcome {
    return this.#change('configure', via, ({ mechanism, config }) => {
      const key = SPARE_SETTINGS.find((one) => one in config)!;
      const usual = Number(this.#site.world.installed.host.plugin(mechanism).entry.config[key]);
      return { mechanism, config: { [key]: usual - (++this.#settings % 40) } };
    });
  }

  /** Turns governance on, if it is off, and changes its settings or stakes. Null turns it off. */
  govern(via: string, governance: GovernanceChange): Outcome {
    if (this.#judge.membership.isStray(via)) return 'skipped: the node has strayed';
    return this.#change(governance?.stakes ? 'stake' : 'govern', via, ({ mechanism }) => ({ mechanism, governance }));
  }

  /** Lets one validator of proof-of-stake exit, and any other return. With an empty name, all return. */
  standBy(via: string, standby: string): Outcome {
    if (this.#judge.membership.isStray(via)) return 'skipped: the node has strayed';
    const config = { standby, exitDelayEpochs: 1, activationDelayEpochs: 1 };
    return this.#change(standby === '' ? 'activate' : 'exit', via, (epoch) =>
      epoch.mechanism === 'proof-of-stake' && (epoch.config['standby'] ?? '') !== standby
        ? { mechanism: epoch.mechanism, config }
        : null,
    );
  }

  /** Checks that no change has taken effect although its command said that nothing had changed. */
  checkRefusals(): void {
    for (const { command, isDone } of this.#refused) {
      const epoch = this.#judge.membership.epochs.find(isDone);
      if (epoch !== undefined) this.#site.fail('true-result', `${command}, but epoch ${epoch.number} has that change`);
    }
    if (this.#refused.length > 0) this.#site.checked('true-result', 'no refused change of settings has taken effect');
  }

  #adding(name: string, mechanism: string, members: Epoch['members']): MigrationTarget | null {
    const site = this.#site;
    const { membership } = this.#judge;
    if (membership.members.includes(name) || members.some(({ id }) => id === name) || members.length >= MAX_MEMBERS)
      return null;
    if (!site.names.includes(name)) {
      const peers = [...members.map(({ id }) => id), name].sort();
      site.create(name, site.world.blankFiles({ id: name, peers, mechanism, joins: true }));
      membership.joins(name);
    }
    if (!membership.isSound(name)) return null;
    site.start(name);
    return { mechanism, members: [...members, site.world.member(name)].sort((a, b) => (a.id < b.id ? -1 : 1)) };
  }

  #change(command: string, via: string, targetFor: (epoch: Epoch) => MigrationTarget | null): Outcome {
    const site = this.#site;
    const { membership } = this.#judge;
    const node = site.nodeOf(via);
    if (node?.isMember !== true) return 'skipped: the node is not running';
    const target = targetFor(node.epoch);
    if (target === null) return 'skipped: nothing to change';
    const { mechanism, members = node.epoch.members } = target;
    const { profile, config } = site.world.installed.host.plugin(mechanism).entry;
    // An expulsion can leave fewer members than a mechanism is founded with.
    if (members.length < profile.minNodes && target.governance === undefined) return 'skipped: too few members';
    const next = { number: node.epoch.number + 1, mechanism, members, config: config as Epoch['config'] };
    const isStray = membership.isStray(via);
    if (membership.isTraitor(via) || !membership.tolerates(next)) return BEYOND_MODEL;
    const removes = node.epoch.members.some((old) => !members.some(({ id }) => id === old.id));
    const weakens = mechanism !== node.epoch.mechanism || removes;
    const blank = members.map(({ id }) => id).filter((id) => !membership.isIntact(id));
    if (weakens && !membership.survives(next))
      return `${BEYOND_MODEL}, because the operator must first wait for ${blank.join(' or ')} to be ready`;
    if (!isStray) membership.request(next);
    return this.run(`${command} at ${via}`, async () => {
      const [from, rebuilds] = [node.epoch, membership.rebuilds];
      const errors = await this.#ask(isStray ? [node] : this.#askersBeside(node), target);
      const isRefused = errors.every((error) => error !== null && REFUSALS.includes(error.code));
      if (isRefused) membership.withdraw(next);
      const result = errors.includes(null) ? 'ok' : `${errors[0]!.code}: ${errors[0]!.message}`;
      if (site.nodeOf(via) !== node) return 'crashed';
      if (isStray || membership.isStray(via) || rebuilds !== membership.rebuilds) return result;

      const isDone = (epoch: Epoch): boolean => epoch.number > from.number && meets(epoch, from, target);
      const said = `"${command}" at ${via} has ended with ${result}`;
      // A later command may ask for the same exit again.
      if (isRefused && target.config !== undefined && !('standby' in target.config))
        this.#refused.push({ command: said, isDone });
      // A member that has removed itself knows of the next epoch before another one has entered it.
      const isLeaving = !members.some(({ id }) => id === via) || errors.length > 1;
      if (result === 'ok' && !isLeaving && !membership.epochs.some(isDone))
        site.fail('true-result', `${said}, but no epoch has that change`);
      return result;
    });
  }

  /** Byzantine members do not trust a relayed request, so the command also goes to all others that it finds. */
  #askersBeside(node: Node): readonly Node[] {
    const { members } = node.epoch;
    if (requiredAuthorizers(node.descriptor, node.epoch) === 1 && node.descriptor.faults.model === 'crash')
      return [node];
    const others = members.filter(({ id }) => id !== node.id && this.#judge.membership.isSound(id));
    return [node, ...others.flatMap(({ id }) => this.#site.nodeOf(id) ?? []).filter(({ isMember }) => isMember)];
  }

  async #ask(nodes: readonly Node[], target: MigrationTarget) {
    const options = { allowWeaker: true, fromEpoch: nodes[0]!.epoch.number };
    const started = nodes.map(({ migration }) => migration.start(target, options));
    for (const [i, { id }] of nodes.entries()) this.#judge.plans.asked(id, started[i]!, this.#judge.disturbedAt);
    const results = await Promise.allSettled(started);
    return results.map((result) => (result.status === 'fulfilled' ? null : errorFrom(result.reason)));
  }
}

function meets(epoch: Epoch, from: Epoch, target: MigrationTarget): boolean {
  const { mechanism, members, config = {}, replaces = [], featureVersion = epoch.featureVersion } = target;
  const ids = (some: Epoch['members']): string => some.map(({ id }) => id).join();
  return (
    epoch.mechanism === mechanism &&
    epoch.featureVersion === featureVersion &&
    (members === undefined || ids(members) === ids(epoch.members)) &&
    replaces.every((id) => epoch.incarnations?.[id] !== from.incarnations?.[id]) &&
    Object.entries(config).every(([key, value]) => epoch.config[key] === value)
  );
}
