/** @file Has the API server validate rendered charts in the namespace `default`, without creating anything. */
import { expect } from 'vitest';
import { REGISTRY_VALUES } from '../../deployment/test/programs.ts';
import type { Cluster } from './harness/cluster.ts';

/** Fails on an unknown field, and on a warning about Pod Security or a deprecated API. */
const VALIDATE = 'kubectl create --dry-run=server --validate=strict --warnings-as-errors --filename -';

/** The API server accepts a chart with these values. The chart's path is relative to the work folder. */
export async function checkChartIsValid(cluster: Cluster, chart: string, values: object): Promise<void> {
  await cluster.run(`helm template checked ${chart} --values - | ${VALIDATE}`, { input: JSON.stringify(values) });
}

/** The API server accepts every object of the registry's chart, although it refuses an unrestricted Deployment. */
export async function checkRegistryChart(cluster: Cluster): Promise<void> {
  const unrestricted = 'kubectl create deployment plain --image none --dry-run=client --output yaml';
  await expect(cluster.run(`${unrestricted} | ${VALIDATE}`)).rejects.toThrow('would violate PodSecurity');
  await checkChartIsValid(cluster, 'deployment/registry/helm', REGISTRY_VALUES);
}

/** The Kustomize overlay spreads the chart's pods over zones, and the API server accepts the result. */
export async function checkKustomizeOverlay(cluster: Cluster, values: object = {}): Promise<void> {
  const selector = '{.spec.template.spec.topologySpreadConstraints[*].labelSelector.matchLabels}';
  const script = `
    overlay=$(mktemp -d)
    cp -r deployment/kustomize/. "$overlay"
    helm template checked deployment/helm --values - >"$overlay/chart.yaml"
    kubectl kustomize "$overlay" | ${VALIDATE} --output 'jsonpath=${selector}'`;
  expect(await cluster.json(script, { input: JSON.stringify(values) })).toEqual({
    'app.kubernetes.io/instance': 'checked',
    'app.kubernetes.io/name': 'hypersync',
  });
}
