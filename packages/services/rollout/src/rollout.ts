/** @file Makes the members and the pods of one Helm release follow its StatefulSet, one step at a time. */
import * as actions from './actions.ts';
import { currentReports, nextRecord, withLostKey } from './founding.ts';
import { combineJudgements } from './health.ts';
import { messageOf } from './https.ts';
import { disown, find, update, type DataObject, type Entries, type StatefulSet } from './kubernetes.ts';
import { LicenseHandover, type LicenseOutcome } from './license.ts';
import { MemberChange } from './member-change.ts';
import { changeMembers, type MemberApi } from './members.ts';
import { digestOf, migrate, targetOf, type Target } from './migration.ts';
import { delayOfSuccessor, isSuperseded, Observer, type Observation } from './observer.ts';
import { openRecord } from './owned.ts';
import { budgetOf, planStep, refusalsOf, surplusOf, type Facts, type Step } from './plan.ts';
import { containerOf, hasInstalled, type Pod } from './pods.ts';
import {
  changeOf,
  FAILING_MS,
  ordinalOf,
  podNames,
  RECORD_KEY,
  recordIn,
  settingsOf,
  sha256,
  versionOf,
  type ClusterRecord,
  type Obstacle,
  type Settings,
  type Status,
} from './record.ts';
import { resized, sizingOf, type Sizing } from './replicas.ts';
import { findStartProblem } from './start-problems.ts';
import { expandVolumes, listClaims, type Claim } from './volumes.ts';

/** Everything that one step has read. */
interface Reading extends Observation {
  readonly set: StatefulSet;
  readonly settings: Settings;
  readonly sizing: Sizing;
  readonly stored: DataObject;
  readonly status: Partial<Status>;
  readonly record: ClusterRecord | null;
  readonly claims: readonly Claim[];
  /** The migration that is due, or null. */
  readonly target: Target | null;
  readonly applied: Status['applied'];
}

/** What has become of the changes that every step makes, because they endanger no quorum. */
interface Round extends Reading {
  readonly license: LicenseOutcome;
  readonly volumes: Obstacle | null;
}

/** The controller of one release. Call `step` in a loop. */
export class Rollout {
  readonly #name: string;
  readonly #observer = new Observer();
  readonly #change = new MemberChange();
  readonly #migration = new MemberChange();
  readonly #license = new LicenseHandover();
  #surplus = { count: 0, since: 0 };
  /** A fingerprint of the cluster's state. When it changes, a refused change of members is tried again at once. */
  #circumstances = '';
  /** The digest of the settings that this process has last given to the cluster, until the status has it. */
  #applied: string | null = null;
  #failing: { readonly version: string; readonly since: number } | null = null;

  constructor(name: string) {
    this.#name = name;
  }

