import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { CHART, outputOf } from '../programs.ts';

const shop = { role: 'write', namespaces: ['a', 'b'], labels: { team: 7, 'app.kubernetes.io/instance': 'other' } };

// oxlint-disable-next-line typescript/no-explicit-any
function render(values: object): any[] {
  const text = outputOf(['helm', 'template', 'hs', CHART, '--namespace=ours', '--values=-'], JSON.stringify(values));
  return parseAllDocuments(text, { version: '1.1' }).map((one) => one.toJS());
}

it("lets the rollout fill one empty Secret in each of a client's namespaces, and admits those", () => {
  const objects = render({
    clients: { shop, gone: { role: 'none', namespaces: ['c'] } },
    commonLabels: { team: 'all', site: 'x' },
    networkPolicy: { enabled: true },
  });
  const name = 'hs-client-shop.ours';
  const inNamespace = (namespace: string) => objects.filter(({ metadata }) => metadata.namespace === namespace);
  expect(inNamespace('b')).toMatchObject([
    { kind: 'Secret', metadata: { name, labels: { team: '7', site: 'x', 'app.kubernetes.io/instance': 'hs' } } },
    { kind: 'Role', rules: [{ resourceNames: [name], verbs: ['get', 'patch'] }] },
    { kind: 'RoleBinding', roleRef: { name }, subjects: [{ name: 'hs-rollout', namespace: 'ours' }] },
  ]);
  expect(inNamespace('b')[0]).not.toHaveProperty('data');
  expect(inNamespace('c')).toEqual([]);

  const first = (kind: string) => objects.find((one) => one.kind === kind);
  const { clients, secrets } = JSON.parse(first('StatefulSet').metadata.annotations['hypersync/desired']);
  expect(clients).toEqual({ admin: 'admin', shop: 'write' });
  expect(secrets).toMatchObject({ service: 'hs-client', labels: { site: 'x' } });
  expect(secrets.clients).toEqual({
    shop: { namespaces: ['a', 'b'], labels: { ...shop.labels, team: '7' }, annotations: {} },
  });
  expect(first('NetworkPolicy').spec.ingress.at(-1).from).toEqual([
    { podSelector: {} },
    ...['a', 'b'].map((one) => ({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': one } } })),
  ]);
});

it.each([
  [{ identitiesSecret: 'mine', clients: { shop: 'read' } }, 'your own identitiesSecret, the chart cannot issue'],
  [{ rollout: { job: false }, clients: { admin: 'read' } }, 'cannot issue the client admin'],
  [{ clients: { shop: { role: 'read', labels: { team: 'a b' } } } }, 'not a valid value of the label team'],
  [{ clients: { shop: { role: 'read', annotations: { 'a b': '' } } } }, 'not a valid key'],
])('refuses %j', (values, message) => {
  expect(() => render(values)).toThrow(message);
});
