import type {
  ConsensusMechanism,
  Guarantee,
  KeyedValues,
  MechanismPlugin,
  Member,
  Micros,
  NodeId,
  Op,
  Position,
  ReadLevel,
  Sealed,
  Status,
} from '@hypersync/interface';
import type { Prng } from '@hypersync/consensus-kit';
import type { ApproximateSpace } from '../oracles/approximate-space.ts';
import type { Violation } from './failures/violation.ts';

/** The faults that the simulator can inject. `simulate` fails if a kind in an explicit plan never occurs. */
export const FAULT_KINDS = [
  'loss',
  'duplicate',
  'reorder',
  'delay',
  'slow-link',
  'partition-symmetric',
  'partition-asymmetric',
  'partition-partial',
  'crash',
  'power-cut',
  'absence',
  'pause',
  'clock-drift',
  'slow-disk',
  'suspicion',
  'sync-error',
  'bit-rot',
] as const;
/** The name of a fault that the simulator can inject. */
export type FaultKind = (typeof FAULT_KINDS)[number];

/**
 * The intensity of each fault. For `loss`, `duplicate`, `reorder` and `delay`, it is the probability per message. For
 * other kinds, it is the number of injections during the fault phase.
 */
export type FaultPlan = Partial<Readonly<Record<FaultKind, number>>>;

/** The ways in which one member can fall out of step. See `Outage`. */
export const OUTAGE_KINDS = [
  'isolated',
  'inbound-cut',
  'outbound-cut',
  'paused',
  'others-paused',
  'down',
  'isolated-then-restarted',
] as const;

/** An interval in which one member is out of step with the others. */
export interface Outage {
  readonly kind: (typeof OUTAGE_KINDS)[number];
  /** The member's role when the outage begins. Without a leader, the seed chooses the member. */
  readonly member: 'leader' | 'follower';
  /** Whether a client sends the member a write when the outage begins. */
  readonly hasRequest: boolean;
}

/** The behaviour of the simulated clients. Times are in microseconds. */
export interface Workload<G extends Guarantee = Guarantee> {
  /**
   * The number of concurrent clients.
   * @default 3
   */
  readonly clients?: number;
  /**
   * The number of keys.
   * @default 1 to 3, drawn from the seed
   */
  readonly keys?: number;
  /**
   * The pause between a client's operations, as [min, max]. By default, clients work in bursts and average about 70
   * operations per second each.
   */
  readonly think?: readonly [Micros, Micros];
  /**
   * The percentage of operations that are reads.
   * @default 45
   */
  readonly readPercent?: number;
  /**
   * The time after which a client stops waiting. The operation may still take effect.
   * @default 1000000
   */
  readonly timeout?: Micros;
  /**
   * The size of a written value in bytes, at least 12.
   * @default 16
   */
  readonly valueBytes?: number;
  /** The total number of operations after which the clients stop. Unlimited by default. */
  readonly maxOperations?: number;
  /**
   * Builds each write instead of the guarantee's default operation. Required if the mechanism supports only `mutate`.
   */
  readonly operation?: (random: Prng, draft: OperationDraft) => Op<G>;
}

/** The data from which `Workload.operation` builds an operation. */
export interface OperationDraft {
  readonly id: number;
  readonly client: number;
  readonly key: string;
  /** A value that is unique within the run. */
  readonly value: Uint8Array;
}

/** An honest node, as seen by invariants and coverage goals. */
export interface NodeView {
  readonly id: NodeId;
  /** The node's run number, which is 1 after its first start and grows with each restart. */
  readonly incarnation: number;
  readonly up: boolean;
  /** The status after the node's last step, or null while it is down. */
  readonly status: Status | null;
  /** The node's `sealed` effect, or null until its epoch has ended. */
  readonly sealed: Sealed | null;
  /** The mechanism instance, for checks that need more than `status`. Do not modify it. */
  readonly mechanism: ConsensusMechanism | null;
}

