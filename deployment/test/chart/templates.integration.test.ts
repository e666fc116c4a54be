import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { CHART, outputOf } from '../programs.ts';
import { read, unknownVariables } from '../node-variables.ts';
import { copyChart, objectsIn, template } from './rendering.ts';
import { ALL_VALUES } from './values.ts';

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
}

interface Container {
  readonly name: string;
  readonly env: readonly { readonly name: string; readonly value?: string }[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: true }[];
  readonly securityContext: unknown;
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
}

const EVERYTHING = {
  ...ALL_VALUES,
  podMonitor: { enabled: true },
  prometheusRule: { enabled: true },
  certManager: { issuer: { name: 'ca' } },
};

describe('the Helm chart', () => {
  let unchanged: string | undefined;
  /** Returns the objects by `KIND/NAME`, and the first of each kind by `KIND`. */
  const render = (changed?: object) => {
    const text = changed === undefined ? (unchanged ??= template({})) : template(changed);
    const objects = objectsIn(text).reverse();
    return new Map(objects.flatMap((one) => [one.kind, `${one.kind}/${one.metadata.name}`].map((key) => [key, one])));
  };
  const podOf = (rendered: ReturnType<typeof render>) => {
    const { spec } = rendered.get('StatefulSet').spec.template;
    return spec as {
      readonly initContainers: readonly Container[];
      readonly containers: readonly Container[];
      readonly volumes: readonly { readonly name: string }[];
    };
  };

  const installEnv = (changed: object) =>
    Object.fromEntries(podOf(render(changed)).initContainers[1]!.env.map(({ name, value }) => [name, value]));

  it('passes the strict lint, with every part switched on', () => {
    expect(outputOf(['helm', 'lint', '--strict', CHART, '--values=-'], JSON.stringify(EVERYTHING))).toContain(
      '0 chart(s) failed',
    );
  });

  it('refuses wrong values, and names each', () => {
    const wrong = { replicas: -1, replica: 3, identitiesSecret: 'Not A Name', tier: '' };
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
    expect(installEnv({ revision: 20_270_101 })).toHaveProperty('HYPERSYNC_REVISION', '20270101');
  });

  it('passes a release, a channel or both to the install container', () => {
    expect(installEnv({ release: 20_270_101 })).toHaveProperty('HYPERSYNC_RELEASE', '20270101');
    expect(installEnv({ channel: 'beta' })).toHaveProperty('HYPERSYNC_CHANNEL', 'beta');
    expect(installEnv({ release: '2027.1', channel: 'beta' })).toMatchObject({
      HYPERSYNC_RELEASE: '2027.1',
      HYPERSYNC_CHANNEL: 'beta',
    });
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
    { rollout: { job: false } },
    { ...EVERYTHING, license: '', licenseSecret: 'license' },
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

  it("mounts only a node's own keys, and makes only its data and temporary folders writable", () => {
    const { initContainers, containers } = podOf(render());
    const [node] = containers as [Container];
    const writable = node.volumeMounts.filter(({ readOnly }) => readOnly !== true).map(({ name }) => name);
    expect(writable).toEqual(['data', 'tmp', 'run']);
    for (const shared of ['identities', 'generated'])
      expect(node.volumeMounts.map(({ name }) => name)).not.toContain(shared);
    expect(JSON.stringify(podOf(render()))).not.toContain('hs-authority');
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
      subjects: [{ kind: 'ServiceAccount', name: account.metadata.name }],
    });
    expect([spec.serviceAccountName, spec.automountServiceAccountToken]).toEqual([account.metadata.name, true]);
    const value = `kubernetes:${rendered.get('Service').metadata.name}`;
    expect(spec.containers[0].env).toContainEqual({ name: 'CONSENSUS_DISCOVERY', value });

    const usual = render({ rollout: { job: false } });
    expect(usual.get('StatefulSet').spec.template.spec.automountServiceAccountToken).toBe(false);
    expect(new Set(usual.values().map(({ kind }) => kind))).toEqual(
      new Set(['ConfigMap', 'PodDisruptionBudget', 'Service', 'StatefulSet']),
    );
  });

  it('renders the same manifests twice', () => expect(template(EVERYTHING)).toBe(template(EVERYTHING)));

  it('fits the annotation in which kubectl apply keeps a copy of each object', () => {
    for (const one of render().values()) expect(JSON.stringify(one).length).toBeLessThan(256 * 1024);
  });

  it('supplies the same defaults for values that a release of the first chart lacks', () => {
    const folder = copyChart('.');
    const { required } = JSON.parse(read('helm/values.schema.json')) as { required: string[] };
    const all = Object.entries(parse(readFileSync(join(CHART, 'values.yaml'), 'utf8')));
    writeFileSync(
      join(folder, 'values.yaml'),
      JSON.stringify(Object.fromEntries(all.filter(([key]) => required.includes(key)))),
    );
    for (const values of [{}, EVERYTHING]) expect(template(values, folder)).toBe(template(values));
  });

  it('works twice as a subchart, with global values and a condition', () => {
    const folder = copyChart('charts/hypersync');
    const dependencies = ['a', 'b', 'c'].map((alias) => ({
      name: 'hypersync',
      version: '*',
      alias,
      condition: `${alias}.enabled`,
    }));
    writeFileSync(
      join(folder, 'Chart.yaml'),
      JSON.stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies }),
    );
    const global = { imageRegistry: 'images.example', imagePullSecrets: ['pull', { name: 'other' }] };
    const values = { global, a: { enabled: true }, b: { fullnameOverride: 'locks' }, c: { enabled: false } };
    const objects = objectsIn(outputOf(['helm', 'template', 'shop', folder, '--values=-'], JSON.stringify(values)));
    expect(new Set(objects.map(({ kind, metadata }) => kind + metadata.name)).size).toBe(objects.length);
    const sets = objects.filter(({ kind }) => kind === 'StatefulSet').map(({ spec }) => spec);
    expect(sets.map(({ selector }) => selector.matchLabels['app.kubernetes.io/instance'])).toEqual(['shop', 'locks']);
    expect(sets[0].template.spec.containers[0].image).toMatch(/^images\.example\/hypersync:/);
    expect(sets[0].template.spec.imagePullSecrets).toEqual([{ name: 'pull' }, { name: 'other' }]);
  });

  it('applies common labels, scheduling and security contexts everywhere, and keeps its selectors', () => {
    const rendered = render({ ...EVERYTHING, podSecurityContext: { runAsUser: null } });
    for (const { metadata } of rendered.values())
      expect(metadata).toMatchObject({ labels: { team: '7' }, annotations: ALL_VALUES.commonAnnotations });
    for (const { template: pod, selector } of ['StatefulSet', 'Deployment', 'Job'].map(
      (kind) => rendered.get(kind).spec,
    )) {
      expect(pod.metadata.labels).toMatchObject({ team: '7', ...selector?.matchLabels });
      expect(pod.spec).toMatchObject({ nodeSelector: ALL_VALUES.nodeSelector, tolerations: ALL_VALUES.tolerations });
      expect(pod.spec.securityContext).not.toHaveProperty('runAsUser');
    }
  });

  it('changes the pods for settings and policies, but not for replicas or clients', () => {
    const podTemplate = (changed?: object) => render(changed).get('StatefulSet').spec.template;
    expect(podTemplate({ replicas: 5, clients: { shop: 'write' }, config: { typo: null } })).toEqual(podTemplate());
    expect(podTemplate({ config: { log_level: 'debug' } })).not.toEqual(podTemplate());
    expect(podTemplate({ policy: 'unlisted: deny' })).not.toEqual(podTemplate({ policy: 'unlisted: credential-role' }));
  });

  it('issues nothing for a client with the role none', () => {
    const { annotations } = render({ clients: { admin: 'none', shop: 'read' } }).get('StatefulSet').metadata;
    expect(JSON.parse(annotations['hypersync/desired']).clients).toEqual({ shop: 'read' });
  });

  it('admits nobody through an empty list of clients', () => {
    const { ingress } = render({ networkPolicy: { enabled: true, clients: [] } }).get('NetworkPolicy').spec;
    expect(ingress).toMatchObject([{ from: [{ podSelector: {} }] }, { from: [{}, {}], ports: [{ port: 8443 }] }]);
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

  it('asks cert-manager for IP addresses apart from DNS names', () => {
    const certificates = { dnsNames: ['10.0.0.5', 'fd00::5', 'lb.example'] };
    const { spec } = render({ certificates, certManager: { issuer: { name: 'ca' } } }).get('Certificate');
    expect(spec.ipAddresses).toEqual(['10.0.0.5', 'fd00::5']);
    expect(spec.dnsNames.filter((name: string) => certificates.dnsNames.includes(name))).toEqual(['lb.example']);
  });

  it('leaves the number of replicas to the rollout, if there is one', () => {
    const { metadata, spec } = render({ replicas: 5 }).get('StatefulSet');
    expect(spec).not.toHaveProperty('replicas');
    expect(JSON.parse(metadata.annotations['hypersync/desired']).replicas).toBe(5);
    // The rollout of release 0.4.0 would remove members if it found its settings beside a default of one replica.
    expect(metadata.annotations).not.toHaveProperty('hypersync/rollout');
    expect(render({ replicas: 5, rollout: { job: false } }).get('StatefulSet').spec.replicas).toBe(5);
  });

  it("keeps a service mesh's sidecar out of the Job, also if the common labels ask for one", () => {
    const rendered = render({ commonLabels: { 'sidecar.istio.io/inject': true } });
    const [job, members] = ['Job', 'StatefulSet'].map((kind) => rendered.get(kind).spec.template.metadata);
    expect([job, members].map(({ labels }) => labels['sidecar.istio.io/inject'])).toEqual(['false', 'true']);
    expect(job.annotations['linkerd.io/inject']).toBe('disabled');
  });

  it('tells a backup its limit of ephemeral storage, unless it is staged on another volume', () => {
    const podWith = (extraVolumes: object[]) => podOf(render({ backups: ALL_VALUES.backups, extraVolumes }));
    const variables = (pod: ReturnType<typeof podOf>) => pod.containers.at(-1)!.env.map(({ name }) => name);
    expect(variables(podWith([]))).toContain('HYPERSYNC_EPHEMERAL_STORAGE');
    const own = { name: 'backup-staging', ephemeral: {} };
    const pod = podWith([own]);
    expect(variables(pod)).not.toContain('HYPERSYNC_EPHEMERAL_STORAGE');
    expect(pod.volumes.filter(({ name }) => name === own.name)).toEqual([own]);
  });

  it('starts a new rollout Job for every change', () => {
    const nameOf = (changed?: object): string => render(changed).get('Job').metadata.name;
    expect(nameOf({})).toBe(nameOf());
    expect(nameOf({ revision: 2 })).not.toBe(nameOf());
  });

  it('sets only variables that a node knows', () => expect(unknownVariables(template(EVERYTHING))).toEqual([]));
});
