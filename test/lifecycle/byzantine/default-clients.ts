import { codes, errorFrom, isHyperSyncError, toUtf8 } from '@hypersync/base';
import type { Prng } from '@hypersync/consensus-kit';
import { prefixRange, type KeyWatchBatch } from '@hypersync/kv-model';
import { withDeadline, type StoreConnection } from '@hypersync/network';
import { isSameWrite, type Applied, type Claimed } from '../judge/auditor.ts';
import { textsOf, type Judge } from '../judge/judge.ts';
import type { Site } from '../site.ts';
import { connectInMemory } from './memory-connection.ts';
import type { Service, Traitor } from './traitor.ts';

const MAX_IN_FLIGHT = 4;
const TIMEOUT_MS = 10_000;
const RETRY_MS = 200;
const ATTEMPTS = 2;

/** The keys that the clients use until a restore replaces the state. */
interface Keys {
  readonly prefix: string;
  /** For each key, the number of its changes that some client has been told of. */
  readonly known: Map<string, number>;
}

/** The applications that trust no single member. Each answer that they accept must be what the honest members have. */
export class DefaultClients {
  readonly #site: Site;
  readonly #judge: Judge;
  readonly #traitor: Traitor | null;
  readonly #random: Prng;
  /**
   * The first lasts for the whole life. The second is replaced now and then, so that it starts at the traitor again.
   */
  readonly #connections: StoreConnection[] = [];
  #keys: Keys | null = null;
  #watch: AsyncIterator<KeyWatchBatch> | null = null;
  #requests = 0;
  #inFlight = 0;

  constructor(site: Site, judge: Judge, traitor: Traitor | null, random: Prng) {
    this.#site = site;
    this.#judge = judge;
    this.#traitor = traitor;
    this.#random = random;
  }

  get isIdle(): boolean {
    return this.#inFlight === 0;
  }

