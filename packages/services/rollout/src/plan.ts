/** @file Decides the rollout's next step. It does no I/O. */
import { mayStop } from '@hypersync/base/may-stop';
import { areAllUp, type Health } from './health.ts';
import type { LicenseProblem } from './license.ts';
import { hasInstalled, type Pod } from './pods.ts';
import { isBeyondReplicas, ordinalOf, podNames, type Obstacle, type Settings } from './record.ts';

/** The health of the cluster, with what the members report about its mechanism. */
export interface ClusterHealth extends Health {
  readonly leader: string | null;
  readonly isMigrating: boolean;
  readonly needsRaise: boolean;
  readonly minMembers: number;
}

/** Why the last change of the members or the mechanism has failed. */
export interface Failure {
  readonly message: string;
  readonly isLasting: boolean;
  /** Whether it may succeed with other pods or members. */
  readonly isUnfit?: boolean;
}

/** Everything on which the next step depends. */
export interface Facts {
  readonly settings: Pick<Settings, 'name' | 'allowDowntime' | 'minReadySeconds'>;
  /** The replicas of the StatefulSet. They exceed `wanted` until the surplus members have been removed. */
  readonly replicas: number;
  /** The number of members that the operator asks for. */
  readonly wanted: number;
  /** Whether no cluster has ever been recorded under this name. */
  readonly isNew: boolean;
  readonly pods: readonly Pod[];
  readonly health: ClusterHealth;
  /** The UIDs of the terminating pods whose preStop hook keeps their nodes running. */
  readonly held: readonly string[];
  /** How long the cluster has had more members than replicas, counted from the last change in that difference. */
  readonly surplusSeconds: number;
  /** Why the last change of members failed, or null once it may be tried again. */
  readonly refusal: Failure | null;
  /** The migration that the values ask for, and why its last attempt has failed. */
  readonly migration: { readonly mechanism: string; readonly refusal: Failure | null } | null;
  /** Why a volume is not as the values ask. */
  readonly volumes: Obstacle | null;
  /** The pods that have generated keys, including those that are gone. */
  readonly generated: readonly string[];
  /** Why the cluster does not have the license in the Secret, or null. */
  readonly license: LicenseProblem | null;
}

/** One action of the rollout or, if there is nothing to do now, its state. The message is shown to the operator. */
export type Step = { readonly message: string } & (
  | { readonly kind: Obstacle['kind'] | 'done' | 'migrate' }
  | { readonly kind: 'delete' | 'evict' | 'release'; readonly pod: Pod }
  | { readonly kind: 'add' | 'remove'; readonly id: string }
  | { readonly kind: 'revoke'; readonly ids: readonly string[] }
  | { readonly kind: 'scale'; readonly replicas: number }
);

/** How long the rollout waits for an election or a restart of a container to end by itself. */
const PATIENCE_SECONDS = 20;
/** A new pod whose node has crashed must be ready for this long before the next one is replaced. */
const AFTER_CRASH_SECONDS = 60;

const waiting = (message: string): Step => ({ kind: 'waiting', message });
const blocked = (message: string): Step => ({ kind: 'blocked', message });
const STATES: readonly Step['kind'][] = ['waiting', 'failing', 'blocked', 'done'];

/** Returns the next step: the first rule's action if any rule has one, and otherwise the first reason to wait. */
export function planStep(facts: Facts): Step {
  if (facts.wanted === 0) return stop(facts);
  // Pods are replaced before members are added, because a new member needs the others' security settings.
  const rules = [addPods, migrate, shrink, revoke, release, repair, replace, grow, finish];
  const steps = rules.flatMap((rule) => rule(facts) ?? []);
  return steps.find(({ kind }) => !STATES.includes(kind)) ?? steps[0]!;
}

/** Returns the members that have no pod at this number of replicas. */
export function surplusOf(name: string, members: readonly string[], replicas: number): readonly string[] {
  return replicas === 0 ? [] : members.filter((id) => isBeyondReplicas(name, id, replicas));
}

