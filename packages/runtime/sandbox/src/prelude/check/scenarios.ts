/**
 * @file The check of a plugin: a simulated cluster goes through a mechanism's life, inside the sandbox. The check also
 * warms the plugin up. Without that, running cold code would be most of the pause that clients see in a migration.
 */
import {
  currentSettings,
  encodeUtf8,
  formatsOf,
  MECHANISM_FEATURES,
  type Descriptor,
  type MechanismInit,
  type Member as Voter,
} from '@hypersync/interface';
import { NEWEST_FEATURE_VERSION, type CheckRequest } from '../../abi.ts';
import type { Build, Settings } from './build.ts';
import { Cluster } from './cluster.ts';
import { canContinue, continueEpoch, needsHeritage, seal, startEpoch, type Versions } from './epochs.ts';
import { CheckFailure, NoRoom } from './failure.ts';
import type { Installation, Member } from './member.ts';
import { callOperations, sendRequests } from './requests.ts';
import { Values, workloadOf, type Workload } from './workload.ts';

const MIN_MEMBERS = 3;
/** A larger cluster is checked with this many of its members, if its settings allow that. */
const ENOUGH_MEMBERS = 4;
/** How long a member stays away during a restart, in microseconds. */
const DOWNTIME = 100_000;
const GARBAGE = [new Uint8Array(), Uint8Array.of(0xff, 0xff, 0xff)];

/** Checks a build with the members, settings and versions of an epoch. */
export function checkEpoch(build: Build, init: MechanismInit): void {
  const installation = { build, config: init.config };
  hasRoom(() => checkAlone(installation, membersFor([installation], init.members), versionsIn(init)));
}

/** Runs a scenario, and returns false if it has ended early with `NoRoom`. */
function hasRoom(scenario: () => void): boolean {
  try {
    scenario();
    return true;
  } catch (thrown) {
    if (thrown instanceof NoRoom) return false;
    throw thrown;
  }
}

/**
 * Runs writes so that V8 compiles the code that orders them. The mechanism is already in use, so a failure is not
 * reported.
 */
export function warmUp(build: Build, init: MechanismInit): void {
  if (build.descriptor.guarantee !== 'total-order') return;
  const installation = { build, config: init.config };
  try {
    hasRoom(() => runScenario(installation, membersFor([installation], init.members), versionsIn(init), () => {}));
  } catch (thrown) {
    if (!(thrown instanceof CheckFailure)) throw thrown;
  }
}

function versionsIn({ featureVersion, format }: MechanismInit): Versions {
  return { ...(featureVersion !== undefined && { featureVersion }), ...(format !== undefined && { format }) };
}

/**
 * Checks a build in each of its formats, or in the one that the request names. If the settings leave no room for the
 * check, it runs with the plugin's own defaults, so that no build passes untested.
 */
export function checkBuild(build: Build, { config, nodes, format }: CheckRequest): void {
  const featureVersion = featureVersionOf(build.descriptor);
  const passesWith = (settings: Settings): boolean =>
    hasRoom(() => {
      const installation = { build, config: settings };
      const members = membersFor([installation], voters(nodes));
      for (const one of format === null ? formatsIn(build.descriptor) : [format])
        checkAlone(installation, members, versionsOf(featureVersion, one));
    });
  if (!passesWith(config) && !passesWith({}))
    throw new CheckFailure(
      'it rejects small writes as too large, overloaded or invalid. A point has as many coordinates as the setting dimension says, or one',
    );
}

/** Checks that a new build accepts the formats and settings of the previous one. Returns their common formats. */
export function checkSuccession(next: Build, previous: Build, request: CheckRequest): readonly number[] {
  const theirs = formatsIn(previous.descriptor);
  const common = formatsIn(next.descriptor).filter((format) => theirs.includes(format));
  if (common.length === 0) {
    const [ours, former] = [next, previous].map(({ descriptor }) => formatsIn(descriptor).join(', '));
    throw new CheckFailure(`the builds have no format in common: the new has ${ours}, and the previous ${former}`);
  }
  const [newest, reached] = [next, previous].map(({ descriptor }) => formatsOf(descriptor).max);
  if (newest! < reached!)
    throw new CheckFailure(
      `the new build lacks format ${reached}, which a cluster of the previous build may have reached; do not lower formats.max`,
    );
  requireFormerSettings(next.descriptor, previous.descriptor);
  const [problem] = next.problemsOf(currentSettings(next.descriptor, request.previousConfig), request.nodes);
  if (problem !== undefined)
    throw new CheckFailure(
      `the new build rejects the previous setting "${problem.key}" (${problem.reason}); if it was renamed or dropped, list it in formerSettings`,
    );
  return common;
}

