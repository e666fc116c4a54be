/** @file The changes that the rollout makes to Kubernetes objects. */
import {
  call,
  disown,
  find,
  namespace,
  patch,
  update,
  type DataObject,
  type Entries,
  type Metadata,
  type StatefulSet,
} from './kubernetes.ts';
import { releaseOf, type Pod, type PodObject } from './pods.ts';
import { FIRST_CHANGE } from './record.ts';
import { SIZING, type Sizing } from './replicas.ts';

interface Budget {
  readonly metadata: Metadata;
  readonly spec: { readonly maxUnavailable?: number | string; readonly minAvailable?: number | string };
}

/**
 * Returns the options for replacing a pod. The grace period is short, because the pod does not wait to be removed from
 * the cluster.
 */
const deleteOptions = ({ uid }: Pod): object => ({ preconditions: { uid }, gracePeriodSeconds: 30 });

export async function deletePod(pod: Pod): Promise<void> {
  await call('DELETE', 'pods', `/${pod.name}`, deleteOptions(pod));
}

/**
 * Evicts a pod. The API server checks an eviction against the disruption budget, so a rollout and a node drain cannot
 * each take a pod.
 */
export async function evictPod(pod: Pod): Promise<void> {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod.name } };
  await call('POST', 'pods', `/${pod.name}/eviction`, { ...eviction, deleteOptions: deleteOptions(pod) });
}

/** Sets the update strategy to `OnDelete`, so that only the rollout replaces pods. See templates/_strategy.tpl. */
export async function stopRollingUpdates({ metadata }: StatefulSet): Promise<void> {
  const spec = { updateStrategy: { type: 'OnDelete', rollingUpdate: null } };
  await disown('statefulsets', await update<StatefulSet>('statefulsets', metadata, { spec }));
}

/** Stores the sizing and its number of replicas, unless the StatefulSet has them already. */
export async function setSizing({ metadata }: StatefulSet, sizing: Sizing): Promise<void> {
  const text = JSON.stringify(sizing);
  if (metadata.annotations?.[SIZING] === text) return;
  const changes = { metadata: { annotations: { [SIZING]: text } }, spec: { replicas: sizing.replicas } };
  await disown('statefulsets', await update<StatefulSet>('statefulsets', metadata, changes));
}

/** Sets the disruption budget, unless the operator has removed the budget or given it a `minAvailable`. */
export async function setBudget(name: string, maxUnavailable: number): Promise<void> {
  let budget = await find<Budget>('poddisruptionbudgets', name);
  if (budget === null || budget.spec.minAvailable !== undefined) return;
  if (budget.spec.maxUnavailable !== maxUnavailable)
    budget = await patch<Budget>('poddisruptionbudgets', name, { spec: { maxUnavailable } });
  await disown('poddisruptionbudgets', budget);
}

/**
 * Annotates pods. A changed annotation makes the kubelet update the pod's mounted Secrets and ConfigMaps at once,
 * instead of within minutes.
 */
export async function annotatePods(pods: readonly PodObject[], changed: Entries, change: string): Promise<void> {
  for (const { metadata } of pods) {
    const annotations = { ...changed, [FIRST_CHANGE]: metadata.annotations?.[FIRST_CHANGE] ?? change };
    const isAnnotated = Object.entries(annotations).every(([key, value]) => metadata.annotations?.[key] === value);
    if (isAnnotated || metadata.deletionTimestamp !== undefined) continue;
    await patch('pods', metadata.name, { metadata: { uid: metadata.uid, annotations } });
  }
}

/** Records the release of a current pod, so that later pods install the same; see templates/releases.yaml. */
export async function recordRelease(name: string, pod: PodObject): Promise<void> {
  const { data = {} } = await call<DataObject>('GET', 'configmaps', `/${name}-releases`);
  const added = Object.entries(releaseOf(pod)).filter(([key]) => !(key in data));
  if (added.length > 0) await patch('configmaps', `${name}-releases`, { data: Object.fromEntries(added) });
}

/**
 * Deletes the chart's Job if it has failed. A Job runs only once, so Helm would otherwise report the failure again
 * after its cause is gone.
 */
export async function deleteFailedJob(name: string): Promise<void> {
  type Job = { readonly status: { readonly conditions?: readonly { readonly type: string }[] } };
  const job = await find<Job>('jobs', name);
  if (job?.status.conditions?.some(({ type }) => type === 'Failed') === true)
    await call('DELETE', 'jobs', `/${name}`, { propagationPolicy: 'Background' });
}

/** Adds a line to `kubectl describe statefulset`. */
export async function recordEvent(
  { metadata }: StatefulSet,
  type: 'Normal' | 'Warning',
  message: string,
): Promise<void> {
  const { name, uid } = metadata;
  const now = new Date().toISOString();
  await call('POST', 'events', '', {
    metadata: { generateName: `${name}-` },
    involvedObject: { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace: namespace(), name, uid },
    source: { component: 'hypersync-rollout' },
    reason: 'Rollout',
    type,
    message,
    firstTimestamp: now,
    lastTimestamp: now,
  });
}
