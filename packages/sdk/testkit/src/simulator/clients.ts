import type { Prng } from '@hypersync/consensus-kit';
import type { Guarantee, Input, Micros, Outcome, Position, ReadLevel, StopSign, Ticket } from '@hypersync/interface';
import type { SimNode } from './node.ts';
import type { Attempt, Operation } from './operations.ts';
import { violated } from './failures/violation.ts';
import type { WorldContext } from './world-context.ts';

const MAX_ATTEMPTS = 8;
const BACKOFF: Micros = 20_000;
const STRONGEST_FIRST: readonly ReadLevel[] = ['linearizable', 'lease', 'sequential', 'causal', 'eventual'];
/**
 * Ranges of client think time. Clients work in bursts, because concurrent operations expose more bugs than sequential
 * ones.
 */
const BURST = [50, 2000] as const;
const LULL = [20_000, 250_000] as const;

interface Client<G extends Guarantee> {
  readonly id: number;
  session: number;
  sequence: number;
  current: Operation<G> | null;
}

/** The simulated clients. Each has one operation in flight. An operation that timed out may still take effect. */
export class Clients<G extends Guarantee> {
  readonly #world: WorldContext<G>;
  readonly #random: Prng;
  readonly #clients: Client<G>[] = [];
  readonly #levels: readonly ReadLevel[];
  readonly #settings: {
    keys: number;
    think: readonly [Micros, Micros] | null;
    readPercent: number;
    timeout: Micros;
    most: number;
  };
  /** True if an unknown outcome may be retried with the same session and sequence, which requires deduplication. */
  readonly #retriesUnknown: boolean;
  readonly #onDone = new Map<Operation<G>, (ok: boolean) => void>();
  #nextSession = 1;
  #started = 0;
  #stopped = false;
  acknowledged = 0;
  readonly #stops = new Map<Ticket, { readonly sign: StopSign; readonly node: SimNode<G> }>();

  constructor(world: WorldContext<G>, random: Prng) {
    this.#world = world;
    this.#random = random;
    const { plugin, workload = {} } = world.options;
    const { guarantee, reads } = plugin.descriptor;
    const drifts = world.plan['clock-drift'] !== undefined;
    this.#levels = STRONGEST_FIRST.filter((level) => reads.includes(level) && (level !== 'lease' || !drifts));
    this.#retriesUnknown = guarantee === 'total-order';
    this.#settings = {
      keys: workload.keys ?? random.pick([1, 1, 2, 3]),
      think: workload.think ?? null,
      readPercent: workload.readPercent ?? 45,
      timeout: workload.timeout ?? 1_000_000,
      most: workload.maxOperations ?? Number.POSITIVE_INFINITY,
    };
    for (let id = 0; id < (workload.clients ?? 3); id++)
      this.#clients.push({ id, session: this.#nextSession++, sequence: 0, current: null });
  }

  get keys(): string[] {
    return Array.from({ length: this.#settings.keys }, (_, i) => `k${i}`);
  }

  /** The strongest supported read level, used for the final reads. */
  get bestLevel(): ReadLevel | null {
    return this.#levels[0] ?? null;
  }

  begin(): void {
    for (const client of this.#clients) this.#scheduleNext(client);
    if (this.#world.options.plugin.descriptor.guarantee !== 'approximate') return;
    // An agreement cannot end before most members have a reading. The few clients each wait for their own result, and
    // would take long to supply those readings, so every node gets a first reading here.
    for (const node of this.#world.honest) this.#giveFirstReading(node);
  }

  #giveFirstReading(node: SimNode<G>): void {
    this.#world.at(this.#world.now + this.#random.between(0, BACKOFF), () => {
      this.ask(-2 - node.index, 'write', null, 'k0', node, (ok) => {
        if (!ok && !this.#stopped) this.#giveFirstReading(node);
      });
    });
  }

  stop(): void {
    this.#stopped = true;
  }

  #scheduleNext(client: Client<G>): void {
    const [least, most] = this.#settings.think ?? (this.#random.chance(9, 10) ? BURST : LULL);
    this.#world.at(this.#world.now + this.#random.between(least, most), () => this.#next(client));
  }

  #next(client: Client<G>): void {
    if (this.#stopped || client.current !== null || this.#started >= this.#settings.most) return;
    this.#started++;
    const read = this.#random.chance(this.#settings.readPercent, 100);
    const level = read ? this.#drawLevel() : null;
    if (read && level === null && this.#world.options.plugin.descriptor.guarantee !== 'total-order') {
      this.#scheduleNext(client);
      return;
    }
    const key = `k${this.#random.nextInt(this.#settings.keys)}`;
    const operation = this.#draft(client.id, client.session, ++client.sequence, read ? 'read' : 'write', level, key);
    client.current = operation;
    this.#try(operation, this.#random.pick(this.#world.honest));
    this.#world.at(this.#world.now + this.#settings.timeout, () => this.#handleTimeout(client, operation));
  }

  /** Draws a read level, preferring the strongest because it can be checked most strictly. */
  #drawLevel(): ReadLevel | null {
    if (this.#levels.length === 0) return null;
    return this.#random.chance(2, 3) ? this.#levels[0]! : this.#random.pick(this.#levels);
  }

  #draft(
    client: number,
    session: number,
    sequence: number,
    kind: 'write' | 'read',
    level: ReadLevel | null,
    key: string,
  ): Operation<G> {
    const { operations, now, oracle, options } = this.#world;
    const id = operations.all.length;
    const operation: Operation<G> = {
      id,
      client,
      session,
      sequence,
      kind,
      level,
      key,
      value: operations.valueOf(id),
      op: null,
      call: now,
      node: '',
      tried: now,
      return: null,
      values: [],
      position: null,
      attempts: 0,
      open: 0,
      unsure: false,
      failed: false,
      awaited: true,
    };
    operations.all.push(operation);
    const custom = options.workload?.operation;
    if (kind === 'write' && custom !== undefined) operation.op = custom(this.#random, operation);
    else operation.op = oracle.propose(operation);
    return operation;
  }

  /** Sends one attempt to a node. A node that is down refuses the connection, so the attempt has no effect. */
  #try(operation: Operation<G>, node: SimNode<G>): void {
    if (!node.up) {
      this.#retryOrSettle(operation, null);
      return;
    }
    operation.node = node.id;
    const ticket = this.#world.operations.attempt(operation, node.index, node.runNumber, this.#world.now);
    this.#world.log(
      () =>
        `client ${operation.session} asks node ${node.id}: ${operation.kind} ${operation.key} (operation ${operation.id}, ticket ${ticket})`,
    );
    this.#world.driver.later(node, this.#inputOf(operation, ticket));
  }

  #inputOf(operation: Operation<G>, ticket: Ticket): Input<G> {
    const { op, session, sequence, key, level } = operation;
    const token = this.#world.oracle.after?.(operation);
    const after = token === undefined ? {} : { after: token };
    if (op !== null) return { t: 'propose', ticket, op, session, sequence, ...after };
    return { t: 'read', ticket, level: level ?? 'eventual', key, ...after };
  }

  resolved(node: SimNode<G>, ticket: Ticket, outcome: Outcome<G>): void {
    const stop = this.#stops.get(ticket);
    if (stop !== undefined) {
      this.#stops.delete(ticket);
      this.#stopAnswered(stop.sign, stop.node, outcome);
      return;
    }
    const { attempts } = this.#world.operations;
    const attempt = attempts.get(ticket);
    if (attempt === undefined || attempt.node !== node.index || attempt.runNumber !== node.runNumber) {
      violated('ticket', `Node "${node.id}" resolved ticket ${ticket}, which is not pending there.`);
      return;
    }
    attempts.delete(ticket);
    const { operation } = attempt;
    operation.open--;
    switch (outcome.kind) {
      case 'committed':
        this.#committed(operation, node, outcome.position);
        return;
      case 'values':
        if (operation.op !== null)
          violated('contract', `Node "${node.id}" answered proposal ${operation.id} with values.`);
        else if (!this.#world.oracle.values(operation, node, outcome.position, outcome.values)) operation.open++;
        return;
      case 'result':
        violated('contract', `Node "${node.id}" answered operation ${operation.id} as a state request.`);
        return;
      case 'unknown':
        operation.unsure = true;
        this.#retryOrSettle(operation, null);
        return;
      case 'rejected':
        if (outcome.reason === 'unsupported')
          violated(
            'contract',
            `Node "${node.id}" rejected operation ${operation.id} as unsupported, although its descriptor lists it.`,
          );
        this.#rejected(attempt, outcome.retryable, outcome.hint);
        return;
    }
  }

  #committed(operation: Operation<G>, node: SimNode<G>, position: Position<G>): void {
    if (operation.op === null) {
      violated('contract', `Node "${node.id}" answered read ${operation.id} with committed.`);
      return;
    }
    this.#world.oracle.committed(operation, node, position);
    if (operation.kind === 'write' && operation.return === null) this.acknowledged++;
    this.#finish(operation, position);
  }

  readDone(operation: Operation<G>, values: readonly string[], position: Position<G>): void {
    if (operation.open > 0) operation.open--;
    operation.values = [...values];
    this.#finish(operation, position);
  }

  #finish(operation: Operation<G>, position: Position<G>): void {
    if (operation.return === null) {
      operation.return = this.#world.now;
      operation.position = position;
    }
    this.#settle(operation, true);
  }

  #rejected(attempt: Attempt<G>, retryable: boolean, hint: string | null): void {
    const { operation } = attempt;
    const target = hint === null ? undefined : this.#world.node(hint);
    // Some clients do not retry, which tests that a rejected operation never takes effect.
    const wantsRetry = this.#onDone.has(operation) || !this.#random.chance(1, 5);
    if (retryable && wantsRetry) this.#retryOrSettle(operation, target?.honest ? target : null);
    else this.#settle(operation, false);
  }

  /** Retries the operation if that is allowed. Otherwise it ends as failed or unknown. */
  #retryOrSettle(operation: Operation<G>, hint: SimNode<G> | null): void {
    const isUnlimited = this.#onDone.has(operation);
    const isSafeToRetry = operation.awaited && (!operation.unsure || (this.#retriesUnknown && operation.op !== null));
    if (!isSafeToRetry || (operation.attempts >= MAX_ATTEMPTS && !isUnlimited) || (this.#stopped && !isUnlimited)) {
      this.#settle(operation, false);
      return;
    }
    const delay = hint === null ? BACKOFF : 500;
    this.#world.at(this.#world.now + this.#random.between(delay / 2, delay), () => {
      if (!operation.awaited) return;
      const home = isUnlimited ? this.#world.node(operation.node) : undefined;
      this.#try(operation, hint ?? home ?? this.#random.pick(this.#world.honest));
    });
  }

  #settle(operation: Operation<G>, ok: boolean): void {
    const wasAwaited = operation.awaited;
    operation.awaited = false;
    if (operation.return === null && operation.open === 0) operation.failed = !operation.unsure;
    const done = this.#onDone.get(operation);
    this.#onDone.delete(operation);
    done?.(ok);
    const client = this.#clients[operation.client];
    if (client === undefined || client.current !== operation || !wasAwaited) return;
    client.current = null;
    this.#scheduleNext(client);
  }

  /**
   * Handles a client timeout. The client either retries on a random node, or abandons the operation and starts a new
   * session.
   */
  #handleTimeout(client: Client<G>, operation: Operation<G>): void {
    if (client.current !== operation) return;
    if (this.#retriesUnknown && operation.op !== null && operation.attempts < 3 && this.#random.chance(1, 2)) {
      this.#try(operation, this.#random.pick(this.#world.honest));
      this.#world.at(this.#world.now + this.#settings.timeout, () => this.#handleTimeout(client, operation));
      return;
    }
    operation.awaited = false;
    client.current = null;
    client.session = this.#nextSession++;
    client.sequence = 0;
    this.#scheduleNext(client);
  }

  /** Breaks the connections to a crashed node. The outcome of its pending operations becomes unknown. */
  crashed(node: SimNode<G>): void {
    const { attempts, all } = this.#world.operations;
    for (const [ticket, attempt] of attempts) {
      if (attempt.node !== node.index) continue;
      attempts.delete(ticket);
      attempt.operation.open--;
      attempt.operation.unsure = true;
      this.#retryOrSettle(attempt.operation, null);
    }
    // Reads that were resolved but still waited for the state machine no longer have a ticket.
    for (const operation of all)
      if (
        operation.open > 0 &&
        operation.node === node.id &&
        operation.op === null &&
        !hasAttempt(attempts, operation)
      ) {
        operation.open = 0;
        operation.unsure = true;
        this.#settle(operation, false);
      }
  }

  /**
   * Requests the end of the epoch. A Byzantine mechanism does not act on one member's request, so all live nodes are
   * asked. Otherwise one node is asked.
   */
  stopEpoch(sign: StopSign): void {
    const { live, options } = this.#world;
    const asked = options.plugin.descriptor.faults.model === 'byzantine' ? live : live.slice(0, 1);
    for (const node of asked) this.#stopAt(node, sign);
  }

  /**
   * Asks a node to end the epoch, retrying until it succeeds. Like an operator, it names the permanently lost members.
   */
  #stopAt(node: SimNode<G>, sign: StopSign): void {
    const ticket = this.#world.operations.ticket();
    this.#stops.set(ticket, { sign, node });
    const lost = [...this.#world.lost].map(({ id }) => id);
    this.#world.driver.later(node, { t: 'stop', ticket, sign, ...(lost.length === 0 ? {} : { lost }) });
  }

  #stopAnswered(sign: StopSign, node: SimNode<G>, outcome: Outcome<G>): void {
    if (outcome.kind === 'committed') return;
    if (outcome.kind === 'values') violated('contract', `Node "${node.id}" answered a stop request with values.`);
    const hinted = outcome.kind === 'rejected' && outcome.hint !== null ? this.#world.node(outcome.hint) : undefined;
    const next = hinted?.honest ? hinted : node;
    this.#world.at(this.#world.now + BACKOFF, () => {
      if (!this.#world.done) this.#stopAt(next, sign);
    });
  }

  /** Starts an operation for the recovery phase, which has no timeout and no limit on retries. */
  ask(
    client: number,
    kind: 'write' | 'read',
    level: ReadLevel | null,
    key: string,
    node: SimNode<G>,
    done: (ok: boolean) => void,
  ): void {
    const operation = this.#draft(client, this.#nextSession++, 1, kind, level, key);
    this.#onDone.set(operation, done);
    this.#try(operation, node);
  }
}

function hasAttempt<G extends Guarantee>(attempts: ReadonlyMap<Ticket, Attempt<G>>, operation: Operation<G>): boolean {
  return attempts.values().some((attempt) => attempt.operation === operation);
}
