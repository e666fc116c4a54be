/** @file Visits every state that a scenario can reach, breadth first, so that a failure comes with a shortest story. */
import type { Descriptor } from '@hypersync/interface';
import { DESCRIPTOR as crdt } from '../../../packages/mechanisms/crdt/src/descriptor.ts';
import { DESCRIPTOR as pbft } from '../../../packages/mechanisms/pbft/src/descriptor.ts';
import { descriptor as raft } from '../../../packages/mechanisms/raft/src/descriptor.ts';
import { Cluster, type Scenario, type State } from './cluster.ts';

const DESCRIPTORS: Readonly<Record<string, Descriptor>> = { raft, pbft, crdt };

export interface Exploration {
  readonly states: number;
  /** The broken promise and the steps that lead to it; null if there is none. */
  readonly failure: string | null;
}

/** For each state, those from which a step without a disturbance leads to it. They are linked lists in one array. */
class Sources {
  readonly #heads: number[] = [];
  #cells = new Int32Array(1024);
  #length = 2;

  add(state: number, source: number): void {
    if (this.#length === this.#cells.length)
      this.#cells = new Int32Array(this.#cells.buffer.transfer(8 * this.#length));
    this.#cells[this.#length] = source;
    this.#cells[this.#length + 1] = this.#heads[state] ?? 0;
    this.#heads[state] = this.#length;
    this.#length += 2;
  }

  *of(state: number): Generator<number> {
    for (let cell = this.#heads[state] ?? 0; cell !== 0; cell = this.#cells[cell + 1]!) yield this.#cells[cell]!;
  }
}

export function explore(scenario: Scenario): Exploration {
  const cluster = new Cluster(scenario, (mechanism) => DESCRIPTORS[mechanism]!);
  const numbers = new Map([[cluster.keyOf(cluster.initial), 0]]);
  const queue: (State | null)[] = [cluster.initial];
  const [parents, names] = [[0], ['']];
  const sources = new Sources();
  const recovering: number[] = [];
  const failed = (problem: string, at: number, ...last: string[]): Exploration => {
    const story = last;
    for (let state = at; state > 0; state = parents[state]!) story.unshift(names[state]!);
    return { states: queue.length, failure: `${problem}, after: ${story.join('; ')}` };
  };

  for (const [number, state] of queue.entries()) {
    queue[number] = null;
    const isBeyond = cluster.isBeyondBounds(state!);
    if (isBeyond || cluster.isWell(state!)) recovering.push(number);
    for (const { name, isDisturbance, take } of isBeyond ? [] : cluster.moves) {
      try {
        const next = take(state!);
        if (next === null) continue;
        const key = cluster.keyOf(next);
        let target = numbers.get(key);
        if (target === undefined) {
          cluster.check(next);
          numbers.set(key, (target = queue.push(next) - 1));
          parents.push(number);
          names.push(name);
        }
        if (!isDisturbance) sources.add(target, number);
      } catch (thrown) {
        return failed((thrown as Error).message, number, name);
      }
    }
  }

  const canRecover = new Uint8Array(queue.length);
  for (const state of recovering) canRecover[state] = 1;
  for (const state of recovering)
    for (const source of sources.of(state))
      if (canRecover[source] === 0) canRecover[recovering[recovering.push(source) - 1]!] = 1;
  const stuck = canRecover.indexOf(0);
  return stuck === -1 ? { states: queue.length, failure: null } : failed('the cluster never recovers', stuck);
}
