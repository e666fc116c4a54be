import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, errorFrom, type HyperSyncError } from '@hypersync/base';
import { Prng } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { Store } from '@hypersync/state';
import type { Finding } from '../../src/epoch/node-event.ts';
import type { Node } from '../../src/node/node.ts';
import { contentOf, FILE_DAMAGES } from '../../../state/test/file-damage.ts';
import { CheckedClient, STUCK_MS, type Route } from './checked-client.ts';
import { listDataFiles, type DataFile, type FileKind } from './data-files.ts';
import type { DiskCluster } from './disk-cluster.ts';

const CLIENTS = 3;
/** Each client makes this many requests before a damage, during it and after it. */
const REQUESTS_PER_PHASE = 2;
/** A file is damaged again if the first attempts leave it as it was, as when a page of zeros is zeroed. */
const DAMAGE_ATTEMPTS = 8;

/** A member that was stopped has no other copy of these, and may have voted on what they held. */
const IRREPLACEABLE: readonly FileKind[] = ['begin', 'log segment', 'log image'];
/** These never change, so a repair must restore every byte. */
const IMMUTABLE: readonly FileKind[] = ['segment', 'head', 'node', 'begin', 'used'];
const INDEX_FILES = ['index.sqlite-wal', 'index.sqlite'];

export interface Plan {
  readonly kind: FileKind;
  readonly isStopped: boolean;
  /** The kinds of damage in order of preference. The first that changes the file is applied. */
  readonly damages: readonly string[];
}

/**
 * - `repaired`: the member reported a repair.
 * - `harmless`: it proved sound without one, because it did not need the damaged bytes or wrote them again.
 * - `refused`: it did not run until the file was put back.
 */
export type Outcome = 'repaired' | 'harmless' | 'refused';

export interface Result {
  readonly damage: string;
  readonly outcome: Outcome;
}

interface Applied extends DataFile {
  readonly damage: string;
  readonly original: Buffer;
}

/** Damages one file of a cluster at a time, while clients check every answer. */
export class DamageTrial {
  readonly clients: readonly CheckedClient[];
  readonly repairs: Finding[] = [];
  /** What has happened since the current damage was planned, for the message of a failure. */
  history: string[] = [];
  readonly #cluster: DiskCluster;
  readonly #random: Prng;
  readonly #routing: Prng;
  /** What files held in an earlier round, by path. */
  readonly #older = new Map<string, Buffer>();

  constructor(cluster: DiskCluster, random: Prng) {
    this.#cluster = cluster;
    this.#random = random;
    this.#routing = new Prng(random.nextU32());
    this.clients = Array.from({ length: CLIENTS }, (_, i) => new CheckedClient(i + 1, new Prng(random.nextU32())));
    cluster.onEvent = (event) => {
      if (event.type === 'state-repaired') this.repairs.push(event.finding);
      if (event.type === 'state-damaged') this.history.push(`${event.node} found: ${event.finding.problem}`);
      if (event.type === 'node-failed') this.history.push(`${event.node} failed: ${event.error.message}`);
    };
  }

