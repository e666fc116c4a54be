/** @file Makes the members and the pods of one release follow its StatefulSet, one step at a time. */
import * as actions from './actions.ts';
import { currentReports, nextRecord } from './founding.ts';
import { judgeHealth } from './health.ts';
import { disown, ensure, find, update, type DataObject, type Entries, type StatefulSet } from './kubernetes.ts';
import { MemberChange } from './member-change.ts';
import { changeMembers } from './members.ts';
import { isSuperseded, Observer, type Observation } from './observer.ts';
import { budgetOf, planStep, refusalsOf, surplusOf, type Facts, type Step } from './plan.ts';
import { containerOf } from './pods.ts';
import {
  labelsOf,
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

/** Everything that one step has read. */
interface Round extends Observation {
  readonly set: StatefulSet;
  readonly settings: Settings;
  readonly stored: DataObject;
  readonly status: Partial<Status>;
  readonly record: ClusterRecord | null;
}

export class Rollout {
  readonly #name: string;
  readonly #observer = new Observer();
  readonly #change = new MemberChange();
  #surplus = { count: 0, since: 0 };
  /** Describes the cluster, so that a refused change of members is tried again at once when it differs. */
  #circumstances = '';

  constructor(name: string) {
    this.#name = name;
  }

  /** Takes at most one step. What must outlast this process is in the ConfigMap before the step is taken. */
  async step(): Promise<Step> {
    const set = await find<StatefulSet>('statefulsets', this.#name);
    const settings = set && settingsOf(set);
    if (set === null || settings === null || set.status.observedGeneration !== set.metadata.generation)
      return { kind: 'waiting', message: 'Waiting for the StatefulSet.' };
    if (set.spec.updateStrategy.type !== 'OnDelete') {
      // See templates/_strategy.tpl.
      await actions.changeStatefulSet(set, { updateStrategy: { type: 'OnDelete', rollingUpdate: null } });
      return { kind: 'waiting', message: 'Changed the update strategy to OnDelete.' };
    }
    await disown('statefulsets', set.metadata);

    const { running } = this.#change;
    const round = await this.#read(set, settings);
    const facts = this.#judge(round);
    const step: Step =
      running === null ? await reconsider(planStep(facts), round) : { kind: 'waiting', message: running.message };
    await actions.setBudget(this.#name, budgetOf(facts, (running ?? step).kind === 'add'));
    const current = round.objects[round.pods.findIndex(({ isCurrent, isReady }) => isCurrent && isReady)];
    if (current !== undefined && round.status.state !== 'done') await actions.recordRelease(this.#name, current);
    await publish(round, statusAfter(step, round, facts));
    await this.#take(step, round);
    if (step.message !== round.status.message && step.kind !== 'waiting')
      await actions.recordEvent(
        set,
        step.kind === 'blocked' || step.kind === 'scale' ? 'Warning' : 'Normal',
        step.message,
      );
    return step;
  }

  async #read(set: StatefulSet, settings: Settings): Promise<Round> {
    const { replicas } = set.spec;
    const owner = set.metadata.uid;
    const stored = await ensure('configmaps', `${this.#name}-cluster`, labelsOf(this.#name));
    const known = recordIn(stored.data);
    const isFounded = known?.owner === owner && known.founded !== null;
    const observed = await this.#observer.observe(set, settings, isFounded, stored.data ?? {});
    const candidates = podNames(this.#name, replicas).flatMap(
      (pod) => observed.identities.byPod.get(pod)?.member ?? [],
    );
    const record = nextRecord(known, { owner, replicas, candidates, pods: observed.pods });
    return { ...observed, set, settings, stored, record, status: stored.data ?? {} };
  }

  #judge({ set, settings, status, record, pods, identities }: Round): Facts {
    const { replicas } = set.spec;
    const wanted = status.raised === `${settings.replicas} ${replicas}` ? settings.replicas : replicas;
    const founded = record?.founded ?? null;
    const members = founded?.members.map(({ id }) => id) ?? [];
    const surplus = surplusOf(this.#name, members, replicas);
    // The members that stay may need the removed ones until they have entered the next epoch.
    const isRemoving = this.#change.running?.kind === 'remove';
    const held = pods
      .filter(({ id, isGuarded }) => isGuarded && (isRemoving || members.includes(id)))
      .filter(({ id, uid, isTerminating }) => surplus.includes(id) || (isTerminating && status.held?.includes(uid)))
      .map(({ uid }) => uid);
    const isStopping = (id: string): boolean => {
      const pod = pods.find((one) => one.id === id);
      if (pod === undefined) return ordinalOf(this.#name, id) >= 0;
      return pod.node !== 'running' || (pod.isTerminating && !held.includes(pod.uid));
    };
    const health = judgeHealth(members, currentReports(pods, founded), pods, isStopping);

    if (surplus.length !== this.#surplus.count) this.#surplus = { count: surplus.length, since: performance.now() };
    const circumstances = JSON.stringify([wanted, founded?.epoch, health.up, pods.map(({ uid }) => uid)]);
    if (circumstances !== this.#circumstances) this.#change.reset();
    this.#circumstances = circumstances;
    const surplusSeconds = (performance.now() - this.#surplus.since) / 1000;
    const [{ refusal }, { generated }] = [this.#change, identities];
    return { settings, replicas, wanted, pods, health, held, surplusSeconds, refusal, generated };
  }

  async #take(step: Step, { set, settings, status, record, pods }: Round): Promise<void> {
    if (step.kind === 'delete') await actions.deletePod(step.pod);
    else if (step.kind === 'revoke') await this.#observer.revoke(this.#name, step.ids);
    else if (step.kind === 'evict') await actions.evictPod(step.pod);
    else if (step.kind === 'scale') await actions.changeStatefulSet(set, { replicas: step.replicas });
    else if (step.kind === 'done' && status.state !== 'done') await actions.deleteFailedJob(settings.job);
    else if (step.kind === 'add' || step.kind === 'remove') {
      const { candidates, founded } = record!;
      const ready = currentReports(pods, founded).flatMap(({ node, isReady }) => (isReady ? node : []));
      const apis = pods.filter(({ id }) => ready.includes(id)).map((pod) => this.#observer.apiOf(pod));
      const add = candidates.filter(({ id }) => step.kind === 'add' && id === step.id);
      const remove = step.kind === 'remove' ? [step.id] : [];
      void this.#change.run(step, () => changeMembers(apis, founded!, { add, remove }));
    }
  }
}

/**
 * Takes no member down for a pod that could not start: one without an identity, or with an image or a security context
 * with which the rollout's own pod has not started.
 */
async function reconsider(step: Step, { set, settings, identities }: Round): Promise<Step> {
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

function statusAfter(step: Step, round: Round, facts: Facts): Status {
  const { set, settings, status } = round;
  const state = step.kind === 'done' || step.kind === 'blocked' ? step.kind : 'waiting';
  const observed = versionOf(set);
  const replicas = Math.max(facts.replicas, step.kind === 'scale' ? step.replicas : 0);
  return {
    state,
    observed,
    message: step.message,
    since: (state === status.state && observed === status.observed && status.since) || new Date().toISOString(),
    completed: state === 'done' ? String(set.metadata.generation) : '',
    held: facts.held.filter((uid) => step.kind !== 'release' || step.pod.uid !== uid).join(' '),
    // Only the chart's number is applied later. Nothing would show that a `kubectl scale` has been taken back.
    raised: replicas > facts.wanted && facts.wanted === settings.replicas ? `${facts.wanted} ${replicas}` : '',
    refusals: JSON.stringify(refusalsOf(facts)),
    restore: isRestorePending(round) ? 'pending' : '',
  };
}

/** Only a cluster that this StatefulSet founds is restored. The first pod's container is ready once it has done so. */
function isRestorePending({ settings, record, status, objects }: Round): boolean {
  if (!settings.restores) return false;
  if (record?.founded === null) return true;
  const first = objects.find(({ metadata }) => metadata.name === `${settings.name}-0`);
  return status.restore === 'pending' && (first === undefined || containerOf(first, 'restore')?.ready !== true);
}

async function publish({ stored, record, objects, identities }: Round, status: Status): Promise<void> {
  const text = record && JSON.stringify(record);
  const data: Entries = { ...status, ...identities.access, ...(text !== null && { [RECORD_KEY]: text }) };
  if (Object.entries(data).some(([key, value]) => stored.data?.[key] !== value))
    await update('configmaps', stored.metadata, { data });
  await actions.annotatePods(objects, {
    'hypersync/record': text === null ? '' : sha256(text),
    'hypersync/volumes': sha256(identities.version + status.restore).slice(0, 16),
  });
}
