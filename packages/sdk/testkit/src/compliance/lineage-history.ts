/** @file A random history of a keyed mechanism that declares `capabilities.continues`. */
import assert from 'node:assert/strict';
import { Prng } from '@hypersync/consensus-kit';
import type { Guarantee, NodeId, Position, VersionVector } from '@hypersync/interface';
import { isAcknowledged, KeyedCluster } from '../clusters/keyed-cluster.ts';
import { foundersOf } from './keyed.ts';
import { formatOfSeed, type ComplianceOptions } from './options.ts';

const ROUNDS = 30;
const SETTLE = 20_000_000;
const REQUEST_TIMEOUT = 100_000;
const INHERITED = ['old 1', 'old 2', 'old 3', 'old 4'];
/** Keys that all members overwrite and delete concurrently. Only agreement is required of them. */
const CONTENDED = ['x', 'y', 'z'];

/**
 * Runs writes and deletes through partitions, crashes, absences, joins and removals, and then seals the epoch.
 * @throws If members disagree, an acknowledged write is lost, or a deleted key returns.
 */
export function checkLineageHistory<G extends Guarantee>(options: ComplianceOptions<G>, seed: number): void {
  try {
    new History(options, seed).run();
  } catch (cause) {
    throw new Error(`The history with HYPERSYNC_SEED=${seed} failed: ${String(cause)}`, { cause });
  }
}

class History<G extends Guarantee> {
  readonly #options: ComplianceOptions<G>;
  readonly #cluster: KeyedCluster<G>;
  readonly #prng: Prng;
  /**
   * The keys that must exist or must be deleted, each with the member that acknowledged the last change. Each key is
   * written once, and its value is the key itself.
   */
  readonly #expected = new Map<string, { readonly exists: boolean; readonly by: NodeId | null }>();
  readonly #digestByFrontier = new Map<string, string>();
  #members: readonly NodeId[];
  /** The member that is still in an earlier epoch. */
  #absent: NodeId | null = null;
  #writes = 0;

