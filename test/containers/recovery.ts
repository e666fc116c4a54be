/** @file Loses a release's namespace and recovers it, with the commands of the guide to backups. */
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { blocksOf } from '../e2e/harness/manual.ts';
import { localVolume } from './harness/cluster-config.ts';
import type { Cluster } from './harness/cluster.ts';
import { Release } from './release.ts';

const PAGE = 'packages/docs/operations/kubernetes-backups.md';

/** The values for a destination on the volume that `Recovery.attachVolume` provides. */
export const BACKUP_VALUES = {
  backups: { to: '/backups/shop' },
  extraVolumes: [{ name: 'backups', persistentVolumeClaim: { claimName: 'backups' } }],
  extraVolumeMounts: [{ name: 'backups', mountPath: '/backups' }],
};

/** The guide's steps for the release `hypersync` of one namespace. A `Release` of it stays valid through a loss. */
export class Recovery {
  readonly #cluster: Cluster;
  readonly #release: Release;
  readonly #namespace: string;
  readonly #valuesFile: string;
  #volumes = 0;

  /** @param valuesFile A file in the work folder. It has `BACKUP_VALUES`, and a license or the name of its Secret. */
  constructor(cluster: Cluster, release: Release, namespace: string, valuesFile: string) {
    this.#cluster = cluster;
    this.#release = release;
    this.#namespace = namespace;
    this.#valuesFile = valuesFile;
  }

  /** Creates the claim `backups`, on a folder that outlasts the namespace. Call it before the first installation. */
  async attachVolume(): Promise<void> {
    const folder = join(this.#cluster.folder, 'volumes', `backups-${this.#namespace}`);
    mkdirSync(folder, { recursive: true });
    chmodSync(folder, 0o777);
    // A volume serves one claim, so each namespace gets another one for the same folder.
    const volumeName = `backups-${this.#namespace}-${++this.#volumes}`;
    const volume = localVolume(volumeName, folder) as { readonly spec: object };
    const claimRef = { namespace: this.#namespace, name: 'backups' };
    const spec = { volumeName, accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } };
    await this.#cluster.create(
      [
        { ...volume, spec: { ...volume.spec, claimRef } },
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'backups' }, spec },
      ],
      this.#namespace,
    );
  }

  async saveSecrets(): Promise<void> {
    await this.#run('Save the Secrets');
  }

  /** Returns the name of the new backup. */
  async takeBackup(): Promise<string> {
    return /^Backup (\S+) was saved/m.exec(await this.#run('Turn backups on'))![1]!;
  }

  /** Deletes the namespace, and creates it again with nothing but the claim of the backups. */
  async loseNamespace(): Promise<void> {
    // The pods get no time to leave the cluster or to finish a backup.
    await this.#release.run(`
      kubectl delete statefulsets,deployments,jobs --all --wait=false
      kubectl delete pods --all --grace-period 1 --wait=false
      kubectl delete namespace ${this.#namespace} --timeout 5m`);
    await Release.prepare(this.#cluster, this.#namespace);
    await this.attachVolume();
  }

  /** Lists the backups with the Job of an installed release, and returns its output. */
  list(): Promise<string> {
    return this.#run('List the backups', 1);
  }

  /** The same after `loseNamespace`. It leaves a release without members, from which `recover` goes on. */
  async listWithoutCluster(): Promise<string> {
    await this.#run('List the backups', 2);
    return this.list();
  }

  /** Returns the name of the backup that was restored, or null if the cluster has started empty. */
  async recover(): Promise<string | null> {
    return /^Backup (\S+) was restored/m.exec(await this.#run('Recover a lost namespace'))?.[1] ?? null;
  }

  #run(heading: string, block = 0): Promise<string> {
    const script = blocksOf(PAGE, heading)[block]!;
    return this.#release.run(
      script.replaceAll('values.yaml', this.#valuesFile).replaceAll('secrets.json', `${this.#namespace}-secrets.json`),
    );
  }
}
