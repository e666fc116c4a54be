import type { Prng } from '@hypersync/consensus-kit';
import {
  noEffects,
  wantsClock,
  type CryptoRequest,
  type Effects,
  type Guarantee,
  type Input,
  type MechanismInit,
  type Member,
  type Micros,
  type NodeId,
  type Persist,
  type Resolution,
  type Send,
  type Token,
} from '@hypersync/interface';
import { featuresAt, formatAt } from '../feature-version.ts';
import type { Administration } from './administration.ts';
import type { Clients } from './clients.ts';
import { Coverage } from './coverage.ts';
import type { EclipseScenario } from './eclipse.ts';
import { EVENT } from './environment/event-queue.ts';
import { InvariantChecks } from './invariant-checks.ts';
import type { SimNode } from './node.ts';
import type { Recovery } from './recovery.ts';
import type { ScheduledFaults } from './scheduled-faults.ts';
import { violated, ViolationError } from './failures/violation.ts';
import type { WorldContext } from './world-context.ts';

/** A timer fires between this many and `MAX_LATENESS` microseconds after its deadline. */
const MIN_LATENESS = 1;
const MAX_LATENESS = 80;
const MAX_OVERDUE_TIMERS = 200;
const MAX_KEY_BYTES = 256;
/** The kinds under which effects enter the trace hash. They must differ from the kinds in `EVENT`. */
const TRACED = { delivery: 16, resolution: 17, write: 18, message: 19 } as const;

/** The world, with the components that `Driver` calls. */
interface DriverContext<G extends Guarantee> extends WorldContext<G> {
  readonly administration: Administration<G>;
  readonly clients: Clients<G>;
  readonly eclipse: EclipseScenario<G> | null;
  readonly recovery: Recovery<G>;
  readonly scheduled: ScheduledFaults<G>;
}

/**
 * The simulator's driver. It performs each mechanism's effects and checks that the mechanism follows the interface
 * contract.
 */
export class Driver<G extends Guarantee> {
  readonly #world: DriverContext<G>;
  readonly #random: Prng;
  readonly #diskLatency: readonly [Micros, Micros];
  /** The batching window in microseconds. Inputs that arrive within it share a step. 0 disables batching. */
  readonly #window: Micros;
  readonly #hasSynchronousSlots: boolean;
  readonly #providesClock: boolean;
  readonly #checks: InvariantChecks<G>;
  readonly #watchesStatus: boolean;
  readonly coverage: Coverage<G>;
  steps = 0;
  messages = 0;
  messageBytes = 0;
  evidence = 0;
  /** The nodes against which honest nodes have reported provable evidence. */
  readonly culprits = new Set<NodeId>();
  installs = 0;

  constructor(world: DriverContext<G>, random: Prng) {
    this.#world = world;
    this.#random = random;
    this.#diskLatency = world.options.diskLatency ?? [50, 1000];
    this.#window = random.chance(1, 4) ? 300 : 0;
    const { descriptor } = world.options.plugin;
    this.#hasSynchronousSlots = descriptor.timing === 'synchronous-slots';
    this.#providesClock = wantsClock(descriptor);
    this.#checks = new InvariantChecks(world.options.invariants ?? [], world.options.config ?? {}, world.honest);
    this.coverage = new Coverage(world.options.sometimes ?? []);
    const watching = world.options.sometimes !== undefined || world.oracle.stepped !== undefined;
    this.#watchesStatus = watching || !this.#checks.empty;
  }

