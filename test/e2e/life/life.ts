import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Prng } from '@hypersync/consensus-kit';
import { Cluster } from './cluster.ts';
import type { Member } from './member.ts';
import { policyText } from './policy.ts';
import { PROTOCOLS, type Store } from './protocols.ts';
import type { Releases } from './releases.ts';
import { ACME, type ClientName } from './identities.ts';
import { removeFolder } from './remove-folder.ts';
import { forAll } from './wait.ts';
import { Workload } from './workload.ts';

const POLICY_SETTING = '    access_policy_file: policy.yaml\n';

/** A feature of the product, with an application that uses it and a model of what the cluster has promised. */
export interface Feature {
  readonly name: string;
  /** The rules that it needs in the access policy. */
  readonly rules?: readonly object[];
  /** Writes its files for a new member, and returns its lines below `consensus` in that member's configuration. */
  configure?(member: Member): string;
  /** Opens what the application keeps open. It is called again after each `stop`. */
  start?(): Promise<void>;
  stop?(): Promise<void>;
  /** Makes a few requests and records what was acknowledged. Calls may overlap, and may fail during an event. */
  use?(): Promise<void>;
  /** Throws unless the cluster keeps the feature's promise. All members are ready, and no `use` is in progress. */
  check(): Promise<void>;
  /** Called at a backup. The result is called after its restore, and takes the model back. */
  remember?(): (into: RestoreTarget) => void;
}

export type RestoreTarget = 'same cluster' | 'new cluster';

/** Something that happens to a cluster, or that its operator does by the manual. */
export interface LifeEvent {
  readonly name: string;
  /** The event that must have happened earlier. */
  readonly after?: LifeEvent;
  /** Whether the security settings must begin in the members' files. Such an event comes in a run's first third. */
  readonly beginsWithFiles?: boolean;
  /** Whether a request may fail as unavailable during it. Otherwise every request must succeed. */
  readonly interrupts?: boolean;
  happen(life: Life): Promise<void>;
}

/** A cluster with all features in use. Events act on it, and features observe it. */
export class Life {
  readonly folder = mkdtempSync(join(tmpdir(), 'hypersync life '));
  readonly releases: Releases;
  /** For the choices of events. They depend on the seed alone. */
  readonly random: Prng;
  /** For the choices of features, whose order depends on timing. */
  readonly workloadRandom: Prng;
  /** What has happened so far, for the report of a failure. */
  readonly notes: string[] = [];
  readonly workload: Workload;
  cluster: Cluster;
  /** The number of times that the policy has been written. */
  policyEdition = 1;
  readonly #features: readonly Feature[];
  readonly #clusters: Cluster[] = [];
  readonly #began = performance.now();

