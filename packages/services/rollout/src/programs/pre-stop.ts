/**
 * @file The preStop hook of a node: `node pre-stop.mjs STATEFULSET`. Kubernetes deletes pods as soon as `replicas` is
 * lowered, so this keeps a member running until the rollout has removed it from the cluster.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpError } from '../https.ts';
import { find, type DataObject, type StatefulSet } from '../kubernetes.ts';
import { isBeyondReplicas, recordIn } from '../record.ts';

const name = process.argv[2]!;
const { POD_NAME: pod, POD_UID: uid } = process.env;

/**
 * Whether the node must keep running. The StatefulSet is read before the ConfigMap, because the rollout marks a pod as
 * held before it restores `replicas`.
 */
async function isNeeded(): Promise<boolean> {
  // configure.ts starts no node without these variables, so there is then no node to keep running.
  if (!pod || !uid) return false;
  const set = await find<StatefulSet>('statefulsets', name);
  if (set === null || set.metadata.deletionTimestamp !== undefined || set.spec.replicas === 0) return false;
  const { data = {} } = (await find<DataObject>('configmaps', `${name}-cluster`)) ?? {};
  // The record may still name an earlier StatefulSet, whose pods this one has adopted.
  const isMember = recordIn(data)?.founded?.members.some(({ id }) => id === pod) === true;
  return (isMember && isBeyondReplicas(name, pod, set.spec.replicas)) || data['held']?.includes(uid) === true;
}

/**
 * Whether to keep waiting after a failure. A 401 or 403 means that the release was uninstalled. Any other failure may
 * be temporary.
 */
const mayBeTemporary = (thrown: unknown): boolean =>
  !(thrown instanceof HttpError && [401, 403].includes(thrown.status));

// If the first check fails for any reason, the node stops, so that an unreachable API server does not block every stop.
let waits = await isNeeded().catch(() => false);
while (waits) {
  await sleep(500);
  waits = await isNeeded().catch(mayBeTemporary);
}
