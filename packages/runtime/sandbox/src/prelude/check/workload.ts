import {
  encodeUtf8,
  MECHANISM_FEATURES,
  type Descriptor,
  type KeyedValues,
  type Op,
  type Outcome,
  type ReadLevel,
} from '@hypersync/interface';
import { Client, proposal, reading } from './client.ts';
import type { Cluster } from './cluster.ts';
import { CheckFailure } from './failure.ts';
import type { Member } from './member.ts';

/** The writes of a check, and the test that the members agree on them as far as their guarantee promises. */
export abstract class Workload {
  readonly cluster: Cluster;
  readonly client: Client;
  #writes = 0;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.client = new Client(cluster);
  }

  /** Starts one write at each running member. */
  write(): void {
    for (const member of this.cluster.members) if (member.isRunning) this.writeAt(member);
  }

  /** Completes the writes, and waits until every member has them. */
  abstract settle(): void;

  /** Forgets what the next epoch does not inherit. */
  abstract endEpoch(): void;

  protected abstract writeAt(member: Member): void;

  protected nextWrite(): number {
    return ++this.#writes;
  }
}

/** Returns the workload that suits a mechanism's guarantee. */
export function workloadOf(cluster: Cluster, { guarantee }: Descriptor): Workload {
  if (guarantee === 'total-order') return new OrderedLog(cluster);
  return guarantee === 'approximate' ? new Points(cluster) : new Values(cluster);
}

const LEVELS: readonly ReadLevel[] = ['linearizable', 'sequential', 'causal', 'eventual'];

/** Returns the strongest level that does not depend on a setting. */
export function strongestLevel({ reads }: Descriptor): ReadLevel | undefined {
  return LEVELS.find((level) => reads.includes(level));
}

/** Whether a host passes `request` inputs in the cluster's epoch. */
export function takesRequests({ plan }: Cluster): boolean {
  return (plan.featureVersion ?? 1) >= MECHANISM_FEATURES.stateRequests;
}

/** Whether the bytes end with the value. A mechanism may return a value together with its type. */
export function holds(bytes: Uint8Array, value: Uint8Array): boolean {
  const offset = bytes.length - value.length;
  return offset >= 0 && value.every((byte, i) => bytes[offset + i] === byte);
}

/**
 * The number of proposals in the first round, which gets the code of every role compiled, and how many of them are in
 * flight at once.
 */
const WARM_UP_PROPOSALS = 32;
const IN_FLIGHT = 8;

/** Under total order, all members deliver the same value at each index, and deliver every committed value. */
class OrderedLog extends Workload {
  #log = new Map<number, Uint8Array>();
  #committed = new Map<number, Uint8Array>();
  #left = WARM_UP_PROPOSALS - IN_FLIGHT;