/** Returns, for each smaller number of replicas that the cluster could not shrink to, the reason why. */
export function refusalsOf(facts: Facts): Readonly<Record<number, string>> {
  const refusals: Record<number, string> = {};
  for (let replicas = 1; replicas < facts.replicas; replicas++) {
    const surplus = surplusOf(facts.settings.name, facts.health.members, replicas);
    const unguarded = facts.pods.find(({ id, isGuarded }) => surplus.includes(id) && !isGuarded);
    const obstacle = surplus.length === 0 ? null : obstacleToRemoving(surplus, facts);
    if (obstacle !== null) refusals[replicas] = obstacle.message;
    else if (unguarded !== undefined) refusals[replicas] = `${unguarded.name} still runs an earlier chart.`;
  }
  return refusals;
}

/** Returns `maxUnavailable` for the disruption budget. It allows one eviction if a member may stop, or else none. */
export function budgetOf(facts: Facts, isAdding: boolean): number {
  const { settings, replicas, pods, health } = facts;
  if (!mayAnyStop(facts)) return 0;
  if (isAdding) return 1;
  const counts = (name: string): boolean =>
    pods.some((pod) => pod.name === name && (pod.isReady || health.up.includes(pod.id)));
  return 1 + podNames(settings.name, replicas).filter((name) => !counts(name)).length;
}

function stop({ replicas, pods }: Facts): Step {
  if (replicas > 0) return { kind: 'scale', replicas: 0, message: 'Stopping every pod. The members are kept.' };
  if (pods.length > 0) return waiting('Waiting for the pods to stop.');
  return { kind: 'done', message: 'The StatefulSet has no replicas. The members are kept.' };
}

/**
 * Raises `replicas`. The first pod of a new cluster installs alone, so that the other pods install the same release
 * even if the channel moves.
 */
function addPods({ replicas, wanted, pods, isNew }: Facts): Step | null {
  const isFirstInstalling = isNew && replicas === 1 && !pods.some(hasInstalled);
  if (replicas >= wanted || isFirstInstalling) return null;
  const next = isNew && replicas === 0 ? 1 : wanted;
  return { kind: 'scale', replicas: next, message: `Raising replicas to ${next}.` };
}

/**
 * Migrates as soon as every member is up, because the next pod's tier may lack the running mechanism. If the migration
 * does not fit the present pods or members, the other rules go first, and each of their changes brings another attempt.
 */
function migrate(facts: Facts): Step | null {
  const { migration, health, held } = facts;
  if (migration === null || migration.refusal?.isUnfit === true || health.needsRaise) return null;
  if (migration.refusal !== null) return obstacleToMigration(facts);
  const delay = firstDelay(facts, (pod) => !health.members.includes(pod.id) || isHealthy(pod, health));
  if (delay !== null) return delay;
  if (health.isMigrating || held.length > 0) return waiting('Waiting for a change of the cluster to end.');
  return {
    kind: 'migrate',
    message: `Asking the cluster to run ${migration.mechanism} as the values say.`,
  };
}

function obstacleToMigration({ migration }: Facts): Step | null {
  if (migration === null) return null;
  const { mechanism, refusal } = migration;
  if (refusal === null) return waiting(`Waiting to migrate to ${mechanism}.`);
  return (refusal.isLasting ? blocked : waiting)(`The cluster cannot migrate to ${mechanism}. ${refusal.message}`);
}

/**
 * Removes a surplus member, and then its pod. Members change one at a time, because the keys of personal data need
 * overlapping majorities. If somebody has lowered `replicas` directly and the members cannot be removed, their pods are
 * brought back.
 */