/**
 * A mechanism-specific invariant over all honest nodes, checked after every step. `start` is called once per run with
 * the mechanism's configuration, so the check that it returns can keep state. The check receives all nodes and the one
 * that has just stepped, and returns a violation message or null.
 */
export interface Invariant {
  readonly name: string;
  start(config: Readonly<Record<string, unknown>>): (nodes: readonly NodeView[], changed: NodeView) => string | null;
}

/**
 * A coverage goal: a situation that a long search must reach at least once, such as a joint configuration, an expired
 * lease or a timeout certificate.
 */
export interface Sometimes {
  readonly name: string;
  /**
   * Returns true if the node is in this situation. Called after each step of an honest node until it first returns
   * true.
   */
  seen(node: NodeView): boolean;
}

/** Generates an operation for an attacker to propose. */
export type OperationFactory<G extends Guarantee = Guarantee> = (random: Prng) => Op<G> | null;

/** Turns an honest plugin into a Byzantine one. See `ATTACKERS` and `attacker`. */
export interface Attacker {
  readonly name: string;
  /**
   * Returns the faulty plugin.
   * @param makeOperation Generates valid but adversarial operations for the attacker to propose. If it is omitted or
   * returns null, the attacker uses the guarantee's default operation.
   */
  wrap<G extends Guarantee>(honest: MechanismPlugin<G>, makeOperation?: OperationFactory<G>): MechanismPlugin<G>;
}

/** The options of one simulated run. */
export interface SimulationOptions<G extends Guarantee = Guarantee> {
  readonly plugin: MechanismPlugin<G>;
  /** The number of nodes, named `n1`, `n2` and so on, each with weight 1. Set either this or `members`. */
  readonly nodes?: number;
  readonly members?: readonly Member[];
  /** A 32-bit seed that determines all randomness in the run. */
  readonly seed: number;
  readonly config?: Readonly<Record<string, unknown>>;
  /**
   * The faults to inject. `swarm` draws the kinds and intensities from the seed.
   * @default 'swarm'
   */
  readonly faults?: FaultPlan | 'swarm' | 'none';
  /**
   * The length of the fault phase, in virtual microseconds.
   * @default 5000000
   */
  readonly duration?: Micros;
  /**
   * The time limit for each stage of recovery after the faults end, such as serving writes and converging, in virtual
   * microseconds.
   * @default 30000000
   */
  readonly recoverWithin?: Micros;
  readonly workload?: Workload<G>;
  /** The attackers. Each takes over one node, chosen by the seed. */
  readonly attackers?: readonly Attacker[];
  /** An interval [from, until] in which the honest nodes are partitioned into two halves. Attackers can reach both. */
  readonly cutHonest?: readonly [Micros, Micros];
  /**
   * Puts one member out of step from a fifth to three fifths of the fault phase. All members must be ready at the end
   * of that phase. Others are then lost up to the fault bound, so the cluster recovers only if this member votes again.
   * Use it with `faults: 'none'`.
   */
  readonly outage?: Outage;
  /**
   * Keeps one member down until it needs a snapshot. From the installation to the end of the fault phase, the member
   * hears only the first attacker, which replays old messages. In most runs, the member also restarts. Only campaigns
   * set this option, always with an attacker.
   * @internal
   */
  readonly eclipse?: boolean;
  readonly invariants?: readonly Invariant[];
  /** Coverage goals. The report's `coverage` shows which ones the run reached. */
  readonly sometimes?: readonly Sometimes[];
  /**
   * The one-way delay of a healthy link, as [min, max] in microseconds.
   * @default [200, 2000]
   */
  readonly latency?: readonly [Micros, Micros];
  /** The capacity of each lane of a link, in bytes per second. Excess traffic is queued. Unlimited by default. */
  readonly bandwidth?: number;
  /**
   * The duration of a healthy flush, as [min, max] in microseconds.
   * @default [50, 1000]
   */
  readonly diskLatency?: readonly [Micros, Micros];
  /**
   * The error bound of `clock` inputs, in microseconds, for mechanisms that receive them.
   * @default 5000
   */
  readonly clockError?: Micros;
  /**
   * Whether the peers of a crashed node may get a `suspicion` input at once, as they do from a host when a connection
   * closes. Each peer is told of half of the crashes, and is never told that the node has returned.
   * @default false
   */
  readonly reportsCrashes?: boolean;
  /**
   * The cluster's feature version, for `MechanismInit.featureVersion`.
   * @default 6
   */
  readonly featureVersion?: number;
  /** The mechanism's own format, for `MechanismInit.format`. The default is the newest that it declares. */
  readonly format?: number;
  /**
   * The number of events after which the run ends with a liveness violation, to stop a mechanism that floods.
   * @default 20000000
   */
  readonly maxEvents?: number;
  /** Returns the space for the given configuration and cluster size. Required for approximate agreement. */
  readonly space?: (config: Readonly<Record<string, unknown>>, nodes: number) => ApproximateSpace;
  /**
   * If true, recovery starts with a random subset of the nodes, the core, while others stay down within the declared
   * fault bound. The core must serve writes and hold all acknowledged data before the others return. If a single node
   * can acknowledge a write, only the core's own acknowledgements count.
   * @default false
   */
  readonly core?: boolean;
  /**
   * If true, the run ends the epoch after recovery and checks that all nodes seal it consistently.
   * @default false
   */
  readonly seal?: boolean;
  /**
   * State transferred from a previous epoch, for plugins that implement `heritage`. Use keys that no client writes.
   * With `seal`, the run checks that the final state still contains it.
   */
  readonly inheritance?: readonly KeyedValues[];
  /**
   * Checks to disable, each a violation kind or `invariant: <name>`. The run continues as far as it can. Use it to show
   * that a check is needed, or when the scenario is outside the mechanism's fault model. Never use it to hide a
   * failure.
   */
  readonly ignore?: readonly string[];
  /** Returns the command that replays a seed, for the failure report. */
  readonly replay?: (seed: number) => string;
}

