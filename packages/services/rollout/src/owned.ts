/** @file The objects that the rollout creates itself, because they must outlast the Helm release. */
import { ensure, type DataObject } from './kubernetes.ts';
import { labelsOf, type Settings } from './record.ts';

/** The chart's values for the generated objects. */
export type SecretSettings = object;

/** Returns the ConfigMap `<name>-cluster`, which it creates if necessary. */
export function openRecord({ name }: Settings): Promise<DataObject> {
  return ensure('configmaps', `${name}-cluster`, labelsOf(name));
}
