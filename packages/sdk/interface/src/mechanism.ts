import type { Descriptor } from './descriptor.ts';
import type { Effects } from './effects.ts';
import type { Guarantee, Position } from './guarantee.ts';
import type { Input } from './inputs.ts';
import type { Lineage } from './lineage.ts';
import type { Epoch, Member, Micros, NodeId } from './primitives.ts';

/** A mechanism's durable storage at startup, as its persist effects left it. Keys are in UTF-16 code unit order. */
export type DurableImage = ReadonlyMap<string, Uint8Array>;

/** What a mechanism knows about its node, its cluster and its epoch when it is created. */
export interface MechanismInit {
  readonly self: NodeId;
  /**
   * All members, sorted by ID. The list includes `self`, except for a node that a `joint` mechanism will add later.
   * Such a node stays silent until it learns that it is a member.
   */
  readonly members: readonly Member[];
  readonly epoch: Epoch;
  /** An unsigned 32-bit seed. It is the mechanism's only source of randomness until it restarts. */
  readonly seed: number;
  /** The time of creation. The first step is not earlier. */
  readonly now: Micros;
  /** Settings that have passed `validateConfig`. The mechanism supplies the defaults for missing keys. */
  readonly config: Readonly<Record<string, unknown>>;
  /** For total order, the last index that the application has durably applied, or 0. Delivery resumes after it. */
  readonly applied: number;
  /**
   * The cluster's feature version, which is the same on all members throughout an epoch. It says which releases they
   * may run, so a mechanism sends a new kind of message only from the version on that introduced it. It is absent below
   * version 3.
   */
  readonly featureVersion?: number;
  /**
   * The mechanism's own format, which is the same on all members throughout an epoch, and 1 if absent. Other members
   * may run any build that supports it, so a mechanism sends a new message or writes a new record only from the format
   * on that introduced it. State that it inherits from the previous epoch may have an earlier format.
   */
  readonly format?: number;
  /** Present if this epoch continues the previous one without a seal. */
  readonly lineage?: Lineage;
}

/** A mechanism's current status, for monitoring and invariant checks. Computing it is cheap and has no side effects. */
export interface Status<G extends Guarantee = Guarantee> {
  /** The protocol's own name for this node's role, such as leader, follower, replica or validator. */
  readonly role: string;
  readonly leader: NodeId | null;
  /** The term, ballot, view or slot number. It increases whenever leadership may change. */
  readonly term: number;
  readonly position: Position<G> | null;
  /** False while this node knows that it cannot make progress (no leader, no quorum). */
  readonly ready: boolean;
  /**
   * Mechanism-specific numbers that invariant checkers and dashboards read. A host interprets four optional entries:
   *
   * - `weights`: the voting weights in force, such as `a:3,b:1`, if they can differ from the members' weights. A member
   *   that is not listed has no vote.
   * - `tolerates`: how many members may fail, if the configuration makes that differ from the descriptor's bound.
   * - `rotatesLeader`: true if the leader changes in normal operation, so that a change is not worth reporting.
   * - `refusal`: full sentences that say why the mechanism is not `ready`, and what to do.
   *
   * The host reads them whenever `role`, `leader`, `term` or `ready` changes.
   */
  readonly detail: Readonly<Record<string, number | string | boolean>>;
}

/**
 * A consensus mechanism, implemented as a synchronous, deterministic state machine. It has no access to a clock,
 * network, disk or randomness. It receives events as inputs and requests I/O as effects.
 */
export interface ConsensusMechanism<G extends Guarantee = Guarantee> {
  readonly descriptor: Descriptor<G>;
  /**
   * Processes a batch of inputs. This is the only method that changes state, and `now` never decreases. It must not
   * throw on malformed peer messages; it drops them and counts them in its status.
   */
  step(now: Micros, inputs: readonly Input<G>[]): Effects<G>;
  /**
   * Returns when the mechanism next needs a `time` input, or null for never. The driver may be late but never early.
   */
  nextDeadline(): Micros | null;
  status(): Status<G>;
  /** Returns a canonical encoding of the whole state, for determinism checks and state-space search. */
  fingerprint(): Uint8Array;
  /** Returns an independent copy. Stepping one does not affect the other. */
  clone(): ConsensusMechanism<G>;
}

/** A key and its values. There are several values if concurrent writes left siblings. */
export interface KeyedValues {
  readonly key: string;
  readonly values: readonly Uint8Array[];
}

/**
 * The state transferred into a new epoch: either the same mechanism's final state, or key-value entries from another
 * mechanism.
 */
export type Inheritance =
  | { readonly kind: 'own'; readonly state: Uint8Array }
  | { readonly kind: 'keyed'; readonly entries: readonly KeyedValues[] };

/**
 * The hooks that export and import state between epochs, for mechanisms that hold their own state. Both are pure
 * functions. Values that were published without a key use the key `value`.
 */
export interface Heritage {
  /**
   * Exports `Sealed.state` as entries sorted by key, for a different mechanism to import. Returns null if the bytes are
   * malformed.
   */
  entries(state: Uint8Array): readonly KeyedValues[] | null;
  /**
   * Imports transferred state, and returns the durable storage with which `create` starts the epoch on `init.self`.
   * Every member receives the same state. Returns null if the state is malformed or exceeds the mechanism's limits.
   */
  image(inheritance: Inheritance, init: MechanismInit): DurableImage | null;
}

/** A validation error for one configuration key. */
export interface ConfigProblem {
  readonly key: string;
  readonly allowed: string;
  readonly reason: string;
}

/** The epoch in which a proof of misbehavior was committed. */
export type ProofContext = Pick<MechanismInit, 'epoch' | 'members' | 'config'>;

/** What a proof of misbehavior shows, provided that the culprit's key has signed each of its messages. */
export interface FaultClaim {
  readonly culprit: NodeId;
  readonly offence: string;
  /** Each `message` is exactly what the mechanism passes to a `sign` request. */
  readonly statements: readonly { readonly message: Uint8Array; readonly signature: Uint8Array }[];
}

/** The default export of a plugin, and its only entry point. */
export interface MechanismPlugin<G extends Guarantee = Guarantee> {
  readonly descriptor: Descriptor<G>;
  /** Returns the problems with a configuration for a cluster of this size. If there are none, `create` accepts it. */
  validateConfig(config: Readonly<Record<string, unknown>>, nodes: number): readonly ConfigProblem[];
  /** Creates the mechanism from its durable storage, which is empty for a new node. */
  create(init: MechanismInit, image: DurableImage): ConsensusMechanism<G>;
  /** Describes a peer message in one line, for traces. It never throws, even for malformed bytes. */
  describeMessage(bytes: Uint8Array): string;
  /**
   * Decodes the evidence behind a conviction, so that it can be verified outside the cluster. Returns null unless no
   * correct member would sign its statements. The caller verifies the signatures. It never throws for malformed bytes.
   */
  readProof?(proof: Uint8Array, context: ProofContext): FaultClaim | null;
  /**
   * State export and import. It is absent for total-order mechanisms, whose state the application holds, and for
   * stateless ones. Since 1.2.
   */
  readonly heritage?: Heritage;
}