/** A cluster can still have a setting under any former name, which must lead to the same setting as before. */
function requireFormerSettings({ formerSettings: names = {} }: Descriptor, previous: Descriptor): void {
  for (const [name, was] of Object.entries(previous.formerSettings ?? {})) {
    const expected = was !== null && Object.hasOwn(names, was) ? names[was] : was;
    if (!Object.hasOwn(names, name) || names[name] !== expected)
      throw new CheckFailure(
        `a cluster may still have the setting "${name}", so formerSettings must map it to ${JSON.stringify(expected)}`,
      );
  }
}

/** Checks a rolling upgrade and its rollback in each common format, and then an epoch in the newest format. */
export function checkUpgrade(next: Build, previous: Build, request: CheckRequest): void {
  const before = { build: previous, config: request.previousConfig };
  const after = { build: next, config: currentSettings(next.descriptor, request.previousConfig) };
  const formats = checkSuccession(next, previous, request);
  const members = membersFor([before, after], voters(request.nodes));
  const previousLimit = previous.descriptor.capabilities.maxFeatureVersion ?? request.featureVersion;
  const featureVersion = Math.min(featureVersionOf(next.descriptor), previousLimit);
  const newest = versionsOf(featureVersionOf(next.descriptor), formatsOf(next.descriptor).max);
  for (const format of formats) {
    const scenario = (run: Run): void => {
      const { workload, members: all } = run;
      for (const member of all) run.phase(`in the upgrade of "${member.id}"`, () => run.restart(member, after));
      run.phase('in a compaction', () => compact(workload), { writes: false });
      for (const member of all) {
        run.phase(`in the rollback of "${member.id}"`, () => run.restart(member, before));
        if (member === all[0]) run.phase('with members of both builds', () => run.useEveryBuild());
      }
      run.phase('in the second upgrade', () => run.restartAll(after));
      run.changeEpochs(after, newest);
    };
    hasRoom(() => runScenario(before, members, versionsOf(featureVersion, format), scenario));
  }
}

function checkAlone(installation: Installation, members: readonly Voter[], versions: Versions): void {
  const { build } = installation;
  if (needsHeritage(build.descriptor) && !build.hasHeritage)
    throw new CheckFailure('it holds its own state but has no heritage, so no cluster could migrate to it or from it');
  for (const bytes of GARBAGE) build.describe(bytes);
  runScenario(installation, members, versions, (run) => {
    const { workload, members: all } = run;
    run.phase('with reads and requests', () => run.useEveryBuild(), { writes: false });
    run.phase('in a restart of one member', () => run.restart(all.at(-1)!, installation));
    run.phase('in a compaction', () => compact(workload), { writes: false });
    run.phase('after a restart of all members', () => run.restartAll(installation));
    run.changeEpochs(installation, versions);
    run.phase('with its own operations', () => callOperations(workload, all[0]!), { writes: false });
  });
}

function runScenario(
  installation: Installation,
  members: readonly Voter[],
  versions: Versions,
  scenario: (run: Run) => void,
): void {
  const cluster = new Cluster({ members, epoch: 1, ...versions }, installation);
  const run = new Run(workloadOf(cluster, installation.build.descriptor));
  run.phase('in a new cluster', () => cluster.members.forEach((member) => cluster.start(member)));
  scenario(run);
}

/** The steps that scenarios are made of. */
class Run {
  readonly workload: Workload;
  readonly cluster: Cluster;
  readonly members: readonly Member[];

  constructor(workload: Workload) {
    this.workload = workload;
    this.cluster = workload.cluster;
    this.members = workload.cluster.members;
  }

  /** Runs an event, after which the members must take new writes and agree. A finding names the phase. */
  phase(name: string, event: () => void, { writes = true } = {}): void {
    try {
      event();
      if (!writes) return;
      this.workload.write();
      this.workload.settle();
      for (const member of this.members) member.status();
    } catch (thrown) {
      if (!(thrown instanceof CheckFailure)) throw thrown;
      const { format } = this.cluster.plan;
      const at = format === undefined ? '' : ` at format ${format}`;
      throw new CheckFailure(`${name}${at}, ${thrown.message}`, { cause: thrown.cause });
    }
  }

  /** Restarts a member from its storage. The others take writes meanwhile, so that it has to catch up. */
  restart(member: Member, installation: Installation): void {
    const { cluster } = this;
    cluster.stop(member);
    cluster.announce(member);
    this.workload.write();
    cluster.runFor(DOWNTIME);
    member.installation = installation;
    cluster.start(member);
    cluster.announce(member);
  }