/** One client operation in the history of a run. */
export interface HistoryEntry {
  readonly id: number;
  readonly client: number;
  readonly node: NodeId;
  readonly kind: 'write' | 'read';
  readonly level: ReadLevel | null;
  readonly key: string;
  /** The value written, or the values read, each named by the id of the operation that wrote it. */
  readonly values: readonly string[];
  readonly call: Micros;
  /** Null if the operation never returned. */
  readonly return: Micros | null;
  /** A `failed` operation had no effect. An `unknown` one may have taken effect or may still do so. */
  readonly outcome: 'ok' | 'failed' | 'unknown';
  readonly position: Position | null;
}

/** The result of one simulated run. */
export interface SimulationReport {
  readonly seed: number;
  /** A SHA-256 hash of every event and the final states, in hex. Identical runs have identical hashes. */
  readonly hash: string;
  readonly violation: Violation | null;
  /** The number of events processed: messages, timers, disk and crypto completions, client calls and faults. */
  readonly events: number;
  readonly steps: number;
  readonly messages: number;
  readonly messageBytes: number;
  /** The virtual duration of the whole run, in microseconds. `recovery` is the part after the fault phase. */
  readonly elapsed: Micros;
  readonly recovery: Micros;
  /** The number of distinct decisions. */
  readonly decisions: number;
  readonly acknowledged: number;
  /** The number of injections per fault kind. `lost-writes` counts crashes that lost unflushed batches. */
  readonly faults: Readonly<Record<FaultKind | 'lost-writes', number>>;
  readonly evidence: number;
  /** The nodes against which honest nodes reported provable evidence, sorted. */
  readonly culprits: readonly NodeId[];
  /** The number of suppressed violations for each check that `ignore` disabled. */
  readonly overlooked: Readonly<Record<string, number>>;
  readonly installs: number;
  /** Counts of built-in coverage goals such as `leader change` and `seal`, and 0 or 1 for each goal in `sometimes`. */
  readonly coverage: Readonly<Record<string, number>>;
  readonly history: readonly HistoryEntry[];
}