  /** Sends one random request, and checks its answer. */
  async request(): Promise<void> {
    const random = this.#random;
    const keys = this.#currentKeys();
    this.#connect();
    if (keys === null || this.#connections.length === 0 || this.#inFlight >= MAX_IN_FLIGHT) return;
    if (keys !== this.#keys) this.#site.spawn(this.#follow((this.#keys = keys)));
    const [connection, key] = [random.pick(this.#connections), `${keys.prefix}${random.nextInt(2)}`];
    const kind = random.pick(['propose', 'compare', 'compare', 'put', 'read', 'get'] as const);
    const session = { id: 1, sequence: ++this.#requests };
    const value = `<c${session.sequence}>`;
    const expected = this.#changesOf(key).at(random.pick([-1, -1, -2]))?.value ?? null;
    const write = { key, value, ...(kind === 'compare' && { expected }) };
    const send = (): Promise<void> =>
      kind === 'read' || kind === 'get'
        ? this.#read(connection, kind, keys, key)
        : this.#write(connection, kind, keys, write, session);
    this.#inFlight++;
    let outcome = '';
    for (let left = ATTEMPTS; left > 0 && outcome !== 'ok'; left--)
      outcome = await withDeadline(this.#outcomeOf(send()), TIMEOUT_MS, () => 'timed out');
    this.#inFlight--;
    this.#site.tally.count(`default client ${kind}`, outcome);
  }

  close(): void {
    this.#keys = null;
    if (this.#watch !== null) this.#site.spawn(this.#watch.return!());
    for (const connection of this.#connections.splice(0)) connection.close();
  }

  /** Returns null during a restore. */
  #currentKeys(): Keys | null {
    const prefix = `c${this.#judge.breaks}/`;
    if (this.#judge.ledger.isRestoring) return null;
    return this.#keys?.prefix === prefix ? this.#keys : { prefix, known: new Map() };
  }

  /** The manual says that a new client must reach honest members, or it cannot know the fault model. */
  #connect(): void {
    const { honest } = this.#judge.membership;
    const isDue = this.#connections.length < 2 || this.#random.chance(1, 6);
    if (!isDue || !honest.every((name) => this.#site.isReady(name))) return;
    const hosts = [...(this.#traitor === null ? [] : [this.#traitor.name]), ...this.#random.shuffle(honest)];
    const connection = connectInMemory(this.#site, hosts, (host, own) => this.#serve(host, own), this.#random);
    // The client learns the fault model with its first request, so that must not wait for a later outage.
    this.#site.spawn(this.#outcomeOf(connection.read({ key: 'none' })));
    const replaced = this.#connections.splice(1, 1, connection)[0];
    if (replaced !== undefined) this.#site.spawn(this.#site.pass(TIMEOUT_MS).then(() => replaced.close()));
  }

  /** Also shows every receipt to the auditor, whether or not the client accepts it. */
  #serve(host: string, honest: Service): Service {
    const service = host === this.#traitor?.name ? this.#traitor.serve(honest) : honest;
    const propose: Service['propose'] = async (request, ...rest) => {
      const answer = await service.propose(request, ...rest);
      const [value, expected = null] = textsOf([request.value, ...(request.expected ? [request.expected] : [])]);
      const write = { key: request.key!, value: value!, ...(request.kind === 'compare' && { expected }) };
      if (!this.#judge.membership.isStray(host)) this.#judge.auditor!.present(host, answer.certificate, write);
      return answer;
    };
    return { ...service, propose };
  }

  /** Any error but the product's own is a fault. */
  #outcomeOf(call: Promise<unknown>): Promise<string> {
    return call.then(
      () => 'ok',
      (thrown: unknown) => {
        if (!isHyperSyncError(thrown)) this.#site.world.simulation.fail(thrown);
        return errorFrom(thrown).code;
      },
    );
  }

  #changesOf(prefix: string): readonly Applied[] {
    return this.#judge.auditor!.applied.filter(({ key, tookEffect }) => tookEffect && key.startsWith(prefix));
  }

  async #write(
    connection: StoreConnection,
    kind: 'propose' | 'compare' | 'put',
    keys: Keys,
    write: Claimed,
    session: { readonly id: number; readonly sequence: number },
  ): Promise<void> {
    const { key, expected } = write;
    const value = toUtf8(write.value!);
    let tookEffect = true;
    if (kind === 'put') await connection.execute({ type: 'put', key: toUtf8(key), value }, { session });
    else if (kind === 'propose') await connection.propose({ key, value, session });
    else {
      const request = { key, value, session, kind, ...(expected != null && { expected: toUtf8(expected) }) };
      tookEffect = (await connection.propose(request)).result?.[0] === 1;
    }
    const all = this.#judge.auditor!.applied.filter((one) => isSameWrite(one, write));
    if (tookEffect ? !all.some((one) => one.tookEffect) : all.every((one) => one.tookEffect))
      return this.#site.fail(
        'true-answer',
        `a default client is told that ${JSON.stringify(write)} ${tookEffect ? 'took effect' : 'failed'}, but the honest members have applied ${JSON.stringify(all)}`,
      );
    const count = this.#changesOf(key).findIndex((one) => isSameWrite(one, write)) + 1;
    keys.known.set(key, Math.max(count, keys.known.get(key) ?? 0));
  }

  async #read(connection: StoreConnection, kind: 'read' | 'get', keys: Keys, key: string): Promise<void> {
    const known = keys.known.get(key) ?? 0;
    const answer = await (kind === 'read'
      ? connection.read({ key })
      : connection.execute({ type: 'range', key: toUtf8(key) }));
    if (keys !== this.#currentKeys()) return;
    const entries = 'entries' in answer ? answer.entries.map(({ value }) => value) : [];
    const [found = null] = textsOf('values' in answer ? answer.values : entries);
    const history = [null, ...this.#changesOf(key).flatMap((one) => (one.key === key ? [one.value] : []))];
    const count = history.indexOf(found, known);
    if (count < 0)
      this.#site.fail(
        'true-answer',
        `a default client reads ${found} from key "${key}", which has held only ${history.slice(known).join(', ')} since the call began`,
      );
    keys.known.set(key, Math.max(count, keys.known.get(key) ?? 0));
  }

  /** Watches the keys, and resumes after each error. It must see every change once, in the order of the log. */
  async #follow(keys: Keys): Promise<void> {
    const range = prefixRange(toUtf8(keys.prefix));
    let [revision, next] = [0, -1];
    const follow = async (watch: AsyncIterable<KeyWatchBatch>): Promise<void> => {
      for await (const batch of watch) {
        if (keys !== this.#currentKeys()) return;
        for (const { entry } of batch.changes) next = this.#checkChange(keys, textsOf([entry.key, entry.value]), next);
        revision = batch.revision + 1;
      }
    };
    while (keys === this.#keys && keys === this.#currentKeys()) {
      if (this.#watch !== null) await this.#watch.return!();
      const watch = (this.#watch = this.#connections.at(-1)!.watchKeys({ ...range, revision }));
      const outcome = await this.#outcomeOf(follow(watch));
      this.#site.tally.count('default client watch', outcome);
      // The history that the watch needs is gone.
      if (outcome === codes.revisionCompacted) [revision, next] = [0, -1];
      await this.#site.pass(RETRY_MS);
    }
  }

  /** @param next The number of the change that is due, or -1 at the start of a watch. Returns that of the following. */
  #checkChange({ prefix }: Keys, [key, value]: readonly string[], next: number): number {
    const changes = this.#changesOf(prefix);
    const found = changes.findIndex((one, i) => i >= next && one.key === key && one.value === value);
    if (found < 0 || (next >= 0 && found !== next))
      this.#site.fail(
        'true-answer',
        `a default client's watch reports key "${key}" = ${value}, but the next change is ${JSON.stringify(changes[next] ?? 'none')}`,
      );
    this.#site.tally.count('default client watch', 'changes');
    return found + 1;
  }
}
