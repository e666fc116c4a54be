// `npx node deployment/test/kubernetes/main.ts`: the chart, the scripts and discovery against a real control plane. Too
// slow for `npm test`; .ci/run runs it. No container runs: this program says in place of a kubelet that pods are ready.
import assert from 'node:assert/strict';
import { copyFileSync, cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { discover } from '../../../packages/runtime/network/src/discovery/discovery.ts';
import type { DiscoveredPeer } from '../../../packages/runtime/network/src/discovery/source.ts';
import { kubernetesSource } from '../../../packages/runtime/network/src/discovery/kubernetes.ts';
import { CHART, isInstalled, PACKAGE_DIR, REGISTRY_CHART, REGISTRY_VALUES } from '../programs.ts';
import { ControlPlane, eventually } from './control-plane.ts';
import { checkRollouts } from './rollout.ts';

const PACKAGES = {
  etcd: 'the Debian package etcd-server',
  helm: 'the conda-forge package kubernetes-helm',
  kubectl: 'the conda-forge package kubernetes-client',
  'kube-apiserver': 'the conda-forge package kubernetes-server',
};
const missing = Object.entries(PACKAGES).flatMap(([program, where]) => (isInstalled(program) ? [] : where));
if (missing.length > 0) {
  process.stdout.write(`skipped: Kubernetes (needs ${missing.join(', ')})\n`);
  process.exit(process.env['HYPERSYNC_STRICT'] === '1' ? 1 : 0);
}

const folder = mkdtempSync(join(tmpdir(), 'hypersync-kubernetes-'));
const plane = new ControlPlane(folder);
process.once('exit', (status) => {
  plane.stop();
  if (status === 0) rmSync(folder, { recursive: true, maxRetries: 5 });
  else process.stderr.write(`The logs of the servers are in ${folder}.\n`);
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(130));

const kubectl = (words: string, input?: string) =>
  plane.run(['kubectl', '--namespace=ours', ...words.split(' ')], input);
const pods = () => plane.pods('ours');
const passed = (what: string) =>
  process.stdout.write(`${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${what}\n`);

let addresses = 0;
/** Each new pod gets an address of the range for documentation; nobody connects to it. */
async function playKubelet(): Promise<void> {
  for (const { metadata } of (await pods()).filter(({ status }) => status.podIP === undefined)) {
    const status = {
      phase: 'Running',
      podIP: `192.0.2.${++addresses}`,
      conditions: [{ type: 'Ready', status: 'True' }],
    };
    await plane.patchStatus('ours', metadata.name, status);
  }
}

async function script(name: string, ...args: string[]): Promise<void> {
  const ended = plane.run([join(PACKAGE_DIR, name), '--helm', 'hs', '--namespace', 'ours', ...args]);
  while ((await Promise.race([ended, sleep(300, null)])) === null) await playKubelet();
}

async function assertRevision(wanted: string): Promise<void> {
  const variables = (await pods()).flatMap(({ spec }) => spec.initContainers.flatMap(({ env }) => env));
  const revisions = variables.filter(({ name }) => name === 'HYPERSYNC_REVISION').map(({ value }) => value);
  assert.deepEqual(revisions, [wanted, wanted, wanted]);
}

/** With the files that a pod of this service account has. */
async function sourceAs(name: string) {
  const account = mkdtempSync(join(folder, 'account-'));
  writeFileSync(join(account, 'token'), await kubectl(`create token ${name}`));
  writeFileSync(join(account, 'namespace'), 'ours');
  copyFileSync(plane.certificate, join(account, 'ca.crt'));
  return { kind: 'kubernetes', service: 'hs-peers', port: 'peers', api: { address: plane.address, account } } as const;
}

let found: readonly DiscoveredPeer[] = [];
const failures: string[] = [];
async function assertFound(): Promise<void> {
  const wanted = (await pods()).map(({ metadata, status }) => ({ id: metadata.name, address: `${status.podIP}:7000` }));
  await eventually(() => assert.deepEqual(new Set(found), new Set(wanted)));
}

await plane.start();
// The rollouts mostly wait, and have their own namespaces. They must end before the API server is killed.
const rollouts = checkRollouts(plane, folder);

await kubectl('create namespace ours');
await kubectl(
  'label namespace ours pod-security.kubernetes.io/enforce=restricted pod-security.kubernetes.io/warn=restricted',
);
await kubectl('create quota usual --hard=requests.cpu=8,requests.memory=8Gi,limits.memory=8Gi');
await eventually(() => assert.rejects(kubectl('run plain --image=none --dry-run=server'), /violates PodSecurity/));
await eventually(async () => assert.notEqual(await kubectl('get quota usual --output=jsonpath={.status.used}'), ''));
passed('a namespace with a quota and the Pod Security level restricted');

const values = join(folder, 'values.yaml');
writeFileSync(
  values,
  '{ endpointSlices: true, licenseSecret: "2027", image: { pullSecret: "no" }, storage: { className: "1" } }',
);
for (const options of [[], ['--values', values]]) {
  const objects = await plane.run(['helm', 'template', 'hs', CHART, '--namespace=ours', ...options]);
  await kubectl('create --dry-run=server --validate=strict --warnings-as-errors --filename=-', objects);
}
const registry = ['helm', 'template', 'acme', REGISTRY_CHART, '--values=-'];
const registryObjects = await plane.run(registry, JSON.stringify(REGISTRY_VALUES));
await kubectl('create --dry-run=server --validate=strict --warnings-as-errors --filename=-', registryObjects);
passed('strict validation of both charts, without a warning');

const overlay = join(folder, 'overlay');
cpSync(join(PACKAGE_DIR, 'kustomize'), overlay, { recursive: true });
writeFileSync(
  join(overlay, 'chart.yaml'),
  await plane.run(['helm', 'template', 'hs', CHART, '--namespace=ours', '--values', values]),
);
const kustomized = await plane.run(['kubectl', 'kustomize', overlay]);
const spread = '{.spec.template.spec.topologySpreadConstraints[*].labelSelector.matchLabels}';
assert.equal(
  await kubectl(
    `create --dry-run=server --validate=strict --warnings-as-errors --filename=- --output=jsonpath=${spread}`,
    kustomized,
  ),
  '{"app.kubernetes.io/instance":"hs","app.kubernetes.io/name":"hypersync"}',
);
passed('kubectl kustomize spreads the pods of the chart over zones, and the API server takes that');

await script('deploy.sh', '--tier', 'QM Venture', '--values', values, '--dry-run');
assert.equal(await kubectl('get statefulsets,secrets --output=name'), '');
await script('deploy.sh', '--tier', 'QM Venture', '--values', values);
await assertRevision('1');
passed('deploy.sh installs; the pods are admitted');

const unauthorized = kubernetesSource(await sourceAs('default'), () => Promise.resolve());
await assert.rejects(unauthorized.list(new AbortController().signal), /status 403/);
await assert.rejects(unauthorized.change(new AbortController().signal), /status 403/);
const discovery = discover(await sourceAs((await pods())[0]!.spec.serviceAccountName), {
  found: (peers) => (found = peers),
  failed: ({ message }) => failures.push(message),
});
await assertFound();
passed('discovery lists them with their service account, and is refused with another');

await script('deploy.sh', '--tier', 'QM Venture', '--revision', '20270101');
await assertRevision('20270101');
const upgraded = performance.now();
await assertFound();
assert.ok(performance.now() - upgraded < 30_000, 'the watch did not ring, it ran out');
assert.equal(failures.join(), '');
passed('deploy.sh upgrades; discovery follows the pods to their new addresses');

const before = await pods();
await script('deploy.sh', '--tier', 'QM Venture');
await script('rollback.sh', '--dry-run');
assert.deepEqual(await pods(), before);
passed('the same again restarts no pod');

await assert.rejects(script('validate.sh'), /hs-0 does not have a host assigned/);
passed('validate.sh finds the pods ready, and gets as far as it can without a kubelet');

await rollouts;
passed('releases of the first chart upgrade, and no ready pod is replaced while another is down');

await plane.killApi();
await eventually(() => assert.notEqual(failures.length, 0));
await plane.startApi();
await script('rollback.sh');
await assertRevision('1');
await assertFound();
passed('the API server was killed and is back: rollback.sh goes back, and discovery follows');

discovery.stop();
await kubectl('create role lists --verb=list --resource=endpointslices');
await kubectl('create rolebinding lists --role=lists --serviceaccount=ours:default');
await eventually(() => unauthorized.list(new AbortController().signal));
let complaints = 0;
discover(await sourceAs('default'), { found: () => {}, failed: () => complaints++ });
await eventually(() => assert.notEqual(complaints, 0));
await sleep(1000);
assert.equal(complaints, 1);
passed('who may list but not watch is told so once');

process.exit(0);
