/** @file A mix of the requests that the storage layer of a Kubernetes API server sends. */
import { randomInt } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { RoundTimer } from '../cluster/timing.ts';
import type { EtcdCalls } from './etcd-client.ts';
import { randomLeaseId, TTL_SECONDS } from './leases.ts';
import { PAGE_SIZE } from './lists.ts';
import { currentRevision, type Change, type Entry } from './store-client.ts';
import { swap } from './transactions.ts';
import { forEachIndex, numbered, randomValue, requireEntry, uniquePrefix, type Workload } from './workload.ts';

/** The number of namespaces. Each has one request in flight, and nothing else changes its objects. */
export const NAMESPACES = 16;
const POD_BYTES = 2048;
const PODS_PER_NODE = 25;
const EVENTS_PER_LEASE = 1000;
const CREATED_AT_ONCE = 8;

/** The share of each operation in percent. */
const MIX = { renewNode: 30, updatePod: 15, getPod: 34, replacePod: 10, createEvent: 10, listPods: 1 } as const;
type Operation = keyof typeof MIX;
const OPERATIONS = Object.entries(MIX).flatMap(([name, share]) => Array<Operation>(share).fill(name as Operation));
/** This is coprime to 100, so stepping by it interleaves the operations and keeps their shares. */
const STRIDE = 37;

/** The keys of one kind of object, with the watch that fills the API server's cache. */
class Resource {
  readonly prefix: string;
  readonly #client: EtcdCalls;
  #expected: Change[] = [];
  #received: Change[] = [];
  #failure: unknown;

  constructor(client: EtcdCalls, prefix: string) {
    this.#client = client;
    this.prefix = prefix;
  }

  create(key: string, value: string, lease?: number): Promise<Entry> {
    return this.#write(key, undefined, value, lease);
  }

  update(previous: Entry): Promise<Entry> {
    return this.#write(previous.key, previous, randomValue(previous.value.length));
  }

  async delete(previous: Entry): Promise<void> {
    const { key, revision: expected } = previous;
    const { succeeded, revision } = await this.#client.writeIf({ key, guard: 'revision', expected, value: null });
    if (!succeeded) throw new Error(`A delete of ${key} at revision ${expected} failed.`);
    this.#expected.push({ key, value: '', revision, isDelete: true, previous });
  }

  /** Watches the changes from this revision on, which must be after all writes so far. */
  watch(from: number): Promise<void> {
    this.#expected = [];
    const onChange = (change: Change): void => void this.#received.push(change);
    return this.#client.watch(this.prefix, { onChange, onError: (error) => (this.#failure ??= error) }, from);
  }

