import type { ConvergentOp, MechanismPlugin } from '@hypersync/interface';
import type { Invariant, SimulationOptions } from '../simulator/options.ts';

/** The number of events of each kind that may still occur on a path. */
export interface Budget {
  readonly proposals: number;
  readonly timeouts: number;
  readonly crashes: number;
  readonly losses: number;
  readonly reads: number;
  readonly stops: number;
  /** Number of nodes that may be muted. A muted node's `atOnce` messages are dropped. */
  readonly mutes: number;
  /** Number of messages that may be delayed in `prompt` order. */
  readonly late: number;
  /**
   * Number of conflicting messages from the first leader. They come from a twin, a second copy of the leader that
   * receives the same messages but different proposals. Each may reach one node at any time, in addition to the
   * leader's own messages.
   */
  readonly lies: number;
}

/** The mechanism and the bounded scenario that `explore` searches. */
export interface ExploreOptions {
  readonly plugin: MechanismPlugin;
  readonly nodes: number;
  readonly config?: Readonly<Record<string, unknown>>;
  /** The maximum number of events of each kind on one path. The default is 1 proposal, 2 timeouts and nothing else. */
  readonly budget?: Partial<Budget>;
  /**
   * The message orders to explore.
   * - `any`: Any in-flight message may arrive next.
   * - `links`: Each link is FIFO.
   * - `prompt`: All messages arrive in the order sent and before any timer fires, except for up to `budget.late`
   *   messages, which may arrive at any later time or never. This reaches deeper states when a decision takes many
   *   messages (Emmi, Qadeer and Rakamaric, *Delay-bounded scheduling*, 2011).
   * @default 'any'
   */
  readonly order?: 'any' | 'links' | 'prompt';
  /**
   * Indexes of the nodes that receive client requests.
   * @default all nodes
   */
  readonly proposers?: readonly number[];
  /**
   * Message kinds that are delivered immediately, without branching, each given as a word in the output of
   * `describeMessage`. Use it for messages such as heartbeats, whose order would only multiply the states.
   * `budget.mutes` lets the explorer drop them.
   */
  readonly atOnce?: readonly string[];
  /**
   * Indexes of the nodes whose timers may fire.
   * @default all nodes
   */
  readonly timers?: readonly number[];
  /**
   * For convergent mechanisms, the operations that clients propose, in order. The default cycles through the kinds in
   * the descriptor.
   */
  readonly operations?: readonly ConvergentOp[];
  /** Required for approximate agreement. See `SimulationOptions.space`. */
  readonly space?: SimulationOptions['space'];
  /**
   * Invariants to check in each state. They are restarted for every state, so they cannot compare with earlier states.
   */
  readonly invariants?: readonly Invariant[];
  /** Checks to disable. See `SimulationOptions.ignore`. */
  readonly ignore?: readonly string[];
  /**
   * The number of distinct states after which the search stops.
   * @default 20000
   */
  readonly maxStates?: number;
}
