import { randomUUID } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { quote } from '../../hosts/harness/host.ts';
import {
  API_ADDRESS,
  CERTIFICATE,
  CONFIG,
  configFiles,
  localVolume,
  PREPARE_NODE,
  SERVERS,
  STORAGE_CLASS,
} from './cluster-config.ts';
import { IMAGE } from './image.ts';
import { Platform } from './platform.ts';

export interface ClusterOptions {
  /** How long DNS answers are cached. The default is 1, and kubeadm's is 30. */
  readonly dnsTtlSeconds?: number;
  /** The number of volumes, each of which serves one claim and is not reused. The default is 64. */
  readonly volumes?: number;
}

/** A Kubernetes cluster of one node. Its namespace `default` enforces the Pod Security level `restricted`. */
export class Cluster extends Platform {
  readonly #options: ClusterOptions;

  private constructor(options: ClusterOptions) {
    super();
    this.#options = options;
  }

  static start(options: ClusterOptions = {}): Promise<Cluster> {
    return new Cluster(options).open();
  }

  /** Creates objects, without validating them against the schema. */
  async create(items: readonly object[], namespace = 'default'): Promise<void> {
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    await this.run(`kubectl create --namespace ${namespace} --validate=false --filename -`, { input });
  }

  /** Returns the folder of a bound claim. The path is valid inside and outside the sandbox. */
  async claimFolder(claim: string, namespace = 'default'): Promise<string> {
    const volume = await this.run(`kubectl get pvc ${claim} -n ${namespace} --output 'jsonpath={.spec.volumeName}'`);
    if (volume === '') throw new Error(`The claim ${claim} is not bound.`);
    return join(this.folder, 'volumes', volume);
  }

  /** The name must start with a registry's host. */
  override async tagImage(name: string): Promise<void> {
    await this.run(`ctr --namespace k8s.io images tag --force localhost/${IMAGE} ${quote(name)}`);
  }

  override async diagnostics(): Promise<string> {
    const { stdout } = await this.attempt(`
      set +e; exec 2>&1
      kubectl get pods,statefulsets,jobs,pvc,pdb --all-namespaces --request-timeout 20s
      kubectl events --all-namespaces --request-timeout 20s | tail -n 30
      cd /var/log/pods && tail --verbose -n 20 -- */*/*.log | cut -c 1-400`);
    return `${stdout}==> kubelet <==\n${this.serverLog('kubelet', 5)}`;
  }

  protected override async boot(images: string): Promise<void> {
    const files = configFiles(randomUUID(), this.#options.dnsTtlSeconds ?? 1);
    for (const [name, text] of Object.entries(files))
      this.write(join(this.folder, 'lib', basename(CONFIG), name), text);
    await this.run(PREPARE_NODE);

    this.#start('etcd', 'containerd', 'kube-apiserver');
    await this.#loadImages(images);
    await this.until(`curl --fail-with-body --silent --show-error --cacert ${CERTIFICATE} ${API_ADDRESS}/readyz`);
    this.#start('kubelet', 'kube-controller-manager', 'kube-scheduler', 'coredns');
    await this.#createVolumes();
    await this.run('kubectl label namespace default pod-security.kubernetes.io/enforce=restricted');
    await this.until('kubectl wait node/sandbox --for condition=Ready --timeout 10s');
    // It would back off for seconds if it did not find its node.
    this.#start('kube-proxy');
    await this.until('kubectl get serviceaccount/default configmap/kube-root-ca.crt');
    await this.until(`curl --fail --max-time 1 --cacert ${CERTIFICATE} https://kubernetes.default.svc/readyz`);
  }

  #start(...servers: readonly (keyof typeof SERVERS)[]): void {
    for (const name of servers) this.serve(name, SERVERS[name]);
  }

  async #loadImages(images: string): Promise<void> {
    await this.until('ctr version');
    await this.run(`ctr --namespace k8s.io images import ${quote(images)}`);
  }

  async #createVolumes(): Promise<void> {
    const { volumes = 64 } = this.#options;
    const folders = Array.from({ length: volumes }, (_, index) => join(this.folder, 'volumes', `volume-${index}`));
    // A new ext4 disk is not empty.
    for (const folder of folders) mkdirSync(join(folder, 'lost+found'), { recursive: true, mode: 0o700 });
    await this.create([STORAGE_CLASS, ...folders.map((folder) => localVolume(basename(folder), folder))]);
  }
}
