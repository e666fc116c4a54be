import { createHash } from 'node:crypto';
import { mock } from 'node:test';
import type {
  ConsensusMechanism,
  Decision,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Member,
  Misbehaviour,
  NodeId,
  Outcome,
  Persist,
  Sealed,
  Send,
} from '@hypersync/interface';
import { ByteWriter, ServingBudget } from '@hypersync/consensus-kit';
import { applyWrites } from '../simulator/environment/disk.ts';
import { featuresAt } from '../feature-version.ts';

type G = 'total-order';

/** A message in flight, decoded so that filters can inspect it. */
export interface Flight<M> {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: M;
}

/** One running member of a `SignedCluster`, with its disk and everything that it has delivered or reported. */
export interface Host<R extends ConsensusMechanism<G>> {
  readonly id: NodeId;
  mechanism: R;
  /** The durable state. */
  image: Map<string, Uint8Array>;
  unflushed: Persist[];
  durable: number;
  gated: { readonly after: number; readonly send: Send }[];
  inputs: Input<G>[];
  up: boolean;
  readonly delivered: Decision<G>[];
  readonly outcomes: Map<number, Outcome<G>>;
  readonly evidence: Misbehaviour[];
  sealed: Sealed<G> | null;
  installed: number;
  /** Number of signature verifications that the node has requested. */
  verified: number;
  /** Verification results that the `answers` filter holds back. */
  unanswered: Input<G>[];
}

/** The epoch number of every `SignedCluster`. */
export const EPOCH = 1;

/** Creates a deterministic fake signature in the name of any node. */
export function signAs(signer: NodeId, message: Uint8Array): Uint8Array {
  return new Uint8Array(createHash('sha256').update(`key of ${signer}`).update(message).digest());
}

/** Verifies a signature created by `signAs`. */
export function verifyAs(signer: NodeId, message: Uint8Array, signature: Uint8Array): boolean {
  return Buffer.compare(signAs(signer, message), signature) === 0;
}

/**
 * Base class of scripted clusters for mechanisms that sign their messages. By default, links deliver immediately and in
 * order, and disks flush immediately. A subclass supplies the message codec and calls `begin` once it is initialized.
 * The members that are passed to `begin` as `byzantine` do not run, and the test sends messages in their name.
 */
export abstract class SignedCluster<M, R extends ConsensusMechanism<G> = ConsensusMechanism<G>> {
  readonly hosts = new Map<NodeId, Host<R>>();
  readonly members: readonly Member[];
  readonly config: Record<string, unknown>;
  now = 1_000_000;
  /** The feature version with which members start from now on. The default is the newest. */
  featureVersion: number | undefined;
  /** Message filter. Return false to drop the message. */
  passes: (flight: Flight<M>) => boolean = () => true;
  /** Flush filter. Return false to leave the host's batches unflushed. */
  flushes: (id: NodeId) => boolean = () => true;
  /** Verification filter. Return false to hold the result back until `answer` is called. */
  answers: (id: NodeId, message: Uint8Array) => boolean = () => true;
  sent: Flight<M>[] = [];
  #ticket = 1;
  readonly #links: { readonly from: NodeId; readonly to: NodeId; readonly bytes: Uint8Array }[] = [];

  /** @param weights The weight of each member, or a number n for the members `n1` to `nn` with weight 1. */
  constructor(weights: Readonly<Record<NodeId, number>> | number, config: Record<string, unknown>) {
    this.members =
      typeof weights === 'number'
        ? Array.from({ length: weights }, (_, i) => ({ id: `n${i + 1}`, weight: 1 }))
        : Object.entries(weights).map(([id, weight]) => ({ id, weight }));
    this.config = config;
  }

  protected abstract create(init: MechanismInit, image: DurableImage): R;
  protected abstract encode(message: M): Uint8Array;
  /** Decodes a message. Returns null or an error string if the bytes are invalid. */
  protected abstract decode(bytes: Uint8Array): M | string | null;
  /** The domain-separation string of the members' signatures. */
  protected abstract get domain(): string;
  /** Returns the `clock` input that starts each of a host's steps, or null for none. */
  protected clock(_id: NodeId): Input<G> | null {
    return null;
  }