  constructor(options: ComplianceOptions<G>, seed: number) {
    const { plugin, variants = [] } = options;
    this.#options = options;
    this.#prng = new Prng(seed);
    this.#members = foundersOf(options);
    const sizes = [this.#members.length, this.#members.length + 1];
    const configs = [{}, ...variants]
      .map((variant) => ({ ...options.config, ...options.lineageConfig, ...variant }))
      .filter((config) => sizes.every((size) => plugin.validateConfig(config, size).length === 0));
    const inherited = plugin.heritage === undefined ? [] : INHERITED;
    const entries = inherited.map((key) => ({ key, values: [new TextEncoder().encode(key)] }));
    this.#cluster = new KeyedCluster(plugin, this.#members, {
      seed,
      format: formatOfSeed(options, seed),
      config: configs[seed % configs.length] ?? {},
      ...(entries.length > 0 && { inheritance: { kind: 'keyed', entries } }),
    });
    for (const key of inherited) this.#expected.set(key, { exists: true, by: null });
  }

  run(): void {
    for (let round = 1; round <= ROUNDS; round++) {
      if (round % 6 === 0) this.#continueEpoch();
      else this.#disturb();
      for (let i = 0; i < 10; i++) this.#operate(this.#prng.pick(this.#members));
      this.#cluster.run(this.#prng.nextInt(400_000));
      for (const id of this.#members) this.#checkDigest(id);
    }
    if (this.#absent !== null) this.#cluster.enter(this.#absent);
    this.#cluster.heal();
    this.#cluster.run(SETTLE);
    this.#checkStates();
    if (this.#options.plugin.descriptor.capabilities.stop !== 'none') this.#checkSeal();
  }

  #disturb(): void {
    const cluster = this.#cluster;
    const id = this.#prng.pick(this.#members);
    switch (this.#prng.pick(['isolate', 'lose', 'crash', 'heal'] as const)) {
      case 'isolate':
        cluster.passes = ({ from, to }) => from !== id && to !== id;
        return;
      case 'lose':
        cluster.passes = () => this.#prng.nextInt(3) > 0;
        return;
      case 'crash':
        cluster.crash(id);
        return cluster.start(id);
      case 'heal':
        return cluster.heal();
    }
  }

  /**
   * Adds or removes a member. An added member may reuse a removed member's name. Another member may miss the change.
   */
  #continueEpoch(): void {
    const cluster = this.#cluster;
    if (this.#absent !== null && this.#prng.nextInt(2) === 0) {
      cluster.enter(this.#absent);
      this.#absent = null;
    }
    const present = this.#members.filter((id) => id !== this.#absent);
    cluster.heal();
    cluster.until(() => present.every((id) => cluster.site(id).mechanism.status().ready));

    const added = [...foundersOf(this.#options), 'spare'].find((id) => !this.#members.includes(id));
    if (added === undefined) this.#remove(this.#prng.pick(this.#members));
    this.#absent ??= this.#prng.pick([null, ...this.#members]);
    if (added !== undefined) this.#members = [...this.#members, added];
    cluster.continueEpoch(this.#members, { absent: this.#absent === null ? [] : [this.#absent] });
  }

  /**
   * Removes a member. Writes that only this member acknowledged may be lost with it, so they are no longer expected. A
   * register is the exception, because a quorum stores each write before it is acknowledged.
   */
  #remove(id: NodeId): void {
    this.#members = this.#members.filter((member) => member !== id);
    if (this.#absent === id) this.#absent = null;
    if (this.#options.plugin.descriptor.guarantee === 'register') return;
    for (const [key, { by }] of this.#expected) if (by === id) this.#expected.delete(key);
  }

  #operate(id: NodeId): void {
    const cluster = this.#cluster;
    const fresh = `key ${++this.#writes}`;
    switch (this.#prng.pick(['put', 'put', 'delete', 'overwrite', 'contend'] as const)) {
      case 'put': {
        const outcome = cluster.wait(id, cluster.startPut(id, fresh, fresh), REQUEST_TIMEOUT);
        if (isAcknowledged(outcome)) this.#expected.set(fresh, { exists: true, by: id });
        return;
      }
      case 'delete':
        return this.#deleteIfSeen(id, this.#prng.pick([fresh, ...this.#expected.keys()]));
      case 'overwrite':
        return void cluster.startPut(id, this.#prng.pick(CONTENDED), fresh);
      case 'contend':
        return void cluster.request(id, { type: 'delete', key: this.#prng.pick(CONTENDED) });
    }
  }

  #deleteIfSeen(id: NodeId, key: string): void {
    const cluster = this.#cluster;
    const read = cluster.wait(id, cluster.startGet(id, key), REQUEST_TIMEOUT);
    if (read.kind !== 'result' || read.result.type !== 'get' || read.result.values.length === 0) return;
    const outcome = cluster.wait(id, cluster.request(id, { type: 'delete', key }), REQUEST_TIMEOUT);
    if (isAcknowledged(outcome)) this.#expected.set(key, { exists: false, by: id });
    else if (outcome.kind === 'unknown') this.#expected.delete(key);
  }

  #checkDigest(id: NodeId): void {
    const outcome = this.#cluster.wait(id, this.#cluster.request(id, { type: 'digest' }), REQUEST_TIMEOUT);
    if (outcome.kind !== 'result' || outcome.result.type !== 'digest') return;
    const frontier = frontierOf(outcome.position);
    if (frontier === null) return;
    const text = JSON.stringify(frontier, Object.keys(frontier).sort());
    const { digest } = outcome.result;
    assert.equal(digest, this.#digestByFrontier.get(text) ?? digest, `Node "${id}" has another digest for ${text}.`);
    this.#digestByFrontier.set(text, digest);
  }

  #checkStates(): void {
    const cluster = this.#cluster;
    const first = this.#members[0]!;
    for (const [key, { exists }] of this.#expected) {
      const problem = exists ? `The acknowledged key "${key}" is lost.` : `The deleted key "${key}" is back.`;
      assert.deepEqual(cluster.get(first, key), exists ? [key] : [], problem);
    }
    for (const id of this.#members) {
      assert.deepEqual(cluster.scan(id), cluster.scan(first), `Nodes "${id}" and "${first}" have different values.`);
      // The replicas of a register may differ, as long as every quorum agrees.
      if (this.#options.plugin.descriptor.guarantee === 'register') continue;
      assert.equal(cluster.digest(id), cluster.digest(first), `Nodes "${id}" and "${first}" have different digests.`);
    }
  }

  #checkSeal(): void {
    const cluster = this.#cluster;
    const first = this.#members[0]!;
    const keys = cluster.keys(first);
    cluster.stop(first, ROUNDS);
    cluster.until(() => this.#members.every((id) => cluster.site(id).sealed !== null));
    for (const id of this.#members) {
      assert.deepEqual(cluster.site(id).sealed?.state, cluster.site(first).sealed?.state, 'The sealed states differ.');
      assert.deepEqual(cluster.keys(id), keys, `Node "${id}" scans other keys after the seal.`);
    }
  }
}

function frontierOf(position: Position): VersionVector | null {
  if (position.class === 'convergent') return position.frontier;
  return position.class === 'causal' ? position.context : null;
}