  /** Waits until the watch has reported each write since the last call, once and in order. Returns their number. */
  async checkWatch(): Promise<number> {
    while (this.#received.length < this.#expected.length && this.#failure === undefined) await setTimeout(1);
    if (this.#failure !== undefined) throw this.#failure;
    const expected = this.#expected.splice(0).sort((a, b) => a.revision - b.revision);
    for (const [index, change] of this.#received.splice(0).entries()) {
      const write = expected[index];
      requireEntry('A watch', change, write);
      requireEntry("An event's previous entry", change.previous, write?.previous);
      if (change.isDelete !== write?.isDelete) throw new Error(`An event for ${change.key} had the wrong type.`);
    }
    return expected.length;
  }

  async #write(key: string, previous: Entry | undefined, value: string, lease?: number): Promise<Entry> {
    const entry = await swap(this.#client, key, previous?.revision ?? 0, value, lease);
    this.#expected.push({ ...entry, isDelete: false, previous });
    return entry;
  }
}

/** What a namespace's objects are known to be, in the order of their keys. */
interface Namespace {
  readonly name: string;
  readonly pods: Entry[];
  /** Kubernetes' Lease objects, which are the heartbeats of nodes. They are plain keys in etcd. */
  readonly nodes: Entry[];
  step: number;
}

/**
 * The workload of a Kubernetes API server, whose operations are drawn from `MIX`. A round also compacts the history,
 * and ends once the watches have caught up.
 */
export class KubernetesMix implements Workload {
  readonly #client: EtcdCalls;
  readonly #root = `/${uniquePrefix('registry')}`;
  readonly #pods: Resource;
  readonly #nodes: Resource;
  readonly #events: Resource;
  readonly #namespaces: Namespace[] = [];
  readonly #firstLease = randomLeaseId();
  /** The grant of each lease that events share. */
  readonly #grants: Promise<unknown>[] = [];
  #eventCount = 0;
  #compactions = 0;
  /** The revision up to which the next round compacts. */
  #compactTo = 0;

  private constructor(connect: () => EtcdCalls) {
    this.#client = connect();
    this.#pods = new Resource(this.#client, `${this.#root}pods/`);
    this.#nodes = new Resource(connect(), `${this.#root}leases/`);
    this.#events = new Resource(connect(), `${this.#root}events/`);
  }

  /** @param connect Returns a new client. Each kind of object has one, as in Kubernetes. */
  static async open(connect: () => EtcdCalls, pods: number): Promise<KubernetesMix> {
    const mix = new KubernetesMix(connect);
    await forEachIndex(NAMESPACES, NAMESPACES, (index) => mix.#addNamespace(index, Math.ceil(pods / NAMESPACES)));
    mix.#compactTo = await currentRevision(mix.#client);
    for (const resource of mix.#resources) await resource.watch(mix.#compactTo + 1);
    return mix;
  }

  async run(timer: RoundTimer): Promise<number> {
    const loads = this.#namespaces.map((namespace) => timer.repeat(() => this.#operate(namespace)));
    await Promise.all([this.#compact(), ...loads]);
    // The compaction writes one key.
    return 1 + (await this.#checkWatches());
  }

  async finish(): Promise<void> {
    await this.#checkWatches();
  }

  get #resources(): readonly Resource[] {
    return [this.#pods, this.#nodes, this.#events];
  }

  async #checkWatches(): Promise<number> {
    let writes = 0;
    for (const resource of this.#resources) writes += await resource.checkWatch();
    return writes;
  }

  async #addNamespace(index: number, pods: number): Promise<void> {
    const name = `${numbered('namespace-', index)}/`;
    const createAll = async (resource: Resource, count: number, bytes?: number): Promise<Entry[]> => {
      const entries: Entry[] = [];
      await forEachIndex(count, CREATED_AT_ONCE, async (at) => {
        entries[at] = await resource.create(numbered(resource.prefix + name, at), randomValue(bytes));
      });
      return entries;
    };
    this.#namespaces.push({
      name,
      pods: await createAll(this.#pods, pods, POD_BYTES),
      nodes: await createAll(this.#nodes, Math.ceil(pods / PODS_PER_NODE)),
      step: Math.floor((index * OPERATIONS.length) / NAMESPACES),
    });
  }

  async #operate(namespace: Namespace): Promise<void> {
    const { name, pods, nodes } = namespace;
    const operation = OPERATIONS[(namespace.step++ * STRIDE) % OPERATIONS.length]!;
    const objects = operation === 'renewNode' ? nodes : pods;
    const index = randomInt(objects.length);
    const object = objects[index]!;
    switch (operation) {
      case 'renewNode':
        nodes[index] = await this.#nodes.update(object);
        return;
      case 'updatePod':
        pods[index] = await this.#pods.update(object);
        return;
      case 'getPod':
        return requireEntry('A read', await this.#client.get(object.key), object);
      case 'replacePod':
        await this.#pods.delete(object);
        pods[index] = await this.#pods.create(object.key, randomValue(POD_BYTES));
        return;
      case 'createEvent':
        return this.#createEvent(name);
      case 'listPods':
        return this.#listPods(namespace);
    }
  }

  async #createEvent(namespace: string): Promise<void> {
    const number = this.#eventCount++;
    const group = Math.floor(number / EVENTS_PER_LEASE);
    const lease = this.#firstLease + group;
    await (this.#grants[group] ??= this.#client.grant(lease, TTL_SECONDS));
    await this.#events.create(numbered(this.#events.prefix + namespace, number), randomValue(), lease);
  }

  async #listPods({ name, pods }: Namespace): Promise<void> {
    let count = 0;
    for await (const { entries } of this.#client.pages(this.#pods.prefix + name, PAGE_SIZE))
      for (const entry of entries) requireEntry('A list', entry, pods[count++]);
    requireEntry('A list', undefined, pods[count]);
  }

  /** Compacts the history up to the previous round. API servers elect who compacts through the version of one key. */
  async #compact(): Promise<void> {
    const key = `${this.#root}compact_rev_key`;
    const claim = { key, guard: 'version', expected: this.#compactions++, value: String(this.#compactTo) } as const;
    const { succeeded, revision } = await this.#client.writeIf(claim);
    if (!succeeded) throw new Error(`${key} does not have version ${claim.expected}.`);
    await this.#client.compact(this.#compactTo);
    this.#compactTo = revision;
  }
}