  create(node: SimNode<G>, members: readonly Member[], seed: number): void {
    const init: MechanismInit = {
      self: node.id,
      members,
      epoch: 1,
      seed,
      now: node.clock.read(this.#world.now),
      config: this.#world.options.config ?? {},
      applied: node.applied,
      ...featuresAt(this.#world.options.featureVersion),
      ...formatAt(this.#world.options.plugin.descriptor, this.#world.options),
    };
    if (node.disk.image().size === 0) this.#inherit(node, init);
    const image = node.disk.image();
    this.#world.log(() => `node ${node.id} starts from ${image.size} durable keys, applied ${init.applied}`);
    try {
      node.mechanism = node.plugin.create(init, image);
    } catch (error) {
      this.#handleException(node, 'create', error);
      return;
    }
    if (this.#hasSynchronousSlots) this.#step(node, []);
    else {
      this.#observe(node);
      this.#scheduleTimer(node);
    }
  }

  #inherit(node: SimNode<G>, init: MechanismInit): void {
    const { plugin, inheritance: entries } = this.#world.options;
    if (entries === undefined) return;
    const image = plugin.heritage?.image({ kind: 'keyed', entries }, init) ?? null;
    if (image === null)
      violated('contract', `Node "${node.id}" cannot import the state given in the "inheritance" option.`);
    else node.disk.begin(image);
  }

  arrive(node: SimNode<G>, from: SimNode<G>, bytes: Uint8Array): void {
    if (!node.up) return;
    this.#world.log(() => `node ${node.id} receives from node ${from.id}: ${node.plugin.describeMessage(bytes)}`);
    this.#world.eclipse?.received(node, bytes);
    this.offer(node, { t: 'message', from: from.id, bytes });
  }

  /** Passes an input to the mechanism immediately, or queues it if the node is busy or batches its inputs. */
  offer(node: SimNode<G>, input: Input<G>): void {
    if (!node.up) return;
    if (this.#window === 0 && node.busyUntil <= this.#world.now && node.inbox.length === 0) this.#step(node, [input]);
    else this.later(node, input);
  }

  /** Queues an input for a later step. */
  later(node: SimNode<G>, input: Input<G>): void {
    if (!node.up) return;
    node.inbox.push(input);
    this.scheduleWake(node);
  }

  scheduleWake(node: SimNode<G>): void {
    if (node.inbox.length === 0) return;
    if (node.wakeScheduled && node.busyUntil > this.#world.now) return;
    node.wakeScheduled = true;
    const time = Math.max(this.#world.now + this.#window, node.busyUntil);
    this.#world.queue.push(time, EVENT.wake, node.index, node.runNumber);
  }

  wake(node: SimNode<G>): void {
    if (node.busyUntil > this.#world.now) {
      this.#world.queue.push(node.busyUntil, EVENT.wake, node.index, node.runNumber);
      return;
    }
    node.wakeScheduled = false;
    if (!node.up || node.inbox.length === 0) return;
    // Queued inputs arrive in one batch or several, as they would from an operating system.
    const all = node.inbox;
    const share = all.length > 1 && this.#random.chance(1, 2) ? this.#random.between(1, all.length) : all.length;
    node.inbox = all.slice(share);
    this.scheduleWake(node);
    this.#step(node, all.slice(0, share));
  }

  timer(node: SimNode<G>, time: Micros): void {
    if (!node.up || time !== node.timerAt) return;
    node.timerAt = Number.POSITIVE_INFINITY;
    const wanted = node.mechanism!.nextDeadline();
    if (wanted === null) return;
    if (node.busyUntil > this.#world.now || node.clock.read(this.#world.now) < wanted) {
      this.#scheduleTimer(node);
      return;
    }
    this.#world.log(() => `the timer of node ${node.id} fires`);
    this.#checkOverdue(node, wanted);
    this.offer(node, { t: 'time' });
  }

  /** Detects a deadline that stays in the past, which would cause a busy loop in a real host. */
  #checkOverdue(node: SimNode<G>, wanted: Micros): void {
    node.overdueTimers = wanted === node.overdueDeadline ? node.overdueTimers + 1 : 0;
    node.overdueDeadline = wanted;
    if (node.overdueTimers > MAX_OVERDUE_TIMERS && node.honest)
      violated(
        'contract',
        `Node "${node.id}" still reports the expired deadline ${wanted} after ${MAX_OVERDUE_TIMERS} time inputs.`,
      );
  }

  #step(node: SimNode<G>, inputs: Input<G>[]): void {
    const batch = this.#providesClock ? [this.#world.wallClock(node), ...inputs] : inputs;
    const before = node.runNumber;
    this.steps++;
    let effects: Effects<G>;
    try {
      effects = node.mechanism!.step(node.clock.read(this.#world.now), batch);
    } catch (error) {
      this.#handleException(node, 'step', error);
      if (!node.up) return;
      effects = noEffects();
    }
    this.#world.scheduled.stepped(node);
    this.#perform(node, effects);
    if (node.runNumber !== before || !node.up) return;
    this.#observe(node);
    this.#scheduleTimer(node);
  }

  #handleException(node: SimNode<G>, where: string, error: unknown): void {
    if (error instanceof ViolationError) throw error;
    if (node.honest) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      violated('contract', `Node "${node.id}" threw in ${where}: ${text}`);
      return;
    }
    node.forget(); // An attacker that throws stays down for the rest of the run.
    node.downReasons = Number.POSITIVE_INFINITY;
  }

  #observe(node: SimNode<G>): void {
    if (!this.#watchesStatus || !node.honest) return;
    node.status = node.mechanism!.status();
    this.coverage.stepped(node);
    this.#world.oracle.stepped?.(node);
    this.#checks.check(node);
  }

  #scheduleTimer(node: SimNode<G>): void {
    const wanted = node.mechanism!.nextDeadline();
    if (wanted === null) return;
    if (!Number.isSafeInteger(wanted)) {
      if (node.honest)
        violated('contract', `Node "${node.id}" reports the deadline ${wanted}, which is not a safe integer.`);
      return;
    }
    const due = Math.max(node.clock.when(wanted), this.#world.now, node.busyUntil);
    if (due >= node.timerAt) return;
    const time = due + this.#random.between(MIN_LATENESS, MAX_LATENESS);
    node.timerAt = time;
    this.#world.queue.push(time, EVENT.timer, node.index, node.runNumber);
  }

  /** Performs the effects in the order that `Effects` specifies. */
  #perform(node: SimNode<G>, effects: Effects<G>): void {
    if (effects.persist.length > 0 || effects.crypto.length > 0) this.#checkTokens(node, effects);
    for (const batch of effects.persist) this.#persist(node, batch);
    if (effects.persist.length > 0) this.startFlush(node);
    for (const send of effects.send) if (send.after === undefined) this.#transmit(node, send);
    for (const request of effects.crypto) this.#crypto(node, request);
    if (node.honest) this.#handToApplication(node, effects);
    for (const send of effects.send) if (send.after !== undefined) this.#gate(node, send, send.after);
  }

  #handToApplication(node: SimNode<G>, effects: Effects<G>): void {
    const { oracle } = this.#world;
    if (effects.install !== null) {
      this.installs++;
      this.coverage.count('snapshot install');
      this.#world.log(() => `node ${node.id} installs a snapshot of index ${effects.install!.index}`);
      oracle.install(node, effects.install);
      this.#world.eclipse?.installed(node, effects.install.index);
    }
    if (effects.deliver.length > 0) this.#world.recovery.delivered(node);
    for (const decision of effects.deliver) {
      this.#world.log(
        () =>
          `node ${node.id} delivers ${this.#world.operations.nameOf(decision.value)} at ${formatPosition(decision.position)}`,
      );
      this.#world.trace.record(this.#world.now, TRACED.delivery, node.index, decision.sequence, decision.value);
      oracle.deliver(node, decision);
    }
    for (const resolution of effects.resolve) this.#resolve(node, resolution);
    for (const found of effects.evidence) {
      this.evidence++;
      this.coverage.count('evidence');
      if (found.provable) this.culprits.add(found.culprit);
      this.#world.log(
        () => `node ${node.id} accuses node ${found.culprit}: ${found.kind}${found.provable ? ' (provable)' : ''}`,
      );
      if (found.provable && this.#world.isHonest(found.culprit))
        violated(
          'accountability',
          `Node "${node.id}" claims proof of ${found.kind} against the honest node "${found.culprit}".`,
        );
    }
    if (effects.membership !== null) node.membership = effects.membership;
    if (effects.sealed !== null) {
      this.coverage.count('seal');
      node.sealed = effects.sealed;
      this.#world.recovery.sealed(node, effects.sealed);
    }
  }

  #resolve(node: SimNode<G>, { ticket, outcome }: Resolution<G>): void {
    this.#world.trace.record(this.#world.now, TRACED.resolution, node.index, ticket);
    if (outcome.kind === 'rejected') this.coverage.count('rejection');
    if (outcome.kind === 'unknown') this.coverage.count('unknown outcome');
    this.#world.log(
      () =>
        `node ${node.id} resolves ticket ${ticket}: ${outcome.kind}${outcome.kind === 'rejected' ? ` (${outcome.reason})` : ''}`,
    );
    if (!this.#world.administration.resolved(node, ticket, outcome))
      this.#world.clients.resolved(node, ticket, outcome);
  }

