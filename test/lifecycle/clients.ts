import { codes, errorFrom } from '@hypersync/base';
import { mayHaveTakenEffect } from '@hypersync/client';
import type { Prng } from '@hypersync/consensus-kit';
import { extended, NEW_SESSION } from '@hypersync/interface';
import { DEFAULT_KEY } from '@hypersync/state';
import type { Committed } from '../../packages/runtime/host/src/requests/calls.ts';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import { applicationAt, proposalFor } from './application/machine.ts';
import type { DefaultClients } from './byzantine/default-clients.ts';
import { READINGS } from './judge/decisions.ts';
import { textsOf, type Judge } from './judge/judge.ts';
import { BY_PLAN, isLinearizable, type Write } from './judge/ledger.ts';
import type { Site } from './site.ts';

/** The pause between two requests is shortest just after an event, and doubles up to the longest. */
const PAUSES_MS = [8, 1500] as const;
const MAX_IN_FLIGHT = 12;

/** How a request has ended. Only `refused` promises that a write has no effect. */
type Result<T> =
  | { readonly kind: 'ok'; readonly value: T }
  | { readonly kind: 'refused' | 'unknown'; readonly code: string };

/** The applications. They send requests to every node that runs, and tell the oracles what they are told. */
export class Clients {
  readonly #site: Site;
  readonly #judge: Judge;
  readonly #random: Prng;
  readonly #defaults: DefaultClients | null;
  /** The data directory that each write went to. Only that one is sure to know the write, and so can delete it. */
  readonly #directories = new WeakMap<Write, unknown>();
  /** The requests in flight that publish an event, with the epoch in which each began. */
  readonly #publishing = new Map<Write, number>();
  /** The write to the key that a proposal without a key overwrites, with the epoch in which it began. */
  #defaultKey: { readonly write: Write; readonly epoch: number } | null = null;
  #pauseMs: number = PAUSES_MS[0];
  #inFlight = 0;
  #turn = 0;

  constructor(site: Site, judge: Judge, random: Prng, defaults: DefaultClients | null) {
    this.#defaults = defaults;
    this.#site = site;
    this.#judge = judge;
    this.#random = random;
  }

  get isIdle(): boolean {
    return this.#inFlight === 0 && this.#defaults?.isIdle !== false;
  }

