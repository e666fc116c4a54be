import { expect, it } from 'vitest';
import type { StatefulSet } from '../src/kubernetes.ts';
import { resized, SIZING, sizingOf, type Sizing } from '../src/replicas.ts';

const CHART = { replicas: 3 };
const LAST: Sizing = { change: 'a', isDeclared: false, wanted: 3, replicas: 3, generation: 1 };
const DECLARED: Sizing = { ...LAST, isDeclared: true };
const APPLIED = { managedFields: [{ operation: 'Apply', fieldsV1: { 'f:spec': { 'f:replicas': {} } } }] };
const lastApplied = (change: string) => ({
  'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({
    metadata: { annotations: { 'hypersync/change': change } },
    spec: { replicas: 5 },
  }),
});

function wanted(replicas: number, last: Sizing | null, more: object = {}, metadata: object = {}): number {
  const annotations = { 'hypersync/change': 'a', 'hypersync/desired': '{}', [SIZING]: JSON.stringify(last), ...more };
  return sizingOf(
    { metadata: { annotations, generation: 2, ...metadata }, spec: { replicas } } as unknown as StatefulSet,
    CHART,
  ).wanted;
}

it("wants the chart's number in a new StatefulSet, and while the rollout keeps more pods", () => {
  expect(wanted(1, null)).toBe(3);
  expect(wanted(4, { ...LAST, replicas: 4 })).toBe(3);
});

it("follows kubectl scale until the chart's next change", () => {
  expect([0, 1, 5].map((replicas) => wanted(replicas, LAST))).toEqual([0, 1, 5]);
  const scaled = { ...LAST, wanted: 5, replicas: 5 };
  expect(wanted(5, scaled)).toBe(5);
  expect(wanted(5, scaled, { 'hypersync/change': 'b' })).toBe(3);
});

it('follows manifests that declare the replicas, with either kind of apply', () => {
  expect(wanted(5, null, {}, APPLIED)).toBe(5);
  expect(wanted(5, null, lastApplied('a'))).toBe(5);
  expect(wanted(5, null, lastApplied('outdated'))).toBe(3);
  expect(wanted(5, null, {}, { annotations: { 'hypersync/rollout': '{}' } })).toBe(5);
});

it("does not take Kubernetes' default for a request when the manifests stop declaring the replicas", () => {
  expect(wanted(1, DECLARED)).toBe(3);
  expect(wanted(1, LAST, {}, { generation: 3 })).toBe(3);
  expect(wanted(1, DECLARED, {}, APPLIED)).toBe(1);
});

it('tries a shrink that it has undone again only if the chart asks for it', () => {
  expect(resized(LAST, 4, CHART).wanted).toBe(3);
  expect(resized({ ...LAST, wanted: 2, replicas: 2 }, 4, CHART).wanted).toBe(4);
  expect(resized({ ...LAST, wanted: 2, replicas: 5 }, 4, CHART).wanted).toBe(2);
});
