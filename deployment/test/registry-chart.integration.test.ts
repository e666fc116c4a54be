import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { REGISTRY_CHART, REGISTRY_VALUES } from './programs.ts';

const render = (values: object) =>
  spawnSync('helm', ['template', 'acme', REGISTRY_CHART, '--values=-'], {
    input: JSON.stringify({ ...REGISTRY_VALUES, ...values }),
    encoding: 'utf8',
  });

describe("the registry's chart", () => {
  it('passes its values as arguments that Kubernetes does not expand', () => {
    const { stdout } = render({ rateLimits: [20, 'A "B" $(AWS_SECRET_ACCESS_KEY)=5'] });
    const objects = parseAllDocuments(stdout).map((document) => document.toJS());
    expect(objects.map(({ kind }) => kind as string).sort()).toEqual([
      'Deployment',
      'Ingress',
      'PodDisruptionBudget',
      'Service',
    ]);
    const [container] = objects.find(({ kind }) => kind === 'Deployment').spec.template.spec.containers;
    expect(container.args.slice(0, 3)).toEqual(['serve', '--tree', REGISTRY_VALUES.tree]);
    expect(container.args.slice(-4)).toEqual([
      '--rate-limit',
      '20',
      '--rate-limit',
      'A "B" $$(AWS_SECRET_ACCESS_KEY)=5',
    ]);
  });

  it('gives the pods the service account and the label of an identity', () => {
    const podLabels = { 'azure.workload.identity/use': 'true' };
    const objects = parseAllDocuments(render({ serviceAccountName: 'reader', podLabels }).stdout);
    const { spec } = objects.map((document) => document.toJS()).find(({ kind }) => kind === 'Deployment');
    expect(spec.template.metadata.labels).toEqual({ ...spec.selector.matchLabels, ...podLabels });
    expect(spec.template.spec.serviceAccountName).toBe('reader');
  });

  it('pins its image by a digest', () => {
    const digest = `sha256:${'a'.repeat(64)}`;
    const { stdout } = render({ image: { ...REGISTRY_VALUES.image, digest } });
    expect(stdout).toContain(`image: "${REGISTRY_VALUES.image.repository}@${digest}"`);
  });

  it.each([
    [{ tree: '/srv/tree' }, 'tree'],
    [{ storeSecret: '' }, 'storeSecret'],
    [{ rateLimits: ['fast'] }, 'rateLimits'],
    [{ replica: 3 }, 'replica'],
    [{ ingress: { host: 'registry.example' } }, 'ingress.tlsSecret'],
  ])('refuses %j', (values, name) => {
    expect(render(values)).toMatchObject({ status: 1, stderr: expect.stringContaining(name) });
  });
});
