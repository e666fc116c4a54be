/** @file Reduces a pod to what the rollout needs to know. */
import type { Entries, Metadata } from './kubernetes.ts';
import type { Answer } from './members.ts';
import { FIRST_CHANGE, type Obstacle } from './record.ts';

interface ContainerState {
  readonly running?: object;
  readonly waiting?: { readonly reason?: string; readonly message?: string };
  readonly terminated?: { readonly exitCode: number; readonly reason?: string; readonly message?: string };
}

interface ContainerStatus {
  readonly name: string;
  readonly ready: boolean;
  readonly restartCount: number;
  readonly state: ContainerState;
  readonly lastState?: ContainerState;
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly lastTransitionTime: string;
  readonly message?: string;
}

interface Variable {
  readonly name: string;
  readonly valueFrom?: { readonly configMapKeyRef?: { readonly key: string } };
}

/** The fields of a Kubernetes pod that the rollout reads. */
export interface PodObject {
  readonly metadata: Metadata;
  readonly spec: {
    readonly initContainers: readonly { readonly env?: readonly Variable[] }[];
    readonly containers: readonly { readonly name: string; readonly lifecycle?: object }[];
  };
  readonly status: {
    readonly podIP?: string;
    readonly conditions?: readonly Condition[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
  };
}

/** A pod and its node, as the planner sees them. */
export interface Pod {
  readonly name: string;
  readonly uid: string;
  /** The ID of its node. */
  readonly id: string;
  readonly answer: Answer;
  readonly isCurrent: boolean;
  /** Whether it was created before the chart's last change, which may have removed the cause of its failure. */
  readonly predatesChange: boolean;
  readonly isTerminating: boolean;
  readonly isReady: boolean;
  /** How long the pod's readiness has stayed the same. */
  readonly steadySeconds: number;
  /**
   * Whether the pod may have been ready at some time. Kubernetes does not record that, but readiness that has changed
   * since the pod was initialized implies it. An initialized pod without a `Ready` condition also counts, because the
   * rollout must not take a pod that has served for an unused one.
   */
  readonly wasReady: boolean;
  /** Whether its data volume was empty when it started. */
  readonly wasBlank: boolean;
  /**
   * Whether the pod has the preStop hook that keeps its node running until the member is removed. Pods of earlier
   * charts do not.
   */
  readonly isGuarded: boolean;
  readonly node: 'not-started' | 'running' | 'stopped' | 'crashing';
  readonly restarts: number;
  /** Why a container keeps failing, or null. */
  readonly failure: Obstacle | null;
  /** Why it is not scheduled or not ready, in the words of Kubernetes. */
  readonly delay: string | null;
}

interface Wanted {
  readonly revision: string | undefined;
  readonly change: string;
  readonly startDigest: string | undefined;
}

/** The restarts after which a container counts as crashing. */
const CRASHES = 2;
/** The exit codes for an unreachable server and for another temporary failure. */
const TEMPORARY_EXITS = [69, 75];

/** Combines a pod with its node's answer. The pod is current if it has the wanted revision and start files. */
export function describePod(pod: PodObject, answer: Answer, wanted: Wanted, now: number): Pod {
  const { name, uid, labels, annotations, deletionTimestamp } = pod.metadata;
  const condition = (type: string): Condition | undefined => pod.status.conditions?.find((one) => one.type === type);
  // A condition that Kubernetes has not reported yet counts as having changed just now.
  const changedAt = (type: string): number => Date.parse(condition(type)?.lastTransitionTime ?? '') || now;
  const [volume, digest] = resultOf(pod, 'identity')?.split(' ') ?? [];
  const hasOldFiles = digest !== undefined && wanted.startDigest !== undefined && digest !== wanted.startDigest;
  return {
    name,
    uid,
    answer,
    id: answer.kind === 'report' ? answer.report.node : name,
    isCurrent: labels?.['controller-revision-hash'] === wanted.revision && !hasOldFiles,
    predatesChange: (annotations?.[FIRST_CHANGE] ?? wanted.change) !== wanted.change,
    isTerminating: deletionTimestamp !== undefined,
    isReady: condition('Ready')?.status === 'True',
    steadySeconds: (now - changedAt('Ready')) / 1000,
    wasReady: changedAt('Ready') > changedAt('Initialized'),
    wasBlank: volume === 'blank',
    isGuarded: pod.spec.containers.some((one) => one.name === 'node' && one.lifecycle !== undefined),
    node: nodeStateOf(pod),
    restarts: containerOf(pod, 'node')?.restartCount ?? 0,
    failure:
      containersOf(pod)
        .map(failureOf)
        .find((failure) => failure !== null) ?? null,
    delay: ['PodScheduled', 'Initialized', 'Ready'].map((type) => condition(type)?.message).find(Boolean) ?? null,
  };
}

/** Whether the pod's init containers, which install the release, have succeeded. */
export const hasInstalled = ({ node }: Pod): boolean => node !== 'not-started';

export function containerOf(pod: PodObject, name: string): ContainerStatus | undefined {
  return containersOf(pod).find((container) => container.name === name);
}

/** Returns the state of the container that runs the node. */
export function nodeStateOf(pod: PodObject): Pod['node'] {
  const node = containerOf(pod, 'node');
  if (node?.state.running !== undefined) return 'running';
  if (node === undefined || lastExitOf(node) === undefined) return 'not-started';
  return node.restartCount >= CRASHES ? 'crashing' : 'stopped';
}

/**
 * Returns the release that a pod has installed, under each of its keys in templates/releases.yaml. An older image
 * reports no release.
 */
export function releaseOf(pod: PodObject): Entries {
  const release = resultOf(pod, 'install') ?? '';
  const keys = pod.spec.initContainers
    .flatMap(({ env = [] }) => env)
    .filter(({ name }) => name === 'HYPERSYNC_REVISION_RELEASE' || name === 'HYPERSYNC_CLUSTER_RELEASE')
    .flatMap(({ valueFrom }) => valueFrom?.configMapKeyRef?.key ?? []);
  return /^\d+$/.test(release) ? Object.fromEntries(keys.map((key) => [key, release])) : {};
}

function containersOf({ status }: PodObject): readonly ContainerStatus[] {
  return [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
}

/** Returns the termination message of an init container, or null unless the container has succeeded. */
function resultOf(pod: PodObject, container: string): string | null {
  const { exitCode, message = '' } = containerOf(pod, container)?.state.terminated ?? {};
  return exitCode === 0 ? message.trim() : null;
}

const lastExitOf = ({ state, lastState }: ContainerStatus): ContainerState['terminated'] =>
  state.terminated ?? lastState?.terminated;

function failureOf(container: ContainerStatus): Obstacle | null {
  const { name, state, restartCount, ready } = container;
  const { reason = '', message = reason } = state.waiting ?? {};
  if (/Image|Error/.test(reason)) return { kind: 'failing', message: `its container ${name} cannot start: ${message}` };
  const exit = lastExitOf(container);
  if (ready || restartCount < CRASHES || exit === undefined || exit.exitCode === 0) return null;
  // The message is the end of the container's log.
  const parts = (exit.message ?? '').split(/^(?=error\b)/im);
  const error = parts.findLast((part) => /^error\b/i.test(part))?.replaceAll(/\s+/g, ' ');
  // A container that runs again may be about to succeed.
  const mayPass = state.running !== undefined || TEMPORARY_EXITS.includes(exit.exitCode);
  const said = error?.trim().slice(0, 1000) ?? `${exit.reason} ${exit.message?.trim().split('\n').at(-1) ?? ''}`.trim();
  return {
    kind: mayPass ? 'failing' : 'blocked',
    message: `its container ${name} exits with ${exit.exitCode}: ${said}`,
  };
}