  protected begin(byzantine: readonly NodeId[] = []): void {
    for (const { id } of this.members) {
      if (byzantine.includes(id)) continue;
      this.hosts.set(id, {
        id,
        mechanism: this.create(this.init(id, 0), new Map()),
        image: new Map(),
        unflushed: [],
        durable: 0,
        gated: [],
        inputs: [],
        up: true,
        delivered: [],
        outcomes: new Map(),
        evidence: [],
        sealed: null,
        installed: 0,
        verified: 0,
        unanswered: [],
      });
    }
    for (const id of this.hosts.keys()) this.input(id, { t: 'time' });
    this.settle();
  }

  protected init(id: NodeId, applied: number): MechanismInit {
    return {
      self: id,
      members: this.members,
      epoch: EPOCH,
      seed: 7,
      now: this.now,
      config: this.config,
      applied,
      ...featuresAt(this.featureVersion),
    };
  }

  get ids(): NodeId[] {
    return this.members.map(({ id }) => id);
  }

  host(id: NodeId): Host<R> {
    return this.hosts.get(id)!;
  }

  input(id: NodeId, input: Input<G>): void {
    this.host(id).inputs.push(input);
  }

  propose(id: NodeId, text: string, session = 0, sequence = 0): number {
    const ticket = this.#ticket++;
    const op = { kind: 'append' as const, value: new Uint8Array(Buffer.from(text)) };
    this.input(id, { t: 'propose', ticket, op, session, sequence });
    return ticket;
  }

  /** Proposes a value and settles the cluster without advancing time. Returns the outcome, if there is one yet. */
  decide(id: NodeId, text: string): Outcome<G> | undefined {
    const ticket = this.propose(id, text);
    this.settle();
    return this.host(id).outcomes.get(ticket);
  }

  read(id: NodeId, level: 'linearizable' | 'sequential' | 'eventual' = 'linearizable'): number {
    const ticket = this.#ticket++;
    this.input(id, { t: 'read', ticket, level, key: '' });
    return ticket;
  }

  stop(id: NodeId, nextEpoch = 2): number {
    const ticket = this.#ticket++;
    this.input(id, { t: 'stop', ticket, sign: { nextEpoch, metadata: new Uint8Array([1, 2, 3]) } });
    return ticket;
  }

  /** Queues a message as if `from` had sent it. */
  inject(from: NodeId, to: NodeId, message: M): void {
    this.#links.push({ from, to, bytes: this.encode(message) });
  }

  /**
   * Passes 4,096 copies of a request to a member in one step. Returns how many responses it built (`made`) and how many
   * messages it sent (`sent`).
   */
  flood(from: NodeId, to: NodeId, message: M): { readonly made: number; readonly sent: number } {
    const question = { t: 'message', from, bytes: this.encode(message) } as const;
    const spend = mock.method(ServingBudget.prototype, 'spend');
    const questions = Array.from({ length: 4096 }, () => question);
    const { send } = this.host(to).mechanism.step(this.now, questions);
    const made = spend.mock.callCount();
    spend.mock.restore();
    return { made, sent: send.length };
  }

  /** Signs a payload as the authenticator of `signer` would. */
  sign(signer: NodeId, payload: Uint8Array): Uint8Array {
    return signAs(signer, new ByteWriter().string(this.domain).varint(EPOCH).bytes(payload).finish());
  }