  async start(): Promise<void> {
    const cluster = this.#cluster;
    await Promise.all(cluster.ids.map((id) => cluster.start(id)));
    await Promise.all(this.clients.map((client) => client.fill(this.#routeTo(null))));
    await this.#work(null);
    for (const id of cluster.ids) await this.#verify(id);
  }

  /** Returns null if no member has a file of that kind now, or if no damage changes it. */
  async run(plan: Plan): Promise<Result | null> {
    const candidates = this.#cluster.ids.filter((id) => this.#filesOf(id).some(({ kind }) => kind === plan.kind));
    if (candidates.length === 0) return null;
    const id = this.#random.pick(candidates);
    this.history = [`${plan.kind} of ${id}, which is ${plan.isStopped ? 'stopped' : 'running'}`];
    for (const { kind, path } of this.#filesOf(id))
      if (kind === plan.kind && !this.#older.has(path)) this.#older.set(path, contentOf(path));
    const repairsBefore = this.repairs.length;
    await this.#work(id);

    const [applied] = await Promise.all([this.#damageMember(id, plan), this.#work(id)]);
    const isRefused = applied !== null && plan.isStopped && (await this.#startDamaged(id, applied));
    if (applied === null && plan.isStopped) await this.#cluster.start(id);
    await this.#work(id);
    await this.#verify(id);
    if (applied === null) return null;
    this.#assertRestored(id, applied);
    if (isRefused) return { damage: applied.damage, outcome: 'refused' };
    return { damage: applied.damage, outcome: this.repairs.length > repairsBefore ? 'repaired' : 'harmless' };
  }

  /** Restarts all members at once, so that they have only their files, and checks that no write is lost. */
  async finish(): Promise<void> {
    const cluster = this.#cluster;
    this.history = ['all members restart'];
    await Promise.all(cluster.ids.map((id) => cluster.stop(id)));
    await Promise.all(cluster.ids.map((id) => cluster.start(id)));
    await this.#work(null);
    for (const id of cluster.ids) await this.#verify(id);
  }

  /** Half of the first attempts go to the damaged member, if it runs. Retries go to the others. */
  #routeTo(damaged: NodeId | null): Route {
    return (attempt) => {
      const { running } = this.#cluster;
      const preferred = attempt === 0 && this.#routing.chance(1, 2) && running.find(({ id }) => id === damaged);
      return preferred || this.#routing.pick(running.filter(({ id }) => id !== damaged));
    };
  }

  async #work(damaged: NodeId | null): Promise<void> {
    const route = this.#routeTo(damaged);
    const work = async (client: CheckedClient): Promise<void> => {
      for (let i = 0; i < REQUESTS_PER_PHASE; i++) await client.step(route);
    };
    await Promise.all(this.clients.map(work));
  }

  #filesOf(id: NodeId, node = this.#cluster.node(id)): DataFile[] {
    return listDataFiles(this.#cluster.directoryOf(id), new Set(node.checkpoints.map(({ head }) => head.hash)));
  }

  async #damageMember(id: NodeId, plan: Plan): Promise<Applied | null> {
    const node = this.#cluster.node(id);
    await sleep(this.#random.nextInt(8));
    if (plan.isStopped) await this.#stop(id, plan.kind);
    const files = this.#filesOf(id, node).filter(({ kind }) => kind === plan.kind);
    if (files.length === 0) return null;
    const file = this.#random.pick(files);
    const original = contentOf(file.path);
    // A file that has no earlier content is mistaken for another of its kind.
    const older = this.#older.get(file.path);
    const other = older === undefined || older.equals(original) ? contentOf(this.#random.pick(files).path) : older;
    if (this.#random.chance(1, 2)) this.#older.delete(file.path);
    for (const damage of plan.damages.filter((name) => isApplicable(name, original, other))) {
      if (!this.#change(file.path, damage, original, other)) continue;
      this.history.push(`${damage}: ${basename(file.path)}`);
      return { ...file, damage, original };
    }
    return null;
  }

  /** Returns whether the file differs from the original afterwards. */
  #change(path: string, damage: string, original: Buffer, other: Buffer): boolean {
    try {
      for (let attempt = 0; attempt < DAMAGE_ATTEMPTS; attempt++) {
        FILE_DAMAGES[damage]!({ random: this.#random, path, other });
        if (!existsSync(path) || !readFileSync(path).equals(original)) return true;
      }
    } catch (thrown) {
      // The running member has just deleted the file.
      if ((thrown as NodeJS.ErrnoException).code !== 'ENOENT') throw thrown;
    }
    return false;
  }

  /** SQLite deletes its log when it is closed, so for that file the index is left as a crash leaves it. */
  async #stop(id: NodeId, kind: FileKind): Promise<void> {
    const names = kind === 'index.sqlite-wal' ? INDEX_FILES : [];
    const paths = names.map((name) => join(this.#cluster.directoryOf(id), 'state', name));
    const copies = paths.map((path) => [path, contentOf(path)] as const);
    await this.#cluster.stop(id, this.#random.pick([0, 50, 50]));
    for (const [path, content] of copies) writeFileSync(path, content);
  }

  /** Returns whether the member refused to run. It then runs with the original file. */
  async #startDamaged(id: NodeId, { kind, path, original }: Applied): Promise<boolean> {
    const refusal: HyperSyncError | null = await this.#cluster.start(id).then(() => null, errorFrom);
    if (refusal === null) return false;
    if (!IRREPLACEABLE.includes(kind) || refusal.code !== codes.storageCorrupt) throw refusal;
    assert.match(refusal.hint, /hypersync members remove/);
    this.history.push(`${id} refused to start: ${refusal.message}`);
    writeFileSync(path, original);
    await this.#cluster.start(id);
    return true;
  }

  /** Waits until the cluster is sound, and reads every key from one member. No member may ever have diverged. */
  async #verify(id: NodeId): Promise<void> {
    const node = this.#cluster.node(id);
    const deadline = performance.now() + STUCK_MS;
    const listAll = (route: Route) => Promise.all(this.clients.map((client) => client.list(route)));
    await listAll(this.#routeTo(id));
    for (let check = await node.integrity.check(); !check.isSound; check = await node.integrity.check()) {
      assert.ok(performance.now() < deadline, `the cluster does not heal: ${JSON.stringify(check)}`);
      await sleep(20);
    }
    await listAll(() => node);
    for (const { id: member, integrity } of this.#cluster.running) {
      const { divergence, dispute } = integrity.report.found;
      assert.equal(divergence + dispute, 0, `the state of ${member} has diverged`);
    }
  }

  #assertRestored(id: NodeId, { kind, path, original }: Applied): void {
    const isBlob = kind === 'segment' || kind === 'head';
    if (!IMMUTABLE.includes(kind) || (isBlob && !needsBlob(this.#cluster.node(id), basename(path)))) return;
    assert.ok(contentOf(path).equals(original), 'the cluster is reported sound, but the file is still damaged');
  }
}

function isApplicable(damage: string, original: Buffer, other: Buffer): boolean {
  if (original.length === 0) return damage === 'deletion';
  return !damage.includes('another copy') || !other.equals(original);
}

function needsBlob({ member, checkpoints }: Node, hash: string): boolean {
  const { machine } = member.state;
  assert.ok(machine instanceof Store);
  const needed = [checkpoints.at(-1)?.head, ...machine.state.keyspace.log.segments];
  return needed.some((blob) => blob?.hash === hash);
}
