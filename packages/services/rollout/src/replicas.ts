/**
 * @file Works out how many members the operator wants. The chart states its number in an annotation and leaves
 * `spec.replicas` to the rollout, so a tool that keeps applying the manifests never deletes the pod of a member. If
 * something else writes `spec.replicas`, as `kubectl scale` does, that number is wanted until the chart's next change.
 */
import type { StatefulSet } from './kubernetes.ts';
import { changeOf, SETTINGS, type Settings } from './record.ts';

/** The rollout's annotation of the StatefulSet. It is written together with `spec.replicas`, so both always agree. */
export interface Sizing {
  /** The digest of the chart's change for which this sizing was computed. */
  readonly change: string;
  /**
   * Whether the manifests declare `spec.replicas` themselves, as a patched chart or that of an earlier release does.
   */
  readonly isDeclared: boolean;
  readonly wanted: number;
  /** The `spec.replicas` that the rollout has last seen or set, and the StatefulSet's generation at that time. */
  readonly replicas: number;
  readonly generation: number;
}

/** The annotation that holds the {@link Sizing}. */
export const SIZING = 'hypersync/sizing';
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** The value to which Kubernetes resets `spec.replicas` when manifests stop declaring it. */
const DEFAULT_REPLICAS = 1;

/** Returns the annotation as it should be now. */
export function sizingOf(set: StatefulSet, settings: Pick<Settings, 'replicas'>): Sizing {
  const [{ replicas }, { generation = 0 }] = [set.spec, set.metadata];
  const now = { change: changeOf(set), isDeclared: declaresReplicas(set), replicas, generation };
  // Only the rollout writes this annotation, with the result of this function or of `resized`.
  const last = JSON.parse(set.metadata.annotations?.[SIZING] ?? 'null') as Sizing | null;
  // Manifests that declared the field may also have been applied and replaced again while the rollout was not looking.
  const mayHaveDeclared = last !== null && (last.isDeclared || generation > last.generation + 1);
  const isReset = mayHaveDeclared && !now.isDeclared && replicas === DEFAULT_REPLICAS && replicas !== last.replicas;
  if (last?.change !== now.change || isReset) return { ...now, wanted: now.isDeclared ? replicas : settings.replicas };
  return { ...now, wanted: replicas === last.replicas ? last.wanted : replicas };
}

/**
 * Returns the annotation for a change of `spec.replicas` by the rollout. A shrink that had to be undone is tried again
 * only if the chart asks for it, because nothing would show that the operator has given up a `kubectl scale`.
 */
export function resized(sizing: Sizing, replicas: number, settings: Pick<Settings, 'replicas'>): Sizing {
  const isUndone = replicas > sizing.replicas && replicas > sizing.wanted;
  const wanted = isUndone && sizing.wanted !== settings.replicas ? replicas : sizing.wanted;
  return { ...sizing, replicas, wanted, generation: sizing.generation + 1 };
}

function declaresReplicas(set: StatefulSet): boolean {
  const { annotations = {}, managedFields = [] } = set.metadata;
  if (!(SETTINGS in annotations)) return true;
  // The copy counts only if it is current, because a tool that has changed to server-side apply leaves an outdated copy
  // behind. kubectl writes the copy from a manifest that the API server has accepted.
  const applied = JSON.parse(annotations[LAST_APPLIED] ?? 'null') as StatefulSet | null;
  if (applied !== null && changeOf(applied) === changeOf(set)) return 'replicas' in applied.spec;
  return managedFields.some(({ operation, fieldsV1 }) => operation === 'Apply' && fieldsV1?.['f:spec']?.['f:replicas']);
}