  /** Processes all pending inputs and messages without advancing time. */
  settle(): void {
    for (let rounds = 0; rounds < 10_000; rounds++) {
      let idle = true;
      for (const link of this.#links.splice(0)) {
        const target = this.hosts.get(link.to);
        if (target?.up) target.inputs.push({ t: 'message', from: link.from, bytes: link.bytes });
      }
      for (const host of this.hosts.values()) {
        if (!host.up || host.inputs.length === 0) continue;
        idle = false;
        const clock = this.clock(host.id);
        const inputs = host.inputs.splice(0);
        this.#apply(host, host.mechanism.step(this.now, clock === null ? inputs : [clock, ...inputs]));
      }
      if (idle && this.#links.length === 0) return;
    }
    throw new Error('The cluster is still busy after 10,000 rounds without time advancing.');
  }

  /** Advances time by `micros`, in increments of `step` microseconds. */
  advance(micros: number, step = 5000): void {
    const end = this.now + micros;
    while (this.now < end) {
      this.now = Math.min(end, this.now + step);
      for (const host of this.hosts.values()) {
        const deadline = host.up ? host.mechanism.nextDeadline() : null;
        if (deadline !== null && deadline <= this.now) host.inputs.push({ t: 'time' });
      }
      this.settle();
    }
  }

  /**
   * Advances time until `done` returns true.
   * @throws If that takes more than `micros` of virtual time.
   */
  until(done: () => boolean, micros = 5_000_000): void {
    const end = this.now + micros;
    while (!done()) {
      if (this.now >= end) throw new Error(`The condition was not met within ${micros} us of virtual time.`);
      this.advance(5000);
    }
  }

  #apply(host: Host<R>, effects: Effects<G>): void {
    for (const batch of effects.persist) host.unflushed.push(batch);
    for (const send of effects.send) {
      if (send.after === undefined || send.after <= host.durable) this.#transmit(host, send);
      else host.gated.push({ after: send.after, send });
    }
    for (const request of effects.crypto) {
      const { token, message } = request;
      if (request.op === 'sign') {
        host.inputs.push({ t: 'signed', token, signature: signAs(host.id, message) });
        continue;
      }
      host.verified++;
      const answer = { t: 'verified', token, valid: verifyAs(request.signer, message, request.signature) } as const;
      (this.answers(host.id, message) ? host.inputs : host.unanswered).push(answer);
    }
    if (effects.install !== null) host.installed = effects.install.index;
    host.delivered.push(...effects.deliver);
    for (const { ticket, outcome } of effects.resolve) {
      if (host.outcomes.has(ticket)) throw new Error(`Ticket ${ticket} was resolved twice.`);
      host.outcomes.set(ticket, outcome);
    }
    host.evidence.push(...effects.evidence);
    if (effects.sealed !== null) host.sealed = effects.sealed;
    if (this.flushes(host.id)) this.flush(host.id);
  }

  /** Delivers the verification results that the `answers` filter held back from this host. */
  answer(id: NodeId): void {
    const host = this.host(id);
    host.inputs.push(...host.unanswered.splice(0));
    this.settle();
  }

  flush(id: NodeId): void {
    const host = this.host(id);
    for (const batch of host.unflushed.splice(0)) {
      applyWrites(host.image, batch.writes);
      host.durable = batch.token;
      if (batch.sync) host.inputs.push({ t: 'durable', token: batch.token });
      for (const { after, send } of host.gated) if (after <= batch.token) this.#transmit(host, send);
      host.gated = host.gated.filter(({ after }) => after > batch.token);
    }
  }

  #transmit(host: Host<R>, send: Send): void {
    const targets = send.to === 'all' ? this.ids.filter((id) => id !== host.id) : [send.to];
    const message = this.decode(send.bytes);
    if (message === null || typeof message === 'string')
      throw new Error(`Node "${host.id}" sent a message that cannot be decoded: ${String(message)}`);
    for (const to of targets) {
      const flight = { from: host.id, to, message };
      this.sent.push(flight);
      if (this.passes(flight)) this.#links.push({ from: host.id, to, bytes: send.bytes });
    }
  }

  /** Simulates a power loss. Unflushed writes are lost. */
  crash(id: NodeId): void {
    Object.assign(this.host(id), { up: false, unflushed: [], durable: 0, gated: [], inputs: [] });
  }

  restart(id: NodeId, applied = this.host(id).delivered.at(-1)?.position.index ?? 0): void {
    const host = this.host(id);
    const image = new Map([...host.image].sort(([a], [b]) => (a < b ? -1 : 1)));
    host.mechanism = this.create(this.init(id, applied), image);
    host.up = true;
    host.inputs.push({ t: 'time' });
  }

  values(id: NodeId): string[] {
    return this.host(id).delivered.map(({ value }) => Buffer.from(value).toString());
  }

  detail(id: NodeId, key: string): number | string | boolean | undefined {
    return this.host(id).mechanism.status().detail[key];
  }
}
