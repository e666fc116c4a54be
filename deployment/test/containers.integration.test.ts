import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { CHART, composeCommand, outputOf, PACKAGE_DIR } from './programs.ts';
import { read, unknownVariables } from './node-variables.ts';

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
}

interface Container {
  readonly name: string;
  readonly command: readonly string[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: true }[];
  readonly securityContext: unknown;
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
}

describe('the Helm chart', () => {
  const template = (changed: object): string =>
    outputOf(['helm', 'template', 'hs', CHART, '--namespace=ours', '--values=-'], JSON.stringify(changed));
  let unchanged: string | undefined;
  /** By kind, of which there is one each. Kubernetes reads YAML 1.1. */
  const render = (changed?: object) => {
    const text = changed === undefined ? (unchanged ??= template({})) : template(changed);
    // oxlint-disable-next-line typescript/no-explicit-any
    const objects = parseAllDocuments(text, { version: '1.1' }).map((one): any => one.toJS());
    return new Map(objects.map((one) => [one.kind, one]));
  };
  const podOf = (rendered: ReturnType<typeof render>) => {
    const { spec } = rendered.get('StatefulSet').spec.template;
    return spec as {
      readonly initContainers: readonly Container[];
      readonly containers: readonly Container[];
      readonly volumes: readonly { readonly name: string }[];
    };
  };

  it('passes the strict lint, with every part switched on', () => {
    const all = 'endpointSlices=true,licenseSecret=a,image.pullSecret=b,certManager.issuer.name=d,storage.className=c';
    expect(outputOf(['helm', 'lint', '--strict', CHART, '--set', all])).toContain('0 chart(s) failed');
  });

  it('refuses wrong values, and names each', () => {
    const wrong = { replicas: 0, replica: 3, identitiesSecret: 'Not A Name', tier: '' };
    const named = Object.keys(wrong).map((name) => String.raw`(?=.*\b${name}\b)`);
    expect(() => template(wrong)).toThrow(new RegExp(`specifications of the schema${named.join('')}`, 's'));
  });

  it('uses an image pull Secret only if one is configured', () => {
    expect(podOf(render({ image: { pullSecret: 'ours' } }))).toHaveProperty('imagePullSecrets', [{ name: 'ours' }]);
    expect(podOf(render())).not.toHaveProperty('imagePullSecrets');
  });

  it('quotes names that YAML would parse as booleans', () => {
    const names = {
      licenseSecret: 'no',
      identitiesSecret: 'no',
      image: { pullSecret: 'no' },
      storage: { className: 'no' },
      certManager: { issuer: { name: 'no' } },
    };
    const text = outputOf(
      ['helm', 'template', 'no', CHART, '--namespace=no', '--values=-'],
      JSON.stringify({ ...names, endpointSlices: true }),
    );
    expect(text.match(/\S+: no[\s,]/g)).toBeNull();
  });

  // Helm reads numbers of files and of earlier releases as floats, those of --set as integers.
  it('writes a large revision in digits', () => {
    expect(template({ revision: 20_270_101 })).toContain('HYPERSYNC_REVISION, value: "20270101"');
  });

  it('passes a release, a channel or both to the install container', () => {
    expect(template({ release: 20_270_101 })).toContain('HYPERSYNC_RELEASE, value: "20270101"');
    expect(template({ channel: 'beta' })).toContain('HYPERSYNC_CHANNEL, value: "beta"');
    expect(template({ release: '2027.1', channel: 'beta' })).toMatch(
      /RELEASE, value: "2027.1".*\n.*CHANNEL, value: "beta"/,
    );
    // Without quotes, the names 2027.1 and 2027.10 would be the same number.
    expect(() => template({ release: 2027.1 })).toThrow(/schema.*release/s);
  });

  it('sets a memory limit on every container, which namespaces with a quota require', () => {
    const { initContainers, containers } = podOf(render());
    for (const one of [...initContainers, ...containers])
      expect(one, one.name).toHaveProperty('resources.limits.memory');
  });

  it('has selectors that match the labels of its pods', () => {
    const rendered = render();
    const { spec } = rendered.get('StatefulSet');
    const { labels } = spec.template.metadata;
    expect(spec.selector.matchLabels).toEqual(labels);
    expect(rendered.get('Service').spec.selector).toEqual(labels);
    expect(rendered.get('PodDisruptionBudget').spec.selector.matchLabels).toEqual(labels);
    expect(spec.serviceName).toBe(rendered.get('Service').metadata.name);
  });

  it.each([
    {},
    { certManager: { issuer: { name: 'ca' } } },
    { licenseSecret: 'license', storage: { className: 'fast', installation: '1Gi', data: '1Gi' } },
  ])('mounts exactly the volumes that it declares: %j', (changed) => {
    const rendered = render(changed);
    const pod = podOf(rendered);
    const claims = rendered.get('StatefulSet').spec.volumeClaimTemplates as { metadata: { name: string } }[];
    const there = [...pod.volumes.map(({ name }) => name), ...claims.map(({ metadata }) => metadata.name)];
    const mounted = [...pod.initContainers, ...pod.containers].flatMap((one) =>
      one.volumeMounts.map(({ name }) => name),
    );
    expect([...new Set(mounted)].sort()).toEqual(there.sort());
    expect(there.includes('license')).toBe('licenseSecret' in changed);
  });

  it('configures probes for existing API paths on a declared port', () => {
    const [node] = podOf(render()).containers as [Container];
    const { paths } = JSON.parse(read('../packages/runtime/api/openapi.json')) as { paths: Record<string, unknown> };
    const probes = [node.startupProbe, node.livenessProbe, node.readinessProbe].map((probe) => probe!.httpGet);
    expect(probes.map(({ path }) => path)).toEqual(['/startupz', '/livez', '/readyz']);
    expect(
      probes.filter(({ path, port }) => !(path in paths) || !node.ports?.some(({ name }) => name === port)),
    ).toEqual([]);
  });

  it("mounts only a node's own keys, and makes only its data and tmp writable", () => {
    const { initContainers, containers } = podOf(render());
    const [node] = containers as [Container];
    const writable = node.volumeMounts.filter(({ readOnly }) => readOnly !== true).map(({ name }) => name);
    expect(writable).toEqual(['data', 'tmp']);
    expect(node.volumeMounts.map(({ name }) => name)).not.toContain('identities');
    const confined = { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
    for (const one of [...initContainers, ...containers]) expect(one.securityContext, one.name).toEqual(confined);
  });

  it('grants pods read access to EndpointSlices only if enabled, and no other API access', () => {
    const rendered = render({ endpointSlices: true, rollout: { job: false } });
    const { spec } = rendered.get('StatefulSet').spec.template;
    const [account, role] = ['ServiceAccount', 'Role'].map((kind) => rendered.get(kind));
    expect(role.rules).toEqual([
      { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: ['list', 'watch'] },
    ]);
    expect(rendered.get('RoleBinding')).toMatchObject({
      roleRef: { kind: 'Role', name: role.metadata.name },
      subjects: [{ kind: 'ServiceAccount', name: account.metadata.name, namespace: 'ours' }],
    });
    expect([spec.serviceAccountName, spec.automountServiceAccountToken]).toEqual([account.metadata.name, true]);
    const value = `kubernetes:${rendered.get('Service').metadata.name}`;
    expect(spec.containers[0].env).toContainEqual({ name: 'CONSENSUS_DISCOVERY', value });

    const usual = render({ rollout: { job: false } });
    expect(usual.get('StatefulSet').spec.template.spec.automountServiceAccountToken).toBe(false);
    expect(new Set(usual.keys())).toEqual(new Set(['ConfigMap', 'PodDisruptionBudget', 'Service', 'StatefulSet']));
  });

  it('runs the identity script unchanged after Kubernetes has expanded the command', () => {
    const { initContainers, containers } = podOf(render());
    for (const { command } of [initContainers[0]!, containers[1]!])
      expect(command[2]!.split('$$').join('$')).toBe(read('helm/files/copy-identity.sh'));
  });

  it('requests a certificate for each pod, and mounts the Secret that cert-manager writes', () => {
    const rendered = render({ replicas: 1, certManager: { issuer: { name: 'ca', kind: 'ClusterIssuer' } } });
    const { spec } = rendered.get('Certificate');
    expect(spec).toMatchObject({
      issuerRef: { name: 'ca', kind: 'ClusterIssuer' },
      dnsNames: expect.arrayContaining(['hs-0.hs-peers', 'hs-0.hs-peers.ours.svc']),
      usages: expect.arrayContaining(['server auth', 'client auth']),
    });
    const volume = podOf(rendered).volumes.find(({ name }) => name === 'certificates');
    expect(volume).toHaveProperty('projected.sources.0.secret.name', spec.secretName);
  });

  it('starts a new rollout Job for every change', () => {
    const nameOf = (changed?: object): string => render(changed).get('Job').metadata.name;
    expect(nameOf({})).toBe(nameOf());
    expect(nameOf({ revision: 2 })).not.toBe(nameOf());
  });

  it('sets only variables that a node knows', () =>
    expect(unknownVariables(read('helm/templates/statefulset.yaml'))).toEqual([]));
});

interface Service {
  readonly volumes: readonly unknown[];
  readonly read_only: boolean;
  readonly cap_drop: readonly string[];
}

it('the containers have no capabilities, and write only to volumes', () => {
  const text = outputOf([
    ...composeCommand(),
    '--file',
    join(PACKAGE_DIR, 'container/compose.yaml'),
    'config',
    '--format=json',
  ]);
  const { services } = JSON.parse(text) as { readonly services: Readonly<Record<string, Service>> };
  expect(Object.keys(services)).toEqual(['install', 'n1', 'n2', 'n3', 'n4']);
  const installation = { source: 'installation', target: '/var/lib/hypersync', read_only: true };
  for (const [name, { read_only: readOnly, cap_drop: dropped, volumes }] of Object.entries(services)) {
    expect([readOnly, dropped], name).toEqual([true, ['ALL']]);
    if (name !== 'install') expect(volumes).toContainEqual(expect.objectContaining(installation));
  }
});