  #checkTokens(node: SimNode<G>, effects: Effects<G>): void {
    const tokens = [...effects.persist.map((batch) => batch.token), ...effects.crypto.map((request) => request.token)];
    let last = node.lastToken;
    for (const token of tokens.sort((a, b) => a - b)) {
      if (!(Number.isSafeInteger(token) && token > last) && node.honest)
        violated('contract', `Node "${node.id}" used token ${token} after ${last}. Tokens must strictly increase.`);
      last = token;
    }
    const batches = effects.persist;
    if (node.honest && batches.some((batch, i) => i > 0 && batch.token <= batches[i - 1]!.token))
      violated('contract', `Node "${node.id}" emitted persist batches out of token order.`);
    node.lastToken = last;
  }

  #persist(node: SimNode<G>, batch: Persist): void {
    for (const write of batch.writes) {
      const key = write.op === 'delete-range' ? write.from : write.key;
      if (Buffer.byteLength(key) > MAX_KEY_BYTES && node.honest)
        violated('contract', `Node "${node.id}" persisted a key of more than ${MAX_KEY_BYTES} bytes.`);
      this.#world.trace.record(
        this.#world.now,
        TRACED.write,
        node.index,
        batch.token,
        write.op === 'put' ? write.value : null,
      );
    }
    this.#world.log(
      () =>
        `node ${node.id} writes ${batch.writes.map((write) => (write.op === 'delete-range' ? `-${write.from}..` : write.key)).join(', ')} (token ${batch.token})`,
    );
    node.disk.write(batch);
  }

  startFlush(node: SimNode<G>): void {
    if (!node.disk.beginFlush()) return;
    const [least, most] = this.#diskLatency;
    const latency = this.#random.between(least, most) * this.#world.scheduled.diskFactor(node);
    this.#world.queue.push(this.#world.now + latency, EVENT.flush, node.index, node.runNumber);
  }

  flushed(node: SimNode<G>): void {
    if (node.syncFails) {
      // After a failed fsync the disk's contents are unknown, so the node stops without sending the waiting messages.
      this.#world.scheduled.syncFailed(node);
      return;
    }
    const tokens = node.disk.endFlush();
    this.startFlush(node);
    const { durable } = node.disk;
    const ready = node.gated.filter((gated) => gated.after <= durable);
    if (ready.length > 0) {
      node.gated = node.gated.filter((gated) => gated.after > durable);
      for (const gated of ready) this.#transmit(node, gated.send);
    }
    for (const token of tokens) this.offer(node, { t: 'durable', token });
  }

  #gate(node: SimNode<G>, send: Send, after: Token): void {
    if (after <= node.disk.durable) this.#transmit(node, send);
    else if (node.honest && !node.disk.isPending(after)) {
      violated(
        'contract',
        `Node "${node.id}" made a message wait for token ${after}, which is not a pending persist batch.`,
      );
      this.#transmit(node, send);
    } else node.gated.push({ after, send });
  }

  #transmit(node: SimNode<G>, send: Send): void {
    if (send.to === 'all') {
      for (const peer of this.#world.nodes) if (peer !== node) this.#transmitTo(node, peer, send);
      return;
    }
    const peer = this.#world.node(send.to);
    if (peer !== undefined && peer !== node) this.#transmitTo(node, peer, send);
    else if (node.honest)
      violated('contract', `Node "${node.id}" sent a message to "${send.to}", which is not another member.`);
  }

  #transmitTo(node: SimNode<G>, peer: SimNode<G>, send: Send): void {
    const { now, network, queue, trace } = this.#world;
    this.messages++;
    this.messageBytes += send.bytes.length;
    trace.record(now, TRACED.message, node.index, peer.index, send.bytes);
    const message = { from: node.index, to: peer.index, lane: send.lane, bytes: send.bytes.length };
    const fate = network.send(message, now, (time) =>
      queue.push(time, EVENT.message, peer.index, node.index, 0, send.bytes),
    );
    if (fate === 'cut') this.#world.scheduled.cutMessage(node.index, peer.index);
    if (fate !== 'sent')
      this.#world.log(
        () =>
          `a message from node ${node.id} to node ${peer.id} is dropped (${fate}): ${node.plugin.describeMessage(send.bytes)}`,
      );
  }

  #crypto(node: SimNode<G>, request: CryptoRequest): void {
    const { signatures, now, queue } = this.#world;
    const { token } = request;
    const delay = this.#random.between(20, 400);
    let answer: Input<G>;
    if (request.op === 'sign') answer = { t: 'signed', token, signature: signatures.sign(node.id, request.message) };
    else
      answer = { t: 'verified', token, valid: signatures.verify(request.signer, request.message, request.signature) };
    queue.push(now + delay, EVENT.crypto, node.index, node.runNumber, token, null, () => this.offer(node, answer));
  }
}

function formatPosition(position: { readonly class: string }): string {
  return 'index' in position ? `index ${String(position.index)}` : JSON.stringify(position);
}
