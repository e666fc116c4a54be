/**
 * @file The preStop hook of a node: `node pre-stop.mjs STATEFULSET`. Kubernetes deletes pods as soon as `replicas` is
 * lowered, so this keeps a member running until the rollout has removed it from the cluster.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpError } from '../https.ts';
import { find, type DataObject, type StatefulSet } from '../kubernetes.ts';
import { ordinalOf, recordIn } from '../record.ts';

const name = process.argv[2]!;
const { POD_NAME: pod = '', POD_UID: uid = '' } = process.env;

/** The rollout holds a pod before it restores `replicas`, so the StatefulSet is read first. */
async function isNeeded(): Promise<boolean> {
  const set = await find<StatefulSet>('statefulsets', name);
  if (set === null || set.metadata.deletionTimestamp !== undefined || set.spec.replicas === 0) return false;
  const { data = {} } = (await find<DataObject>('configmaps', `${name}-cluster`)) ?? {};
  const record = recordIn(data);
  const isMember = record?.owner === set.metadata.uid && record.founded?.members.some(({ id }) => id === pod) === true;
  return (isMember && ordinalOf(name, pod) >= set.spec.replicas) || data['held']?.includes(uid) === true;
}

/** The account loses its rights when the release is uninstalled. Any other failure changes nothing. */
const isPassing = (thrown: unknown): boolean => !(thrown instanceof HttpError && [401, 403].includes(thrown.status));

let waits = await isNeeded().catch(() => false);
while (waits) {
  await sleep(500);
  waits = await isNeeded().catch(isPassing);
}
