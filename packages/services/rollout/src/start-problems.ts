/** @file Finds out from Kubernetes' events why a pod has not been created, scheduled or started. */
import { call, type Metadata } from './kubernetes.ts';
import type { PodObject } from './pods.ts';
import type { Obstacle } from './record.ts';
import type { Claim } from './volumes.ts';

/** The fields of an Event that the rollout reads. */
export interface KubernetesEvent {
  readonly reason: string;
  readonly message: string;
  readonly lastTimestamp?: string | null;
}

/** The objects of a release. */
export interface ReleaseObjects {
  readonly set: { readonly metadata: Pick<Metadata, 'uid'> };
  /** The names of the pods that should exist. */
  readonly wanted: readonly string[];
  readonly pods: readonly PodObject[];
  readonly claims: readonly Claim[];
}

type EventsOf = (uid: string) => Promise<readonly KubernetesEvent[]>;
type Said = (object: ReleaseObjects['set'], ...reasons: string[]) => Promise<string | undefined>;

async function listEvents(uid: string): Promise<readonly KubernetesEvent[]> {
  const query = `?fieldSelector=involvedObject.uid=${uid}`;
  return (await call<{ readonly items: readonly KubernetesEvent[] }>('GET', 'events', query)).items;
}

/** Returns what Kubernetes reports about the first pod that it cannot start, or null if it reports nothing. */
export async function findStartProblem(
  { set, wanted, pods, claims }: ReleaseObjects,
  eventsOf: EventsOf = listEvents,
): Promise<Obstacle | null> {
  const said: Said = async ({ metadata }, ...reasons) =>
    (await eventsOf(metadata.uid))
      .filter(({ reason }) => reasons.includes(reason))
      .toSorted((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''))
      .at(-1)?.message;

  for (const name of wanted) {
    const pod = pods.find(({ metadata }) => metadata.name === name);
    const unbound = claims.filter(({ metadata, status }) => metadata.name.endsWith(name) && status.phase === 'Pending');
    const problem =
      pod === undefined ? failing(await said(set, 'FailedCreate')) : await problemOfPod(pod, unbound, said);
    if (problem !== null) return { ...problem, message: `Kubernetes cannot start ${name}: ${problem.message}` };
  }
  return null;
}

const failing = (message: string | undefined): Obstacle | null =>
  message === undefined ? null : { kind: 'failing', message };

async function problemOfPod(pod: PodObject, unbound: readonly Claim[], said: Said): Promise<Obstacle | null> {
  const { conditions = [], initContainerStatuses: [first] = [] } = pod.status;
  const hasStarted = first !== undefined && (first.state.waiting === undefined || first.restartCount > 0);
  if (hasStarted || pod.metadata.deletionTimestamp !== undefined) return null;
  for (const claim of unbound) {
    const message = await said(claim, 'ProvisioningFailed', 'FailedBinding');
    if (message !== undefined) return failing(`its claim ${claim.metadata.name} has no volume: ${message}`);
  }
  const scheduling = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  if (scheduling?.message !== undefined) {
    // A provisioner or an autoscaler may take minutes.
    const isUnderWay =
      scheduling.message.includes('unbound immediate') ||
      (await said(pod, 'TriggeredScaleUp', 'Nominated')) !== undefined;
    return { kind: isUnderWay ? 'waiting' : 'failing', message: scheduling.message };
  }
  const message = await said(pod, 'FailedMount', 'FailedAttachVolume', 'FailedCreatePodSandBox');
  if (message === undefined) return null;
  // Moving a disk between machines also takes minutes, but a missing Secret or ConfigMap does not come by itself.
  return { kind: /(secret|configmap) ".*" not found|non-existent/.test(message) ? 'failing' : 'waiting', message };
}
