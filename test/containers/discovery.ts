/** @file A check of discovery by EndpointSlices, with pods that only sleep in a namespace of their own. */
import { expect } from 'vitest';
import type { BackgroundProcess } from '../harness/process.ts';
import { API_ADDRESS, CERTIFICATE } from './harness/cluster-config.ts';
import type { Cluster } from './harness/cluster.ts';
import { PAUSE_IMAGE } from './harness/image.ts';

/** The peers as sorted `ID=ADDRESS`, or the message of a failure. */
export type DiscoveryResult = { readonly peers: readonly string[] } | { readonly failure: string };

const PATIENCE = { timeout: 120_000 };
/** A watch ends after 60 s, and discovery would then notice a change without any event. */
const BEFORE_WATCH_ENDS = { timeout: 30_000 };
const LABELS = { app: 'peer' };
const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'peers' },
  spec: { clusterIP: 'None', selector: LABELS, ports: [{ name: 'peers', port: 7000 }] },
};

/** Discovery finds pods that are not ready, and follows one to its new address. */
export async function checkDiscoveryFollowsPods(cluster: Cluster): Promise<void> {
  await using namespace = await PeerNamespace.create(cluster, 'discovery-changes');
  await namespace.allow(['list', 'watch']);
  const [fixed, moving] = await Promise.all([namespace.addPod('fixed'), namespace.addPod('moving')]);
  await using discovery = await namespace.discover();
  await expect.poll(() => peersOf(discovery), PATIENCE).toEqual([fixed, moving]);

  const moved = await namespace.replacePod('moving');
  expect(moved).not.toBe(moving);
  await expect.poll(() => peersOf(discovery), BEFORE_WATCH_ENDS).toEqual([fixed, moved]);
  expect(failuresOf(discovery)).toEqual([]);
}

/** A namespace with a headless Service and the service account `peer`. */
class PeerNamespace implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #name: string;
  readonly #kubectl: string;

  private constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster;
    this.#name = name;
    this.#kubectl = `kubectl --namespace ${name}`;
  }

  static async create(cluster: Cluster, name: string): Promise<PeerNamespace> {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'peer' } };
    await cluster.create([namespace, account, SERVICE], name);
    return new PeerNamespace(cluster, name);
  }

  async allow(verbs: readonly string[]): Promise<void> {
    await this.#cluster.run(`
      ${this.#kubectl} create role peer --verb ${verbs.join()} --resource endpointslices
      ${this.#kubectl} create rolebinding peer --role peer --serviceaccount ${this.#name}:peer`);
    const user = `system:serviceaccount:${this.#name}:peer`;
    await this.#cluster.until(`${this.#kubectl} auth can-i ${verbs[0]} endpointslices --as ${user}`);
  }

  /** Starts a pod that never becomes ready, like a member without its peers. Returns its `ID=ADDRESS`. */
  async addPod(name: string): Promise<string> {
    const spec = {
      serviceAccountName: 'peer',
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 0,
      readinessGates: [{ conditionType: 'example.com/never' }],
      containers: [{ name: 'pause', image: PAUSE_IMAGE }],
    };
    await this.#cluster.create(
      [{ apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: LABELS }, spec }],
      this.#name,
    );
    const field = "'jsonpath={.status.podIP}'";
    const address = await this.#cluster.run(`
      ${this.#kubectl} wait pod/${name} --for ${field} --timeout 120s >&2
      ${this.#kubectl} get pod/${name} --output ${field}`);
    return `${name}=${address}:7000`;
  }

  async replacePod(name: string): Promise<string> {
    await this.#cluster.run(`${this.#kubectl} delete pod ${name}`);
    return this.addPod(name);
  }

  /** Starts discovery with the files that a pod of the service account would have. */
  async discover(): Promise<BackgroundProcess> {
    const account = await this.#cluster.run(`
      cd "$(mktemp -d)"
      ${this.#kubectl} create token peer >token
      echo ${this.#name} >namespace
      cp ${CERTIFICATE} ca.crt
      pwd`);
    const source = { kind: 'kubernetes', service: 'peers', port: 'peers', api: { address: API_ADDRESS, account } };
    const discovery = this.#cluster.spawnNode('test/containers/discovery-client.ts', [JSON.stringify(source)]);
    await discovery.firstLine();
    return discovery;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster.run(`kubectl delete namespace ${this.#name} --wait=false`);
  }
}

function resultsOf(discovery: BackgroundProcess): DiscoveryResult[] {
  const lines = discovery.output('stdout').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as DiscoveryResult);
}

function peersOf(discovery: BackgroundProcess): readonly string[] {
  return resultsOf(discovery).findLast((result) => 'peers' in result)?.peers ?? [];
}

function failuresOf(discovery: BackgroundProcess): string[] {
  return resultsOf(discovery).flatMap((result) => ('failure' in result ? result.failure : []));
}
