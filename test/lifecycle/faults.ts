import { commitsLocally } from '../../packages/runtime/host/src/epoch-kinds/kind-of.ts';
import { copyFiles, type HostFiles } from '../world/host.ts';
import type { Judge } from './judge/judge.ts';
import { cloneOf, MEETING_MS } from './judge/membership.ts';
import type { Site } from './site.ts';

/** An event has happened, or was skipped for the reason that this gives. */
export type Outcome = 'done' | 'timed out' | `${'skipped' | 'partly skipped'}: ${string}`;

export const BEYOND_MODEL = 'skipped: beyond the fault model';

/** The manual says that a copy can go unnoticed if it lacks only the writes of a member's last moments. */
const LEAST_AGE_MS = 1000;

interface Snapshot {
  readonly at: number;
  readonly rebuilds: number;
  readonly hosts: ReadonlyMap<string, HostFiles>;
}

/** What happens to the hosts' data. A fault that the manual does not cover is skipped. The victim stays off. */
export class DataFaults {
  readonly #site: Site;
  readonly #judge: Judge;
  readonly #snapshots = new Map<string, Snapshot>();

  constructor(site: Site, judge: Judge) {
    this.#site = site;
    this.#judge = judge;
  }

  /** Returns the labels of the snapshots that have a host. */
  snapshotsOf(name: string): readonly string[] {
    return [...this.#snapshots].filter(([, { hosts }]) => hosts.has(name)).map(([label]) => label);
  }

  /** Takes a snapshot of every host. */
  async copy(label: string): Promise<Outcome> {
    const { world, names, now } = this.#site;
    // An old copy of a wrong state would be a second fault.
    const right = names.filter((name) => !this.#judge.membership.differing.has(name));
    const copies = await Promise.all(right.map(async (name) => [name, await copyFiles(world.host(name))] as const));
    this.#snapshots.set(label, { at: now, rebuilds: this.#judge.membership.rebuilds, hosts: new Map(copies) });
    return 'done';
  }

  async lose(name: string, lost: 'disk' | 'host'): Promise<Outcome> {
    const { membership } = this.#judge;
    if (!membership.mayLose(name)) return BEYOND_MODEL;
    const isUnseenVoter = this.#isUnseenVoter(name);
    await this.wipe(name, lost);
    const { file, clusterFile } = this.#site.world.host(name);
    if (file.joins || (clusterFile !== null && clusterFile.members.length > 1)) membership.joins(name);
    // The manual says that such a node founds a second cluster if it hears from no other member in time.
    else if (clusterFile !== null || file.peers.length === 1 || commitsLocally(this.#site.descriptorOf(file.mechanism)))
      membership.strays(name);
    else if (this.#isQuorumOfFounders(name)) for (const one of this.#blankFounders()) membership.strays(one);
    // The manual says that it counts as a late founder if no witness turns up.
    else if (isUnseenVoter) membership.strays(name);
    return 'done';
  }

  /** Whether a founder has begun to vote in the first epoch, and no other host has stored that yet. */
  #isUnseenVoter(name: string): boolean {
    const { world, names } = this.#site;
    if (this.#judge.membership.latest.number > 1 || world.host(name).directory.ids.clusterId === null) return false;
    return names.every((peer) => world.host(peer).directory.ids.others[name] === undefined);
  }

  /** Replaces a host's data directory with an empty one, whether or not the fault model allows that. */
  async wipe(name: string, lost: 'disk' | 'host'): Promise<void> {
    this.#site.kill(name);
    await this.#judge.losesData(name);
    this.#site.world.wipe(name, lost);
  }

  /** Destroys the data of all other members, which takes a forced recovery or a rebuild under most mechanisms. */
  async loseAllBut(survivor: string): Promise<Outcome> {
    const { membership, ledger } = this.#judge;
    const { members, latest } = membership;
    const isCurrent = this.#site.world.host(survivor).directory.latest?.genesis.epoch.number === latest.number;
    const isSettled = members.every((name) => membership.isIntact(name));
    if (!members.includes(survivor) || members.length === 1 || !isCurrent || !isSettled)
      return 'skipped: no sound survivor';
    membership.isDisaster = true;
    for (const name of members.filter((one) => one !== survivor)) await this.wipe(name, 'disk');
    this.#judge.historyBreaks();
    await ledger.excuseUnlessAt('the survivor lacked them', [survivor]);
    return 'done';
  }

  /** Flips a bit in the last but one record of a log, or in a segment of a checkpoint. */
  async damage(name: string, part: 'log' | 'state'): Promise<Outcome> {
    const { membership } = this.#judge;
    if (!membership.mayLose(name) || !membership.isIntact(name)) return BEYOND_MODEL;
    const { directory } = this.#site.world.host(name);
    const blobs = await directory.blobs.list();
    if (part === 'state' && blobs.length === 0) return 'skipped: no checkpoint';
    this.#site.kill(name);
    membership.lostData(name);
    if (part === 'state') {
      const blob = this.#site.world.simulation.random.pick(blobs);
      const bytes = Buffer.from(directory.blobs.read(blob, 0, Number.MAX_SAFE_INTEGER));
      bytes[bytes.length >> 1]! ^= 1;
      await directory.blobs.write(blob, bytes);
    } else {
      directory.damageLogs();
      await this.#judge.damagesLog(name);
    }
    return 'done';
  }

  /** Starts a member from an earlier snapshot of its data directory or its whole host. */
  async revert(name: string, label: string, part: 'disk' | 'host'): Promise<Outcome> {
    const files = await this.#oldFiles(name, label);
    if (typeof files === 'string') return files;
    this.#site.kill(name);
    await this.#judge.losesData(name);
    Object.assign(this.#site.world.host(name), part === 'host' ? files : { directory: files.directory });
    return this.#startStray(name);
  }

  /** Starts a second host from an earlier snapshot of a member. */
  async clone(name: string, label: string): Promise<Outcome> {
    const files = await this.#oldFiles(name, label);
    if (typeof files === 'string') return files;
    if (this.#site.world.hosts.some((host) => host.name === cloneOf(name))) return 'skipped: it has had a clone';
    this.#site.create(cloneOf(name), files);
    return this.#startStray(cloneOf(name));
  }

  async #oldFiles(name: string, label: string): Promise<HostFiles | Outcome> {
    const site = this.#site;
    const { membership } = this.#judge;
    const snapshot = this.#snapshots.get(label);
    const files = snapshot?.hosts.get(name);
    if (snapshot === undefined || files === undefined) return 'skipped: no such snapshot';
    // Only members that have seen the newer log can notice an old copy, and only clusters with IDs a former one.
    const isNoticed = site.isConnected && membership.honest.every((one) => site.isReady(one));
    const isOfFormer = snapshot.rebuilds < membership.rebuilds;
    const canTell = !isOfFormer || files.clusterFile?.clusterId != null;
    if (!membership.mayLose(name) || !isNoticed || !canTell || site.now - snapshot.at < LEAST_AGE_MS)
      return BEYOND_MODEL;
    return copyFiles(files);
  }

  async #startStray(name: string): Promise<Outcome> {
    this.#judge.membership.strays(name);
    this.#site.start(name);
    await this.#site.pass(MEETING_MS);
    return 'done';
  }

  #blankFounders(): readonly string[] {
    const { membership } = this.#judge;
    const { world } = this.#site;
    return membership.members.filter((one) => !membership.isIntact(one) && world.host(one).clusterFile === null);
  }

  #isQuorumOfFounders(name: string): boolean {
    const { peers } = this.#site.world.host(name).file;
    return 2 * this.#blankFounders().filter((one) => peers.includes(one)).length > peers.length;
  }
}