  restartAll(installation: Installation): void {
    for (const member of this.members) this.cluster.stop(member);
    for (const member of this.members) {
      member.installation = installation;
      this.cluster.start(member);
    }
  }

  /** Sends the declared requests to one member of each build. */
  useEveryBuild(): void {
    for (const member of new Map(this.members.map((one) => [one.build, one])).values())
      sendRequests(this.workload, member);
  }

  /** Goes through every kind of epoch change that the descriptor allows. */
  changeEpochs(installation: Installation, versions: Versions): void {
    const { workload, cluster } = this;
    const { descriptor } = installation.build;
    if (canContinue(cluster, descriptor)) this.phase('in a continued epoch', () => continueEpoch(cluster, versions));
    if (descriptor.capabilities.stop !== 'none') {
      let state: Uint8Array = new Uint8Array();
      this.phase('at the end of an epoch', () => (state = seal(workload)), { writes: false });
      // Without state of its own, a mechanism starts the next epoch as it started the first, unless its format rises.
      if (!(workload instanceof Values) && versions.format === cluster.plan.format) return;
      this.phase('in the next epoch', () => startEpoch(workload, installation, versions, { kind: 'own', state }));
    }
    if (workload instanceof Values && installation.build.hasHeritage) {
      const entries = workload.isKeyed ? workload.entries : [{ key: 'value', values: [encodeUtf8('inherited')] }];
      const inheritance = { kind: 'keyed', entries } as const;
      this.phase('after a migration to it', () => startEpoch(workload, installation, versions, inheritance));
    }
  }
}

/** Has every member save its application's state, and discard its log up to there. */
function compact({ cluster }: Workload): void {
  const index = Math.min(...cluster.members.map(({ applied }) => applied));
  for (const member of cluster.members) {
    if (member.build.descriptor.capabilities.snapshot !== 'log' || index <= member.saved) continue;
    member.saved = index;
    cluster.offer(member, { t: 'compact', index, state: encodeUtf8(`the state at ${index}`) });
  }
  cluster.runFor(DOWNTIME);
}

/** Returns the smallest useful cluster that the settings allow. It starts with the given members. */
function membersFor(installations: readonly Installation[], given: readonly Voter[]): readonly Voter[] {
  const least = Math.max(MIN_MEMBERS, ...installations.map(({ build }) => build.descriptor.faults.minNodes));
  const accepts = (size: number): boolean =>
    installations.every(({ build, config }) => build.problemsOf(config, size).length === 0);
  const size = [Math.max(least, Math.min(given.length, ENOUGH_MEMBERS)), given.length].find(accepts);
  if (size === undefined) throw settingsFailure(installations[0]!.build, installations[0]!.config, given.length);
  const added = voters(size + given.length).filter(({ id }) => !given.some((member) => member.id === id));
  const members = [...given, ...added].slice(0, size).map(({ id, weight }) => ({ id, weight: Math.max(1, weight) }));
  return members.sort((a, b) => (a.id < b.id ? -1 : 1));
}

function settingsFailure(build: Build, config: Settings, nodes: number): CheckFailure {
  const problems = build.problemsOf(config, nodes).map(({ key, reason }) => `${key}: ${reason}`);
  return new CheckFailure(`${build.name} rejects its settings: ${problems.join('; ')}`);
}

function voters(length: number): readonly Voter[] {
  return Array.from({ length }, (_, i) => ({ id: `n${i + 1}`, weight: 1 }));
}

function formatsIn(descriptor: Descriptor): readonly number[] {
  const { min, max } = formatsOf(descriptor);
  return Array.from({ length: max - min + 1 }, (_, i) => min + i);
}

function featureVersionOf({ capabilities }: Descriptor): number {
  return Math.min(NEWEST_FEATURE_VERSION, capabilities.maxFeatureVersion ?? Infinity);
}

/** Returns what a host passes to a mechanism at this feature version. */
function versionsOf(featureVersion: number, format: number): Versions {
  const hasFormats = featureVersion >= MECHANISM_FEATURES.ownFormats;
  if (format > 1 && !hasFormats)
    throw new CheckFailure(`format ${format} needs a maxFeatureVersion of at least ${MECHANISM_FEATURES.ownFormats}`);
  return {
    ...(featureVersion >= MECHANISM_FEATURES.featureVersionInInit && { featureVersion }),
    ...(format > 1 && { format }),
  };
}