  constructor(releases: Releases, seed: number, features: readonly ((life: Life) => Feature)[]) {
    this.releases = releases;
    this.random = new Prng(seed, 1);
    this.workloadRandom = new Prng(seed, 2);
    this.cluster = this.newCluster();
    this.#features = features.map((create) => create(this));
    this.workload = new Workload(this.#features, this.workloadRandom);
  }

  get seconds(): number {
    return (performance.now() - this.#began) / 1000;
  }

  get policy(): string {
    const rules = this.#features.flatMap((feature) => feature.rules ?? []);
    return policyText(this.policyEdition, rules);
  }

  note(text: string): void {
    this.notes.push(`${new Date().toISOString().slice(11, 23)} ${text}`);
  }

  /** Writes a file of the operator, and returns its path. */
  writeFile(name: string, content: string): string {
    const path = join(this.folder, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  }

  /** Chooses a member in service, for an event. */
  pickMember(): Member {
    return this.random.pick(this.cluster.serving);
  }

  /** Chooses a member in service, for a feature's request. */
  anyMember(): Member {
    return this.workloadRandom.pick(this.cluster.serving);
  }

  /** Chooses a member in service and a protocol, for a feature's request. */
  anyStore(client: ClientName): Store {
    return this.anyMember().store(this.workloadRandom.pick(PROTOCOLS), client);
  }

  /** Creates a cluster that has no hosts yet. */
  newCluster(): Cluster {
    const folder = join(this.folder, String.fromCodePoint('a'.codePointAt(0)! + this.#clusters.length));
    const cluster = new Cluster(this.releases, folder, (member) => this.#configure(member));
    this.#clusters.push(cluster);
    return cluster;
  }

  async begin({ withFiles }: { readonly withFiles: boolean }): Promise<void> {
    await this.cluster.form(this.releases.vendor.path('root'));
    if (!withFiles) await this.adoptSettings();
    await this.startApplications();
  }

  /** Lets the cluster decide its security settings, and takes the policy file out of the members' configurations. */
  async adoptSettings(): Promise<void> {
    await this.pickMember().hypersync('access', 'adopt', '--yes');
    this.cluster.ownsSettings = true;
    for (const member of this.cluster.members)
      member.writeFile('node.yaml', readFileSync(member.host.config, 'utf8').replace(POLICY_SETTING, ''));
  }

  async startApplications(): Promise<void> {
    await this.#forEachFeature('start', async (feature) => feature.start?.());
  }

  async stopApplications(): Promise<void> {
    await this.workload.pause();
    await this.#forEachFeature('stop', async (feature) => feature.stop?.());
    this.cluster.disconnect();
  }

  /** Uses every feature once. Every request must succeed. */
  async work(): Promise<void> {
    // A request that is not retried may fail during an election. The library retries these writes until that is over.
    if (this.cluster.impaired.size > 0)
      await forAll(this.cluster.serving, (member) => member.store('grpc', ACME.client).put(`${ACME.prefix}led`, 'x'));
    await this.#forEachFeature('use', async (feature) => feature.use?.());
  }

  /** Keeps requests away from a member while a task runs. */
  async without(member: Member, task: () => Promise<void>): Promise<void> {
    this.note(`  "${member.id}" is out of service`);
    this.cluster.impaired.add(member);
    await task();
    await member.untilReady();
    this.cluster.impaired.delete(member);
  }

  /** Waits for the members, and then uses and checks every feature. It leaves the workload paused. */
  async check(): Promise<void> {
    await this.workload.pause();
    await this.cluster.untilSettled();
    for (const { id, host } of this.cluster.members) assert.deepEqual(host.uncleanStops, [], `the stops of "${id}"`);
    await this.work();
    await this.#forEachFeature('check', (feature) => feature.check());
  }

  /** Remembers the models while the workload is paused. The result takes them back after a restore. */
  remember(): (into: RestoreTarget) => void {
    const rewinds = this.#features.map((feature) => feature.remember?.());
    return (into) => {
      for (const rewind of rewinds) rewind?.(into);
    };
  }

  async close({ keepsFiles = false } = {}): Promise<void> {
    this.workload.abandon();
    await forAll(this.#clusters, (cluster) => cluster.close());
    // Without a cluster, an application may fail to stop in order.
    await Promise.allSettled(this.#features.map(async (feature) => feature.stop?.()));
    for (const cluster of this.#clusters) cluster.disconnect();
    if (!keepsFiles) await removeFolder(this.folder);
  }

  #configure(member: Member): string {
    const settings = this.#features.map((feature) => feature.configure?.(member) ?? '').join('');
    if (this.cluster.ownsSettings) return settings;
    member.writeFile('policy.yaml', this.policy);
    return POLICY_SETTING + settings;
  }

  async #forEachFeature(step: string, task: (feature: Feature) => Promise<void>): Promise<void> {
    await forAll(this.#features, (feature) =>
      task(feature).catch((cause: unknown) => {
        throw new Error(`The feature "${feature.name}" failed in its ${step}.`, { cause });
      }),
    );
  }
}
