/** @file Makes the members and the pods of one Helm release follow its StatefulSet, one step at a time. */
import * as actions from './actions.ts';
import { currentReports, nextRecord } from './founding.ts';
import { combineJudgements } from './health.ts';
import { disown, find, update, type DataObject, type Entries, type StatefulSet } from './kubernetes.ts';
import { LicenseHandover, type LicenseOutcome } from './license.ts';
import { MemberChange } from './member-change.ts';
import { changeMembers, type MemberApi } from './members.ts';
import { isSuperseded, Observer, type Observation } from './observer.ts';
import { openRecord } from './owned.ts';
import { budgetOf, planStep, refusalsOf, surplusOf, type Facts, type Step } from './plan.ts';
import { containerOf, hasInstalled, type Pod } from './pods.ts';
import {
  changeOf,
  ordinalOf,
  podNames,
  RECORD_KEY,
  recordIn,
  settingsOf,
  sha256,
  versionOf,
  type ClusterRecord,
  type Settings,
  type Status,
} from './record.ts';
import { resized, sizingOf, type Sizing } from './replicas.ts';

/** Everything that one step has read. */
interface Round extends Observation {
  readonly set: StatefulSet;
  readonly settings: Settings;
  readonly sizing: Sizing;
  readonly stored: DataObject;
  readonly status: Partial<Status>;
  readonly record: ClusterRecord | null;
  readonly license: LicenseOutcome;
}

/** The controller of one release. Call `step` in a loop. */
export class Rollout {
  readonly #name: string;
  readonly #observer = new Observer();
  readonly #change = new MemberChange();
  readonly #license = new LicenseHandover();
  #surplus = { count: 0, since: 0 };
  /** A fingerprint of the cluster's state. When it changes, a refused change of members is tried again at once. */
  #circumstances = '';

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
    await disown('statefulsets', set);

    const { running } = this.#change;
    const read = await this.#read(set, settings);
    const license = await this.#license.give(read.identities.license, this.#readyApis(read), read.status.license ?? '');
    const round = { ...read, license };
    const facts = this.#gatherFacts(round);
    const step: Step =
      running === null
        ? await waitIfPodCannotStart(planStep(facts), round)
        : { kind: 'waiting', message: running.message };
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
    return step;
  }

  async #read(set: StatefulSet, settings: Settings): Promise<Omit<Round, 'license'>> {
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
    const record = nextRecord(known, { owner, replicas: wanted, candidates, pods: observed.pods });
    return { ...observed, set, settings, sizing, stored, record, status };
  }

  #readyApis({ record, pods }: Pick<Round, 'record' | 'pods'>): readonly MemberApi[] {
    const ready = currentReports(pods, record?.founded ?? null).flatMap(({ node, isReady }) => (isReady ? node : []));
    return pods.filter(({ id }) => ready.includes(id)).map((pod) => this.#observer.apiOf(pod));
  }

  #gatherFacts({ settings, sizing, stored, status, record, pods, identities, license }: Round): Facts {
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
    const circumstances = JSON.stringify([wanted, founded?.epoch, health.up, pods.map(({ uid }) => uid)]);
    if (circumstances !== this.#circumstances) this.#change.reset();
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
      generated,
      license: license.problem,
    };
  }

  async #take(step: Step, { settings, status, record, pods }: Round): Promise<void> {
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
    }
  }
}

/**
 * Replaces a step with a wait if a new pod could not start: because it has no identity, or because the rollout's own
 * pod has not started with the new image or security context.
 */
async function waitIfPodCannotStart(step: Step, { set, settings, identities }: Round): Promise<Step> {
  if (step.kind === 'evict' && (await isSuperseded(settings.name)))
    return {
      kind: 'waiting',
      message: `No pod is replaced until the new one of deployment/${settings.name}-rollout runs.`,
    };
  const pod = podNames(settings.name, set.spec.replicas).find((name) => !identities.byPod.has(name));
  if (pod === undefined || !['waiting', 'done', 'evict'].includes(step.kind)) return step;
  const secrets = [settings.identitiesSecret, ...(settings.mayGenerate ? [`${settings.name}-members`] : [])];
  return { kind: 'waiting', message: `Waiting for the files of ${pod} in the Secret ${secrets.join(' or ')}.` };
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
  const { set, status } = round;
  const state = step.kind === 'done' || step.kind === 'blocked' ? step.kind : 'waiting';
  const observed = versionOf(set);
  return {
    state,
    observed,
    change: changeOf(set),
    message: step.message,
    since: (state === status.state && observed === status.observed && status.since) || new Date().toISOString(),
    completed: state === 'done' ? String(set.metadata.generation) : '',
    held: facts.held.filter((uid) => step.kind !== 'release' || step.pod.uid !== uid).join(' '),
    refusals: JSON.stringify(refusalsOf(facts)),
    restore: isRestorePending(round) ? 'pending' : '',
    license: round.license.given,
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

async function publish({ stored, record, objects, identities }: Round, status: Status): Promise<void> {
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
  await actions.annotatePods(objects, {
    'hypersync/record': text === null ? '' : sha256(text),
    'hypersync/volumes': sha256(identities.version + status.restore).slice(0, 16),
  });
}