function shrink(facts: Facts): Step | null {
  const { settings, replicas, wanted, health } = facts;
  const ids = surplusOf(settings.name, health.members, wanted);
  const needed = Math.max(wanted, ...ids.map((id) => ordinalOf(settings.name, id)! + 1));
  if (replicas > needed) {
    // A cluster whose members are unknown may need every pod that has data.
    if (health.members.length === 0 && facts.pods.some((pod) => hasInstalled(pod) && !pod.wasBlank))
      return waiting('No pod is removed before the members are known.');
    return { kind: 'scale', replicas: needed, message: `Lowering replicas to ${needed}.` };
  }
  if (ids.length === 0) return null;
  const obstacle = obstacleToRemoving(ids, facts) ?? obstacleToChange(facts);
  const next = ids.find((id) => !health.up.includes(id)) ?? ids.at(-1)!;
  if (obstacle === null) return { kind: 'remove', id: next, message: `Removing ${next} from the cluster.` };

  const message = `The cluster keeps ${needed} pods instead of ${wanted}. ${obstacle.message}`;
  const isDue = obstacle.kind === 'blocked' || facts.surplusSeconds >= PATIENCE_SECONDS;
  return replicas < needed && isDue ? { kind: 'scale', replicas: needed, message } : { ...obstacle, message };
}

/**
 * Revokes the keys of removed members. A revocation cannot be undone, so a quorum must have confirmed who the members
 * are.
 */
function revoke({ settings, replicas, wanted, generated, health, pods }: Facts): Step | null {
  const size = Math.max(replicas, wanted);
  const ids = surplusOf(settings.name, generated, size).filter((id) => !health.members.includes(id));
  const isConfirmed = pods.some(({ answer }) => answer.kind === 'report' && answer.report.isReady);
  if (ids.length === 0 || !isConfirmed || !health.hasQuorum || health.isMigrating) return null;
  return { kind: 'revoke', ids, message: `Revoking the keys of ${ids.join(', ')}.` };
}

function obstacleToRemoving(ids: readonly string[], { health, pods }: Facts): Step | null {
  const staying = health.members.filter((id) => !ids.includes(id));
  if (staying.length < health.minMembers) return blocked(`Its mechanism needs at least ${health.minMembers} members.`);
  if (!health.hasQuorum) return waiting('It has no quorum.');
  const down = staying.filter((id) => !health.up.includes(id));
  if (down.length > 0) return waiting(`It would depend on members that are down: ${down.join(', ')}.`);
  const silence = describeNoAnswer(pods);
  return silence === null ? null : waiting(silence);
}

function describeNoAnswer(pods: readonly Pod[]): string | null {
  const problems = pods.flatMap(({ answer }) => (answer.kind === 'none' ? answer.problem : []));
  return problems.length === pods.length ? `No member answers the rollout: ${problems[0]}` : null;
}

function obstacleToChange({ health, refusal }: Facts): Step | null {
  if (refusal !== null) return (refusal.isLasting ? blocked : waiting)(refusal.message);
  return health.isMigrating ? waiting('A migration is in progress.') : null;
}

/**
 * Lets a held pod terminate. Kubernetes cannot take back the deletion of a pod, so deleted pods that are still needed
 * restart one at a time.
 */
function release(facts: Facts): Step | null {
  const { settings, replicas, pods, held, health } = facts;
  const needed = pods.filter(({ name, uid }) => held.includes(uid) && !isBeyondReplicas(settings.name, name, replicas));
  if (needed.length === 0) return null;
  const pod = needed.find(({ id }) => mayStop(id, health, { allowDowntime: true }));
  if (pod === undefined) return waiting(`${needed[0]!.name} keeps running, because the quorum depends on it.`);
  return { kind: 'release', pod, message: `Restarting ${pod.name}, which is still a member.` };
}

