import type { Guarantee, Input, Member, Micros } from '@hypersync/interface';
import type { Prng } from '@hypersync/consensus-kit';
import type { ObservedWorld, Oracle } from '../oracles/index.ts';
import type { Coverage } from './coverage.ts';
import type { SignatureOracle } from './environment/crypto.ts';
import type { EventQueue } from './environment/event-queue.ts';
import type { FaultCounts } from './faults.ts';
import type { Network } from './environment/network.ts';
import type { SimNode } from './node.ts';
import type { FaultPlan, SimulationOptions } from './options.ts';
import type { Trace } from './failures/trace.ts';

/** The part of `World` that its components use. `World` documents the members. */
export interface WorldContext<G extends Guarantee> extends ObservedWorld<G> {
  readonly options: SimulationOptions<G>;
  readonly duration: Micros;
  readonly plan: FaultPlan;
  readonly queue: EventQueue;
  readonly trace: Trace;
  readonly members: readonly Member[];
  readonly network: Network;
  readonly counts: FaultCounts;
  readonly signatures: SignatureOracle;
  readonly oracle: Oracle<G>;
  readonly driver: {
    readonly coverage: Coverage<G>;
    arrive(node: SimNode<G>, from: SimNode<G>, bytes: Uint8Array): void;
    offer(node: SimNode<G>, input: Input<G>): void;
    later(node: SimNode<G>, input: Input<G>): void;
  };
  readonly healed: boolean;
  readonly lost: ReadonlySet<SimNode<G>>;
  readonly toleratedWeight: number;
  done: boolean;
  node(id: string): SimNode<G> | undefined;
  at(time: Micros, call: () => void): void;
  start(node: SimNode<G>): void;
  crash(node: SimNode<G>, random: Prng): void;
  lose(node: SimNode<G>): void;
  restartOutside(outside: readonly SimNode<G>[]): void;
  faultyWeight(): number;
  wallClock(node: SimNode<G>): Input<G>;
  log(sentence: () => string): void;
}