  /**
   * Takes at most one step. Whatever must survive a crash of this process is written to the ConfigMap before the step
   * is taken.
   */
  async step(): Promise<Step> {
    const set = await find<StatefulSet>('statefulsets', this.#name);
    const settings = set && settingsOf(set);
    if (set === null || settings === null || set.status.observedGeneration !== set.metadata.generation)
      return { kind: 'waiting', message: 'Waiting for the StatefulSet.' };
    if (set.spec.updateStrategy.type !== 'OnDelete') {
      await actions.stopRollingUpdates(set);
      return { kind: 'waiting', message: 'Changed the update strategy to OnDelete.' };
    }
    try {
      return await this.#advance(set, settings);
    } catch (thrown) {
      const { kind, message } = this.#judge({ kind: 'failing', message: messageOf(thrown) }, set);
      if (kind === 'blocked') await publishError(set, settings, message);
      throw thrown;
    }
  }

  async #advance(set: StatefulSet, settings: Settings): Promise<Step> {
    await disown('statefulsets', set);
    const running = this.#change.running ?? this.#migration.running;
    const read = await this.#read(set, settings);
    const license = await this.#license.give(read.identities.license, this.#readyApis(read), read.status.license ?? '');
    const volumes = await expandVolumes(read.claims, podNames(this.#name, read.sizing.wanted), settings.volumes ?? {});
    const round = { ...read, license, volumes };
    const facts = this.#gatherFacts(round);
    const planned: Step =
      running === null
        ? await waitIfPodCannotStart(planStep(facts), round)
        : { kind: 'waiting', message: running.message };
    const step = planned.kind === 'failing' ? this.#judge(planned, set) : planned;
    await actions.setBudget(this.#name, budgetOf(facts, (running ?? step).kind === 'add'));
    const current = round.objects[round.pods.findIndex((pod) => decidesRelease(pod, round))];
    if (current !== undefined && round.status.state !== 'done') await actions.recordRelease(this.#name, current);
    const { sizing } = round;
    // The sizing is stored before the status, so that a `kubectl scale` after a completed change is recognized. A
    // change of `replicas` is stored after the status, because the pods that it brings back must be marked as held by
    // then.
    if (step.kind !== 'scale') await actions.setSizing(set, sizing);
    await publish(round, statusAfter(step, round, facts));
    if (step.kind === 'scale') await actions.setSizing(set, resized(sizing, step.replicas, settings));
    await this.#take(step, round);
    if (step.message !== round.status.message && step.kind !== 'waiting')
      await actions.recordEvent(set, isRefusal(step, facts) ? 'Warning' : 'Normal', step.message);
    if (planned.kind !== 'failing') this.#failing = null;
    return step;
  }

  /** Turns a failure into a wait, or into a block once the steps for this change have failed for too long. */
  #judge({ message }: Step, set: StatefulSet): Step {
    const version = versionOf(set);
    if (this.#failing?.version !== version) this.#failing = { version, since: performance.now() };
    return { kind: performance.now() - this.#failing.since < FAILING_MS ? 'waiting' : 'blocked', message };
  }

  async #read(set: StatefulSet, settings: Settings): Promise<Reading> {
    const sizing = sizingOf(set, settings);
    const { wanted } = sizing;
    const size = Math.max(set.spec.replicas, wanted);
    const owner = set.metadata.uid;
    const stored = await openRecord(settings);
    const status = stored.data ?? {};
    const known = recordIn(status);
    const isFounded = known?.owner === owner && known.founded !== null;
    const observed = await this.#observer.observe(set, settings, { size, isFounded, stored: status });
    const candidates = podNames(this.#name, size).flatMap((pod) => observed.identities.byPod.get(pod)?.member ?? []);
    const { consensus, volumes } = settings;
    const { pods, objects } = observed;
    const hasAdopted = objects.some(({ metadata }) => metadata.creationTimestamp! < set.metadata.creationTimestamp!);
    const mechanism = consensus?.mechanism ?? '';
    const record = nextRecord(known, { owner, hasAdopted, replicas: wanted, mechanism, candidates, pods });
    const claims = volumes === undefined ? [] : await listClaims(this.#name);

    if (this.#applied === status['applied']) this.#applied = null;
    const running = record?.founded?.mechanism;
    const digest = consensus === undefined ? '' : digestOf(consensus);
    // A new cluster is founded with the settings in the values.
    const applied = (running !== undefined && (this.#applied ?? status['applied'])) || digest;
    const target = consensus === undefined || running === undefined ? null : targetOf(consensus, running, applied);
    const read = { set, settings, sizing, stored, record, status, claims, target };
    return { ...observed, ...read, applied: target === null ? digest : applied };
  }

  #readyApis({ record, pods }: Pick<Round, 'record' | 'pods'>): readonly MemberApi[] {
    const ready = currentReports(pods, record?.founded ?? null).flatMap(({ node, isReady }) => (isReady ? node : []));
    return pods.filter(({ id }) => ready.includes(id)).map((pod) => this.#observer.apiOf(pod));
  }

  #gatherFacts(round: Round): Facts {
    const { set, settings, sizing, stored, status, record, pods, identities, license, target, volumes } = round;
    const { replicas, wanted } = sizing;
    const founded = record?.founded ?? null;
    const members = founded?.members.map(({ id }) => id) ?? [];
    const surplus = surplusOf(this.#name, members, replicas);
    // The members that stay may need the removed members until the next epoch has started, so those are held too.
    const isRemoving = this.#change.running?.kind === 'remove';
    const held = pods
      .filter(({ id, isGuarded }) => isGuarded && (isRemoving || members.includes(id)))
      .filter(({ id, uid, isTerminating }) => surplus.includes(id) || (isTerminating && status.held?.includes(uid)))
      .map(({ uid }) => uid);
    const isStopping = (id: string): boolean => {
      const pod = pods.find((one) => one.id === id);
      if (pod === undefined) return ordinalOf(this.#name, id) !== null;
      return pod.node !== 'running' || (pod.isTerminating && !held.includes(pod.uid));
    };
    const judgements = currentReports(pods, founded);
    const hidden = pods.filter(({ isReady, answer }) => isReady && answer.kind === 'none').map(({ id }) => id);
    const health = {
      ...combineJudgements(members, { judgements, hidden, isStopping }),
      leader: judgements.find(({ isReady }) => isReady)?.leader ?? null,
      isMigrating: judgements.some(({ isMigrating }) => isMigrating),
      needsRaise: judgements.some(({ needsRaise }) => needsRaise),
      minMembers: judgements[0]?.minMembers ?? 1,
    };

    if (surplus.length !== this.#surplus.count) this.#surplus = { count: surplus.length, since: performance.now() };
    const circumstances = JSON.stringify([
      wanted,
      changeOf(set),
      founded?.epoch,
      health.up,
      pods.map(({ uid }) => uid),
    ]);
    if (circumstances !== this.#circumstances) for (const change of [this.#change, this.#migration]) change.reset();
    this.#circumstances = circumstances;
    const surplusSeconds = (performance.now() - this.#surplus.since) / 1000;
    const [{ refusal }, { generated }] = [this.#change, identities];
    const isNew = founded === null && recordIn(stored.data)?.founded == null;
    return {
      settings,
      replicas,
      wanted,
      isNew,
      pods,
      health,
      held,
      surplusSeconds,
      refusal,
      migration: target && { mechanism: target.mechanism, refusal: this.#migration.refusal },
      volumes,
      generated,
      license: license.problem,
    };
  }

  async #take(step: Step, { settings, status, record, pods, target }: Round): Promise<void> {
    if (step.kind === 'delete') await actions.deletePod(step.pod);
    else if (step.kind === 'revoke') await this.#observer.revoke(this.#name, step.ids);
    else if (step.kind === 'evict') await actions.evictPod(step.pod);
    else if (step.kind === 'done' && status.state !== 'done') await actions.deleteFailedJob(settings.job);
    else if (step.kind === 'add' || step.kind === 'remove') {
      const { candidates, founded } = record!;
      const apis = this.#readyApis({ record, pods });
      const add = candidates.filter(({ id }) => step.kind === 'add' && id === step.id);
      const remove = step.kind === 'remove' ? [step.id] : [];
      void this.#change.run(step, () => changeMembers(apis, founded!, { add, remove }));
    } else if (step.kind === 'migrate') {
      void this.#migration.run(step, async () => {
        await migrate(this.#readyApis({ record, pods }), record!.founded!, target!);
        this.#applied = digestOf(settings.consensus!);
      });
    }
  }
}

/**
 * Replaces a step with the reason why a pod cannot start: Kubernetes reports a problem, the pod has no identity, or the
 * rollout's own pod has not started with the new image or security context.
 */
async function waitIfPodCannotStart(step: Step, round: Round): Promise<Step> {
  const { set, settings, identities, objects, claims, stored, pods } = round;
  if (step.kind === 'evict' && (await isSuperseded(settings.name, changeOf(set)))) {
    const message = `No pod is replaced until deployment/${settings.name}-rollout has started its new pod.`;
    return { kind: 'waiting', message: `${message} ${await delayOfSuccessor(settings.name)}`.trim() };
  }
  const stranded = withLostKey(recordIn(stored.data), pods, (id) => identities.byPod.get(id)?.member.publicKey);
  if (step.kind === 'blocked' && stranded !== undefined && identities.generated.length > 0) {
    const message = `The volume of ${stranded.name} belongs to a cluster whose keys are not in the Secret ${settings.name}-members. Put the saved Secrets back, or uninstall, delete the claims and start from a backup.`;
    return { kind: 'blocked', message };
  }
  const wanted = podNames(settings.name, set.spec.replicas);
  const problem = step.kind === 'waiting' ? await findStartProblem({ set, wanted, pods: objects, claims }) : null;
  if (problem !== null) return problem;
  const pod = wanted.find((name) => !identities.byPod.has(name));
  if (pod === undefined || !['waiting', 'done', 'evict'].includes(step.kind)) return step;
  const secrets = [settings.identitiesSecret, ...(settings.mayGenerate ? [`${settings.name}-members`] : [])];
  const issued = settings.usesCertManager ? `, and for its certificate in ${pod}-tls` : '';
  return {
    kind: 'failing',
    message: `Waiting for the files of ${pod} in the Secret ${secrets.join(' or ')}${issued}.`,
  };
}

/**
 * Whether later pods should install this pod's release. That is the first ready pod or, in a new cluster, where no pod
 * is ready alone, the first that has installed.
 */
function decidesRelease(pod: Pod, { record }: Round): boolean {
  return pod.isCurrent && (record?.founded == null ? hasInstalled(pod) : pod.isReady);
}

function isRefusal(step: Step, { replicas, wanted }: Facts): boolean {
  return step.kind === 'blocked' || (step.kind === 'scale' && step.replicas > Math.max(replicas, wanted));
}

function statusAfter(step: Step, round: Round, facts: Facts): Status {
  const { set } = round;
  const state = step.kind === 'done' || step.kind === 'blocked' ? step.kind : 'waiting';
  return {
    state,
    observed: versionOf(set),
    change: changeOf(set),
    message: step.message,
    completed: state === 'done' ? String(set.metadata.generation) : '',
    held: facts.held.filter((uid) => step.kind !== 'release' || step.pod.uid !== uid).join(' '),
    refusals: JSON.stringify(refusalsOf(facts)),
    restore: isRestorePending(round) ? 'pending' : '',
    license: round.license.given,
    applied: round.applied,
  };
}

/**
 * Whether the cluster still waits for its backup. Only a cluster that this StatefulSet founds is restored. The first
 * pod's `restore` container becomes ready when it has finished.
 */
function isRestorePending({ settings, record, status, objects }: Round): boolean {
  if (!settings.restores) return false;
  if (record?.founded === null) return true;
  const first = objects.find(({ metadata }) => metadata.name === `${settings.name}-0`);
  return status.restore === 'pending' && (first === undefined || containerOf(first, 'restore')?.ready !== true);
}

/** Publishes an error that keeps the rollout from reading the release, or from taking its step. */
async function publishError(set: StatefulSet, settings: Settings, message: string): Promise<void> {
  const data = { state: 'blocked', message, observed: versionOf(set), change: changeOf(set), completed: '' };
  await update('configmaps', (await openRecord(settings)).metadata, { data });
}

async function publish({ set, stored, record, objects, identities }: Round, status: Status): Promise<void> {
  const text = record && JSON.stringify(record);
  const data: Entries = { ...status, ...identities.access, ...(text !== null && { [RECORD_KEY]: text }) };
  let { metadata } = stored;
  if (status.state === 'done' && stored.data?.['completed'] === '') {
    // A script may be watching for the generation that it applied. The rollout's change of `replicas` has raised the
    // generation by one, so the earlier number is published first.
    const completed = String(Number(status.completed) - 1);
    ({ metadata } = await update<DataObject>('configmaps', metadata, { data: { ...data, completed } }));
  }
  if (Object.entries(data).some(([key, value]) => stored.data?.[key] !== value))
    await update('configmaps', metadata, { data });
  const annotations = {
    'hypersync/record': text === null ? '' : sha256(text),
    'hypersync/volumes': sha256(identities.version + status.restore).slice(0, 16),
  };
  await actions.annotatePods(objects, annotations, changeOf(set));
}
