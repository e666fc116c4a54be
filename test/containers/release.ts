import { blocksOf } from '../e2e/harness/manual.ts';
import { quote } from '../hosts/harness/host.ts';
import type { Cluster } from './harness/cluster.ts';

interface Member {
  readonly id: string;
}

/** Returns the commands below a heading of the manual's page on Kubernetes. */
export const manual = (heading: string, block = 0): string =>
  blocksOf('packages/docs/operations/kubernetes.md', heading)[block]!;

/** The release `hypersync` of one namespace. Its scripts have that namespace as their default. */
export class Release {
  readonly #cluster: Cluster;
  readonly #prologue: string;

  private constructor(cluster: Cluster, namespace: string) {
    this.#cluster = cluster;
    this.#prologue = `export KUBECONFIG=$PWD/${namespace}.kubeconfig\n`;
  }

  /** The namespace gets the Pod Security level `restricted`, and a quota that requires resources on every container. */
  static async prepare(cluster: Cluster, namespace: string): Promise<Release> {
    const release = new Release(cluster, namespace);
    await cluster.run(`umask 077; kubectl config view --raw >${namespace}.kubeconfig`);
    await release.run(`
      kubectl config set-context --current --namespace ${namespace}
      [ ${namespace} = default ] || kubectl create namespace ${namespace}
      kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted
      kubectl create quota usual --hard=requests.cpu=8,requests.memory=8Gi,limits.memory=16Gi`);
    return release;
  }

  run(script: string): Promise<string> {
    return this.#cluster.run(this.#prologue + script);
  }

  until(script: string): Promise<string> {
    return this.#cluster.until(this.#prologue + script, 300);
  }

  inPod(ordinal: number, command: string): Promise<string> {
    return this.run(`kubectl exec hypersync-${ordinal} -- hypersync ${command}`);
  }

  async members(): Promise<readonly Member[]> {
    return (JSON.parse(await this.inPod(0, 'members --output json')) as { readonly members: readonly Member[] })
      .members;
  }

  /** Returns a field of each member's pod. */
  async pods(field = '.metadata.uid'): Promise<string[]> {
    const output = `jsonpath={.items[*]${field}}`;
    return (await this.run(`kubectl get pods -l app.kubernetes.io/name=hypersync -o '${output}'`)).split(' ');
  }

  /** Returns the release that each pod has installed. */
  async releases(): Promise<number[]> {
    return (await this.pods('.status.initContainerStatuses[1].state.terminated.message')).map(Number);
  }

  statefulSet(field: string): Promise<string> {
    return this.run(`kubectl get statefulset/hypersync --output 'jsonpath={${field}}'`);
  }

  /** Waits as the manual says. */
  async untilRolledOut(): Promise<void> {
    const script = manual('Without a Helm release', 1).replaceAll('--namespace ours ', '');
    await this.run(`timeout 600 bash -c ${quote(script)}`);
  }

  /** Returns what the rollout is doing, or why it is blocked. */
  message(): Promise<string> {
    return this.run(manual('If Helm fails'));
  }

  async untilRolloutSays(text: string): Promise<void> {
    await this.until(`kubectl get configmap/hypersync-cluster --output 'jsonpath={.data.message}' | grep '${text}'`);
  }

  async untilReady(...ordinals: readonly number[]): Promise<void> {
    await this.until(`kubectl wait ${ordinals.map((i) => `pod/hypersync-${i}`).join(' ')} --for condition=Ready`);
  }
}
