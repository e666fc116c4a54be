import { expect, it } from 'vitest';
import { CURRENT, readJson } from './harness/checkout.ts';
import { fixture } from './harness/fixture.ts';
import { NAME, renderChart, type Objects } from './harness/kubernetes.ts';
import { isSince040, RELEASES } from './releases.ts';

/** Returns the fields that Kubernetes does not let an upgrade change. */
function immutableFields(objects: Objects): object {
  const { selector, serviceName, podManagementPolicy, volumeClaimTemplates } = objects[`statefulsets/${NAME}`].spec;
  // The API server gives every claim the same apiVersion and kind.
  const claims = volumeClaimTemplates.map((claim: object) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    ...claim,
  }));
  return {
    statefulSet: { selector, serviceName, podManagementPolicy, claims },
    rollout: objects[`deployments/${NAME}-rollout`].spec.selector,
    peers: objects[`services/${NAME}-peers`].spec.clusterIP,
  };
}

it.for(RELEASES.filter(isSince040))('the current chart changes no immutable field of $version', async (release) => {
  const stored = readJson(await fixture(release, 'chart'), 'objects.json') as Objects;
  const current = renderChart(CURRENT);
  expect(immutableFields(current)).toEqual(immutableFields(stored));
  // Helm would delete the ConfigMap that a chart no longer has, or empty the one for which it declares data.
  expect(current[`configmaps/${NAME}-releases`].data).toBeUndefined();
});
