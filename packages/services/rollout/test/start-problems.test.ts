import { expect, it } from 'vitest';
import type { PodObject } from '../src/pods.ts';
import { findStartProblem } from '../src/start-problems.ts';
import { claim } from './fixtures.ts';

const podWith = (status: PodObject['status']): PodObject => ({
  metadata: { name: 'hs-0', uid: 'pod', resourceVersion: '1' },
  spec: { initContainers: [], containers: [] },
  status,
});
const unscheduled = (message: string) =>
  podWith({ conditions: [{ type: 'PodScheduled', status: 'False', lastTransitionTime: '', message }] });
const withFirstContainer = (state: object) =>
  podWith({ initContainerStatuses: [{ name: 'identity', ready: false, restartCount: 0, state }] });
const [UNBOUND, FULL] = [unscheduled('pod has unbound immediate claims'), unscheduled('Insufficient cpu')];
const [MOUNTING, RUNNING] = [withFirstContainer({ waiting: {} }), withFirstContainer({ running: {} })];

it.each([
  ['a quota', null, ['set', 'FailedCreate', 'exceeded quota'], 'failing', 'exceeded quota'],
  ['an unknown class', UNBOUND, ['data-hs-0', 'ProvisioningFailed', '"fats" not found'], 'failing', 'data-hs-0'],
  ['a slow provisioner', UNBOUND, ['data-hs-0', 'ExternalProvisioning', ''], 'waiting', 'unbound'],
  ['full machines', FULL, [], 'failing', 'Insufficient cpu'],
  ['an autoscaler', FULL, ['pod', 'TriggeredScaleUp', ''], 'waiting', 'Insufficient cpu'],
  ['a missing Secret', MOUNTING, ['pod', 'FailedMount', 'secret "license" not found'], 'failing', '"license"'],
  ['a disk on its way', MOUNTING, ['pod', 'FailedAttachVolume', 'Multi-Attach error'], 'waiting', 'Multi-Attach'],
  ['an event of the past', RUNNING, ['pod', 'FailedMount', 'secret "license" not found'], undefined, ''],
])('judges %s', async (_, pod, [owner, reason = '', message = ''], kind, text) => {
  const claims = [claim('data-hs-0', '8Gi', { phase: pod === UNBOUND ? 'Pending' : 'Bound' })];
  const objects = { set: { metadata: { uid: 'set' } }, wanted: ['hs-0'], pods: pod === null ? [] : [pod], claims };
  const problem = await findStartProblem(objects, async (uid) => (uid === owner ? [{ reason, message }] : []));
  expect([problem?.kind, problem?.message ?? '']).toEqual([kind, expect.stringContaining(text)]);
});
