/** @file Installs a release's Helm chart on the stand-in for Kubernetes, and keeps the resulting objects. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Run } from '../../e2e/harness/vendor.ts';
import { checkOut } from '../harness/checkout.ts';
import { NAME, podsIn, renderChart, runRolloutStep } from '../harness/kubernetes.ts';
import type { Release } from '../releases.ts';

const REVISION = `${NAME}-first`;

export async function writeChart(release: Release, directory: string): Promise<void> {
  const checkout = await checkOut(release);
  const objects = renderChart(checkout);
  for (const object of Object.values(objects)) if (object.kind === 'Job') object.status = {};
  const set = objects[`statefulsets/${NAME}`];
  // A chart that leaves the replicas to its rollout declares none.
  set.spec.replicas ??= 3;
  Object.assign(set.metadata, { uid: 'uid-of-the-set', generation: 1 });
  set.status = { observedGeneration: 1, updateRevision: REVISION };
  for (let i = 0; i < set.spec.replicas; i++) objects[`pods/${NAME}-${i}`] = blankPod(set, `${NAME}-${i}`);

  // The first step issues the identities and chooses the founders, and the second finds their cluster.
  await runRolloutStep(checkout, objects);
  for (const pod of podsIn(objects)) pod.status = readyStatus(pod);
  const step = await runRolloutStep(checkout, objects);
  assert.equal(step.kind, 'done', step.message);
  writeFileSync(join(directory, 'objects.json'), JSON.stringify(objects, null, 2));
  writeFileSync(join(directory, 'written-at'), new Date().toISOString());
}

function finished(name: string, message: string): object {
  return { name, ready: true, restartCount: 0, state: { terminated: { exitCode: 0, message } } };
}

function blankPod({ metadata: owner, spec: { template } }: Run['json'], name: string): object {
  const labels = { ...template.metadata.labels, 'controller-revision-hash': REVISION };
  return {
    metadata: { ...template.metadata, name, uid: `uid-of-${name}`, labels, ownerReferences: [{ uid: owner.uid }] },
    spec: template.spec,
    status: { initContainerStatuses: [finished('identity', 'blank'), finished('install', '1')] },
  };
}

function readyStatus({ metadata, status }: Run['json']): object {
  return {
    ...status,
    podIP: metadata.name,
    containerStatuses: [{ name: 'node', ready: true, restartCount: 0, state: { running: {} } }],
    conditions: [
      { type: 'Initialized', status: 'True', lastTransitionTime: '2020-01-01T00:00:00Z' },
      { type: 'Ready', status: 'True', lastTransitionTime: '2020-01-01T00:01:00Z' },
    ],
  };
}