  override write(): void {
    const { members } = this.cluster;
    if (this.#left === 0) super.write();
    else for (let i = 0; i < IN_FLIGHT; i++) this.writeAt(members[i % members.length]!);
  }

  protected writeAt(member: Member): void {
    const number = this.nextWrite();
    const value = encodeUtf8(`value ${number}`.padEnd(256));
    const onAnswer = (outcome: Outcome): void => {
      if (outcome.kind !== 'committed' || outcome.position.class !== 'total-order')
        throw new CheckFailure(`${member.name} answered a proposal without a position in the log`);
      this.#committed.set(outcome.position.index, value);
      if (this.#left === 0) return;
      this.#left--;
      this.writeAt(this.cluster.members[number % this.cluster.members.length]!);
    };
    this.client.send(member, proposal({ kind: 'append', value }), { onAnswer });
  }

  settle(): void {
    this.client.finish();
    const { members } = this.cluster;
    const last = Math.max(...this.#committed.keys());
    this.cluster.runUntil(() => {
      const late = members.find(({ applied }) => applied < last);
      return late === undefined ? null : `${late.name} delivered only ${late.applied} of ${last} decisions`;
    });
    for (const member of members) this.#compare(member);
  }

  #compare(member: Member): void {
    for (const { position, value } of member.delivered.splice(0)) {
      if (position.class !== 'total-order') throw new CheckFailure(`${member.name} delivered a value without an index`);
      const expected = this.#log.get(position.index) ?? this.#committed.get(position.index) ?? value;
      this.#log.set(position.index, expected);
      if (expected.length !== value.length || !holds(value, expected))
        throw new CheckFailure(`the members disagree: ${member.name} has another value at index ${position.index}`);
    }
  }

  endEpoch(): void {
    this.#log = new Map();
    this.#committed = new Map();
  }
}

/** Under the guarantees of registers, causality and convergence, every member comes to have every written value. */
export class Values extends Workload {
  /** The values by key. Each key is written once. */
  readonly written = new Map<string, Uint8Array>();

  get entries(): readonly KeyedValues[] {
    return [...this.written].map(([key, value]) => ({ key, values: [value] })).sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Whether values have keys. Otherwise they are only published. */
  get isKeyed(): boolean {
    const { operations } = this.cluster.members[0]!.build.descriptor;
    return operations.some((kind) => kind !== 'publish' && kind !== 'delete');
  }

  protected writeAt(member: Member): void {
    const number = this.nextWrite();
    const key = `key-${number}`;
    const value = encodeUtf8(`value ${number}`);
    this.written.set(key, value);
    this.client.send(member, proposal(writeOf(member.build.descriptor, key, value)));
  }

  settle(): void {
    this.client.finish();
    for (const member of this.cluster.members) {
      const level = strongestLevel(member.build.descriptor);
      for (const [key, value] of this.written) {
        if (level === undefined || !this.isKeyed) this.#awaitDelivery(member, value);
        else this.client.send(member, reading(key, level), { problemOf: (outcome) => lacks(outcome, value) });
      }
    }
    this.client.finish();
  }

  #awaitDelivery(member: Member, value: Uint8Array): void {
    const finding = `${member.name} never delivered a value that another member had accepted`;
    this.cluster.runUntil(() => (member.delivered.some((decision) => holds(decision.value, value)) ? null : finding));
  }

  endEpoch(): void {
    if (!this.isKeyed || strongestLevel(this.cluster.members[0]!.build.descriptor) === undefined) this.written.clear();
  }
}

function lacks(outcome: Outcome, value: Uint8Array): string | null {
  const isFound = outcome.kind === 'values' && outcome.values.some((bytes) => holds(bytes, value));
  return isFound ? null : 'did not return a value that had been written, in its answers to';
}

function writeOf({ guarantee, operations }: Descriptor, key: string, value: Uint8Array): Op {
  if (guarantee === 'register') return { kind: 'write', key, value };
  if (guarantee === 'causal') return { kind: 'put', key, value, context: null };
  if (operations.includes('put')) return { kind: 'put', key, value };
  if (!operations.includes('mutate')) return { kind: 'publish', value };
  // Every mechanism with `mutate` accepts this encoding of a last-writer-wins register.
  return { kind: 'mutate', key, value: Uint8Array.of(2, 1, value.length, ...value) };
}

/** Allows for a curved space, in which coordinates differ by more than the distance, and for rounding. */
const EPSILON_FACTOR = 2;
const ROUNDING = 1e-6;

/** Under approximate agreement, every member gets an output, and the outputs of one round are close together. */
class Points extends Workload {
  protected writeAt(member: Member): void {
    // Curved spaces read a point near the origin as a direction from their base point, so they accept it too.
    const length = Number(member.installation.config['dimension'] ?? 1);
    const offset = (this.nextWrite() % 5) / 50;
    const value = Array.from({ length }, (_, axis) => (axis === 0 ? offset : 0));
    this.client.send(member, proposal({ kind: 'input', value }));
  }

  settle(): void {
    this.client.finish();
    const { members } = this.cluster;
    this.cluster.runUntil(() => {
      const late = members.find(({ delivered }) => delivered.length === 0);
      return late === undefined ? null : `${late.name} never delivered an output`;
    });
    const firsts = new Map<number, readonly number[]>();
    for (const member of members) {
      for (const { position, value } of member.delivered) {
        if (position.class !== 'approximate') throw new CheckFailure(`${member.name} delivered an output of no round`);
        const point = coordinatesOf(value);
        const first = firsts.get(position.round) ?? point;
        firsts.set(position.round, first);
        const limit = EPSILON_FACTOR * position.epsilon + ROUNDING;
        if (!point.every((coordinate, axis) => Math.abs(coordinate - first[axis]!) <= limit))
          throw new CheckFailure(`the members disagree: the output of ${member.name} is too far from another`);
      }
    }
  }

  endEpoch(): void {}
}

function coordinatesOf(value: Uint8Array): readonly number[] {
  const view = new DataView(value.buffer, value.byteOffset, value.length);
  return Array.from({ length: Math.floor(value.length / 8) }, (_, axis) => view.getFloat64(8 * axis));
}