  /** Starts a burst of requests that thins out, and lasts until the next call or `stop`. */
  stir(): void {
    const turn = ++this.#turn;
    this.#pauseMs = PAUSES_MS[0];
    const next = (): void => {
      if (turn !== this.#turn) return;
      if (this.#inFlight < MAX_IN_FLIGHT) this.#site.spawn(this.#request());
      if (this.#defaults !== null) this.#site.spawn(this.#defaults.request());
      this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSES_MS[1]);
      this.#site.world.simulation.clock.after(this.#random.between(1, 1000 * this.#pauseMs), next);
    };
    next();
  }

  stop(): void {
    this.#turn++;
  }

  close(): void {
    this.#defaults?.close();
  }

  /** Writes a new key, publishes an event or gives a reading, as the node's mechanism requires. */
  async write(name: string, options: { readonly timeoutMs?: number; readonly isLarge?: true } = {}): Promise<string> {
    const { isLarge = false, ...timeout } = options;
    const node = this.#site.nodeOf(name);
    if (node?.isMember !== true) return 'not running';
    // The traitor could write anything in place of the request.
    if (this.#judge.membership.isTraitor(name)) return 'not honest';
    const { ledger } = this.#judge;
    const outcomeOf = (result: Result<unknown>): string => (result.kind === 'ok' ? 'ok' : result.code);
    if (node.descriptor.guarantee === 'approximate') {
      const reading = [0, 1].map(() => this.#random.between(100 * READINGS[0], 100 * READINGS[1]) / 100);
      return outcomeOf(await this.#call('reading', name, () => node.propose(reading, timeout)));
    }
    const write = ledger.begin(name, node.descriptor.operations.includes('publish'), isLarge);
    this.#directories.set(write, this.#site.world.host(name).directory);
    const wasCovered = this.#judge.covers(name);
    this.#noteDefaultKey(write, node.epoch.number);
    const result = write.isEvent
      ? await this.#call('write', name, () => node.propose(write.value, timeout))
      : await this.#put('write', name, write, timeout);
    this.#publishing.delete(write);
    // An event that is retried in the next epoch becomes a plain value there.
    const isAstray = result.kind === 'ok' && write.isEvent && node.descriptor.id !== 'gossip';
    write.isAcknowledged = result.kind === 'ok';
    if (!wasCovered || !this.#judge.covers(name))
      ledger.excuseOne(`${name} took them after it was removed, or as a stray`, write);
    else if (isAstray) ledger.excuseOne(BY_PLAN, write);
    else if (result.kind === 'ok') ledger.acknowledged(write, result.value.position);
    else if (result.kind === 'refused' && write.expected === 'undecided') ledger.expect(write, 'refused');
    return outcomeOf(result);
  }

  /** Reads a key at the strongest level. Under causal consistency, the client passes the position of its write. */
  async read(name: string, write: Write): Promise<void> {
    const node = this.#site.nodeOf(name);
    if (node === null) return;
    const { ledger } = this.#judge;
    const [calledAt, wasCovered, { position: written }] = [this.#site.now, this.#judge.covers(name), write];
    const session = written?.class === 'causal' ? { after: extended(NEW_SESSION, written) } : {};
    const result = await this.#call('read', name, () => node.read(write.key, session));
    if (!wasCovered || !this.#judge.covers(name)) return;
    if (result.kind === 'refused' && result.code === codes.sessionLost && write.expected === 'present')
      this.#site.fail('durability', `${name} calls the session of key "${write.key}" lost`);
    if (result.kind !== 'ok') return;
    const [{ position }, values] = [result.value, this.#judge.reference.answered(name, textsOf(result.value.values))];
    const followsWrite = 'after' in session && position.class === 'causal' && write.expected === 'present';
    // A node may still be in a linearizable epoch when another has acknowledged a write in the next one.
    const isCurrent = isLinearizable(position) && position.epoch >= (written?.epoch ?? 0);
    if (followsWrite || isCurrent) ledger.check(write, values, calledAt, `a read at ${name}`);
    const isOpen = write.expected === 'undecided' && write.hasDelete !== true;
    if (isCurrent && isOpen && values.includes(write.value)) ledger.expect(write, 'present');
  }

  /** An event of an earlier epoch can be retried in the next mechanism, where it is a write to the default key. */
  #noteDefaultKey(write: Write, epoch: number): void {
    if (write.isEvent) this.#publishing.set(write, epoch);
    else if (write.key === DEFAULT_KEY) this.#defaultKey = { write, epoch };
    const keyed = this.#defaultKey;
    if (keyed !== null && this.#publishing.values().some((began) => began < keyed.epoch))
      this.#judge.ledger.excuseOne('a concurrent proposal without a key may overwrite it', keyed.write);
  }

  async #request(): Promise<unknown> {
    const running = this.#site.running.filter((name) => !this.#judge.membership.isTraitor(name));
    if (running.length === 0) return;
    const name = this.#random.pick(running);
    const node = this.#site.nodeOf(name)!;
    if (!node.isMember) return;
    const { guarantee } = node.descriptor;
    if (guarantee === 'approximate') return Promise.all(running.map((one) => this.write(one)));
    const keyed = this.#judge.ledger.writes.filter(({ isEvent }) => !isEvent).slice(-24);
    const kind = this.#random.pick([
      'write',
      'write',
      'write',
      'two',
      'read',
      'read',
      'register',
      'register',
      'delete',
    ]);
    if (kind === 'register' && (guarantee === 'total-order' || guarantee === 'register'))
      return this.#useRegister(name, node);
    if (kind === 'read' && keyed.length > 0) return this.read(name, this.#random.pick(keyed));
    if (kind === 'delete' && keyed.length > 0) return this.#delete(this.#random.pick(keyed));
    // Two writes in one turn make a packed entry.
    return Promise.all([this.write(name), kind === 'two' && this.write(name)]);
  }

  async #delete(write: Write): Promise<void> {
    const { ledger } = this.#judge;
    const { host: name, key } = write;
    const node = this.#site.nodeOf(name);
    const knowsWrite = this.#directories.get(write) === this.#site.world.host(name).directory;
    if (node === null || !knowsWrite || write.expected !== 'present' || write.position === undefined) return;
    if (write.hasDelete === true || !this.#judge.covers(name) || !key.startsWith('k')) return;
    write.hasDelete = true;
    ledger.expect(write, 'undecided');
    const result = await this.#put('delete', name, { key, value: null });
    const isCovered = ledger.isUndecided(write) && this.#judge.covers(name) && result.kind !== 'unknown';
    if (!isCovered) ledger.expect(write, 'excused');
    else ledger.expect(write, result.kind === 'ok' ? 'deleted' : 'present');
  }

  async #useRegister(name: string, node: Node): Promise<void> {
    const { register, ledger, reference } = this.#judge;
    if (ledger.isRestoring) return;
    const wasCovered = this.#judge.covers(name);
    const operation = register.begin(name, this.#random.pick(['read', 'write'] as const));
    const { key, kind, values } = operation;
    const result = await (kind === 'read'
      ? this.#call('register read', name, () => node.read(key))
      : this.#put('register write', name, { key, value: values[0]! }));
    if (!wasCovered || !this.#judge.covers(name)) return;
    if (result.kind === 'refused') register.finish(operation, 'failed');
    if (result.kind !== 'ok' || !isLinearizable(result.value.position)) return;
    const found = 'values' in result.value ? reference.answered(name, textsOf(result.value.values)) : values;
    register.finish(operation, 'ok', found);
  }

  /** Writes or deletes a key at a node that is running. */
  async #put(
    what: string,
    name: string,
    { key, value }: { readonly key: string; readonly value: string | null },
    options: { readonly timeoutMs?: number } = {},
  ): Promise<Result<Committed>> {
    const node = this.#site.nodeOf(name)!;
    const proposal = proposalFor(node, key, value);
    const result = await this.#call(what, name, () => node.propose(proposal, options));
    if (result.kind === 'ok' && applicationAt(node) === null && this.#judge.covers(name))
      this.#judge.auditor?.present(name, result.value.certificate, { key, value });
    if (result.kind !== 'ok' || applicationAt(node) === null) return result;
    const { position, answer } = result.value;
    // A command that is retried under a mechanism without a log becomes a plain value there.
    if (position.class !== 'total-order')
      return proposal instanceof Uint8Array ? { kind: 'unknown', code: 'astray' } : result;
    if (answer !== null && this.#judge.covers(name))
      this.#judge.reference.committed(name, value ?? '', position, textsOf([answer])[0]!);
    return result;
  }

  async #call<T>(what: string, name: string, request: () => Promise<T>): Promise<Result<T>> {
    const node = this.#site.nodeOf(name);
    this.#inFlight++;
    const [settled] = await Promise.allSettled([(async () => request())()]);
    this.#inFlight--;
    const error = settled.status === 'rejected' ? errorFrom(settled.reason) : null;
    let result: Result<T>;
    // A crashed node answers nothing.
    if (this.#site.nodeOf(name) !== node) result = { kind: 'unknown', code: 'crashed' };
    else if (settled.status === 'fulfilled') result = { kind: 'ok', value: settled.value };
    else result = { kind: mayHaveTakenEffect(error) ? 'unknown' : 'refused', code: error!.code };
    this.#site.tally.count(`client ${what}`, result.kind === 'ok' ? 'ok' : result.code);
    return result;
  }
}