/** Replaces a pod that is not ready, if a new pod may do better. */
function repair(facts: Facts): Step | null {
  const { settings, pods, health } = facts;
  // A revision that has not proved itself must not replace a member that would have come back by itself.
  const isServing = pods.some(({ isReady }) => isReady);
  const isFine = (pod: Pod): boolean => (isServing && health.members.includes(pod.id) ? pod.isReady : hasStarted(pod));
  const mayRisk = pods.every((pod) => !pod.isTerminating && (!pod.isCurrent || isFine(pod)));
  const isBroken = ({ id, node, isCurrent, predatesChange, failure, wasReady, steadySeconds }: Pod): boolean => {
    if (!isCurrent && lacksConsent(facts)) return false;
    // Otherwise its old failure would count against this change until the kubelet tries again, minutes later.
    if (isCurrent && predatesChange && failure !== null && (node !== 'running' || !isServing)) return true;
    // Only a new pod runs the init container that repairs a damaged installation.
    if (node === 'crashing') return wasReady || !isCurrent;
    if (isCurrent) return false;
    if (node === 'not-started') return true;
    const isNeeded = isServing && health.up.includes(id) && !mayStop(id, health, settings);
    return mayRisk && !isNeeded && steadySeconds >= PATIENCE_SECONDS;
  };
  const pod = pods.find((one) => !one.isReady && !one.isTerminating && isBroken(one));
  return pod === undefined ? null : { kind: 'delete', pod, message: `Replacing ${pod.name}, which is not ready.` };
}

/** Replaces one healthy but outdated pod, if the pods replaced before it are back and the quorum does not need it. */
function replace(facts: Facts): Step | null {
  const { settings, health, pods } = facts;
  const outdated = wantedPods(facts).filter(({ isCurrent }) => !isCurrent);
  if (outdated.length === 0) return null;
  const failed = pods.find(({ isCurrent, isTerminating, failure }) => isCurrent && !isTerminating && failure !== null);
  if (failed !== undefined) return stoppedAt(failed);
  if (facts.migration?.refusal?.isUnfit === false) return obstacleToMigration(facts);
  // A new pod might need the license to install its release.
  if (facts.license?.kind === 'invalid') return blocked(facts.license.message);
  if (lacksConsent(facts))
    return blocked(
      'The cluster is below feature version 5, so it would stop serving until every pod is replaced. First upgrade it with the chart and release of 0.5.0, and run hypersync feature-version raise. Or set rollout.allowDowntime to true.',
    );
  if (health.needsRaise) {
    // No new pod becomes ready before the last one has started, so neither the quorum nor the budget can be kept.
    const [pod] = outdated as [Pod];
    const delay = firstDelay(facts, (one) => !one.isCurrent || hasStarted(one));
    return (
      delay ?? { kind: 'delete', pod, message: `Replacing ${pod.name}. The cluster serves again after the last pod.` }
    );
  }
  const delay = firstDelay(facts, (pod) =>
    health.members.includes(pod.id) ? isHealthy(pod, health) : hasStarted(pod),
  );
  if (delay !== null) return delay;
  const young = pods.find(({ isCurrent, isReady, steadySeconds, restarts }) => {
    const seconds = Math.max(settings.minReadySeconds, restarts > 0 ? AFTER_CRASH_SECONDS : 0);
    return isCurrent && isReady && steadySeconds < seconds;
  });
  if (young !== undefined) return waiting(`Waiting for ${young.name} to stay ready.`);
  if (health.isMigrating || facts.held.length > 0) return waiting('Waiting for a change of the cluster to end.');
  const pod = outdated.findLast(({ id }) => id !== health.leader) ?? outdated[0]!;
  if (!health.hasQuorum || !mayStop(pod.id, health, settings)) {
    if (!areAllUp(health)) return waiting('No pod is replaced while the quorum depends on every member that is up.');
    return blocked('Replacing a pod would stop the cluster. Set rollout.allowDowntime to true, or add members.');
  }
  return { kind: 'evict', pod, message: `Replacing ${pod.name}.` };
}

/**
 * Adds the next pod to the cluster. Pods are added in order, because a new node accepts only the pods before it as
 * members.
 */
function grow(facts: Facts): Step | null {
  const { settings, wanted, health } = facts;
  const podNamed = (name: string): Pod | undefined => wantedPods(facts).find((pod) => pod.name === name);
  const id = podNames(settings.name, wanted).find((name) => !health.members.includes(podNamed(name)?.id ?? name));
  if (id === undefined || (podNamed(id)?.answer.kind ?? 'none') === 'none' || !health.hasQuorum) return null;
  // Outdated pods are replaced first, unless the cluster is too small to replace a pod.
  if (wantedPods(facts).some(({ isCurrent }) => !isCurrent) && (mayAnyStop(facts) || !areAllUp(health))) return null;
  // With a member down and none to spare, the larger quorum would depend on the new member at once.
  if (!areAllUp(health) && !mayAnyStop(facts)) return null;
  const obstacle = obstacleToChange(facts);
  if (obstacle !== null) return { ...obstacle, message: `${id} cannot be added. ${obstacle.message}` };
  return { kind: 'add', id, message: `Adding ${id} to the cluster.` };
}

function finish(facts: Facts): Step {
  const delay = firstDelay(facts, (pod) => isHealthy(pod, facts.health));
  if (delay !== null) return delay;
  if (facts.pods.length > facts.replicas) return waiting('Waiting for the removed pods to stop.');
  if (facts.license !== null) return (facts.license.kind === 'unanswered' ? waiting : blocked)(facts.license.message);
  const obstacle = obstacleToMigration(facts) ?? facts.volumes;
  if (obstacle !== null) return obstacle;
  return { kind: 'done', message: `Every pod is current and ready. ${describeNoAnswer(facts.pods) ?? ''}`.trim() };
}

/**
 * Returns a wait for the pod with the most serious problem, because the other pods may only be waiting for that pod.
 */
function firstDelay(facts: Facts, isFine: (pod: Pod) => boolean): Step | null {
  const pods = wantedPods(facts);
  const absent = podNames(facts.settings.name, facts.replicas).find((name) => !pods.some((pod) => pod.name === name));
  if (absent !== undefined) return waiting(`Waiting for Kubernetes to create ${absent}.`);
  const late = pods.filter((pod) => !isFine(pod));
  const pod = late.find(({ failure }) => failure !== null) ?? late.find(({ node }) => node !== 'running') ?? late[0];
  if (pod === undefined) return null;
  if (pod.failure !== null) return stoppedAt(pod);
  const blank = late.filter(
    ({ answer, id, wasBlank }) => wasBlank && answer.kind === 'outside' && facts.health.members.includes(id),
  );
  if (blank.length > 0 && !facts.health.hasQuorum) {
    const message = `There is no quorum to readmit the pods that lost their data: ${blank.map(({ name }) => name).join(', ')}. Recover from a pod that has its data. If none has, uninstall, delete the claims and start from a backup.`;
    return { kind: pod.node === 'running' ? 'failing' : 'waiting', message };
  }
  return waiting(`Waiting for ${pod.name}: ${pod.delay ?? 'its peers do not count it as up'}`);
}

/** An outdated pod's failure is not final, because the pod is about to be replaced. */
function stoppedAt({ name, isCurrent, failure }: Pod): Step {
  const message = `The rollout has stopped at ${name}, because ${failure!.message}`;
  return { kind: isCurrent ? failure!.kind : 'failing', message };
}

function wantedPods({ settings, replicas, pods }: Facts): readonly Pod[] {
  return pods.filter(({ name, isTerminating }) => !isTerminating && !isBeyondReplicas(settings.name, name, replicas));
}

/** Whether replacing the outdated pods would stop a cluster that is serving, and the operator has not accepted that. */
const lacksConsent = ({ health, settings, pods }: Facts): boolean =>
  health.needsRaise &&
  !settings.allowDowntime &&
  pods.some(({ isCurrent, isReady, steadySeconds }) => !isCurrent && (isReady || steadySeconds < PATIENCE_SECONDS));
const mayAnyStop = ({ health, settings }: Facts): boolean =>
  health.hasQuorum && health.up.every((id) => mayStop(id, health, settings));
const hasStarted = ({ answer, isReady }: Pod): boolean => isReady || answer.kind !== 'none';
const isHealthy = ({ id, isReady }: Pod, { up }: Health): boolean => isReady && up.includes(id);
