import type { Guarantee, OpKind } from './guarantee.ts';
import type { Json } from './primitives.ts';
import type { SizeLimits } from './size-limits.ts';

/**
 * The consistency level of a read. A mechanism lists the levels that it supports and rejects others as `unsupported`.
 */
export type ReadLevel = 'linearizable' | 'lease' | 'sequential' | 'causal' | 'eventual';

/** The assumption about message delays under which a mechanism makes progress. */
export type Timing = 'asynchronous' | 'partially-synchronous' | 'synchronous-slots';

/**
 * How the number of messages per decision grows with the number of nodes n. Benchmarks check it against the simulator's
 * counts.
 */
export type Complexity = 'O(1)' | 'O(log n)' | 'O(n)' | 'O(n log n)' | 'O(n^2)' | 'O(n^3)';

/**
 * The faults that a mechanism tolerates, as exact fractions of the total voting weight. It is safe while the faulty
 * weight w satisfies `w * safety.denominator < safety.numerator * total`, and likewise for liveness. `minNodes` is the
 * smallest useful cluster size.
 */
export interface FaultBounds {
  readonly model: 'crash' | 'byzantine';
  readonly safety: { readonly numerator: number; readonly denominator: number };
  readonly liveness: { readonly numerator: number; readonly denominator: number };
  readonly minNodes: number;
}

/**
 * The optional features of a mechanism. A driver rejects a request for a missing feature as `unsupported` without
 * passing it to the mechanism.
 */
export interface Capabilities {
  readonly leader: boolean;
  /** The mechanism accepts the `transfer` input. Since 1.1. */
  readonly transfer?: true;
  /**
   * The mechanism accepts the `transfer` input only with a null target, before the leader's node stops. A host also
   * uses `transfer` to postpone a leader's snapshot, which a mechanism whose members must compact at the same index
   * cannot allow. The member with the next ID then leads the next term. A host may ignore this capability.
   */
  readonly resign?: true;
  readonly leases: boolean;
  /** The mechanism wants `clock` inputs even though it uses neither leases nor `synchronous-slots`. Since 1.1. */
  readonly clock?: true;
  readonly learners: boolean;
  readonly weights: boolean;
  /** The mechanism emits proofs of misbehavior. */
  readonly evidence: boolean;
  /**
   * `joint` means that the mechanism accepts `reconfigure` (since 1.1). `epoch` means that members change only between
   * epochs.
   */
  readonly membership: 'none' | 'joint' | 'epoch';
  /**
   * `log` means that the mechanism accepts `compact` and installs snapshots. `state` means that it holds the state
   * itself.
   */
  readonly snapshot: 'none' | 'log' | 'state';
  readonly stop: 'none' | 'stop-sign' | 'frontier';
  /**
   * The newest cluster feature version at which this build understands every message that another build of the
   * mechanism may send. A host does not run it at a later one. Without it, the plugin runs at every feature version.
   */
  readonly maxFeatureVersion?: number;
  /**
   * The mechanism holds keys and accepts the `get`, `scan`, `delete` and `import` requests. With `watch`, every member
   * delivers a decision whenever one of its keys changes. A host may ignore this capability and the next two.
   */
  readonly keyed?: { readonly watch: boolean };
  /** The mechanism is not keyed, but accepts `scan` and `import` for backups and migration plans. */
  readonly exports?: true;
  /**
   * The mechanism accepts `MechanismInit.lineage` and the `digest` request. A change to one of the `fixedSettings`
   * still seals the epoch, which needs every member.
   */
  readonly continues?: {
    readonly fixedSettings: readonly string[];
    /** @internal The mechanism accepts the keys of `SALVAGE_KEYS` in its storage. */
    readonly salvages?: true;
  };
}

/** One of a mechanism's own operations, which the CLI, REST, gRPC and the client library pass through as JSON. */
export interface OperationSpec {
  /** One sentence that says what it does. */
  readonly summary: string;
  /**
   * The right that a caller needs for the key in the input's `key` field. If the input has none, the caller needs it
   * for all keys. A `read` must change nothing, because a host may repeat it.
   */
  readonly access: 'read' | 'write' | 'delete';
  /** The JSON Schemas of two objects. Descriptors nest at most eight levels deep, which leaves them five. */
  readonly input: Readonly<Record<string, Json>>;
  readonly output: Readonly<Record<string, Json>>;
  /** The cluster feature version that it needs, if any. */
  readonly featureVersion?: number;
  /**
   * The operation reads a stream. Its output has a `cursor`, from which the next input continues, and its input has
   * `waitMs`, for which the mechanism holds the request while there is nothing new. A caller also needs the right to
   * watch.
   */
  readonly follows?: true;
}

/** Static facts about a mechanism, signed with the plugin and checked by the host when it loads it. */
export interface Descriptor<G extends Guarantee = Guarantee> {
  readonly id: string;
  /** The plugin's semantic version. */
  readonly version: string;
  /** The semantic version of the interface that the plugin was built for. */
  readonly interfaceVersion: string;
  readonly guarantee: G;
  readonly operations: readonly OpKind<G>[];
  readonly reads: readonly ReadLevel[];
  readonly faults: FaultBounds;
  readonly timing: Timing;
  readonly finality: 'immediate' | 'economic' | 'stable-cut' | 'epsilon' | 'none';
  /**
   * For approximate agreement, the validity conditions that the mechanism can offer, depending on its configuration and
   * cluster size. Outputs are within the convex hull of the correct members' inputs (`hull`), within their range in
   * each coordinate (`box`), or within a ball around them (`ball`). Since 1.1.
   */
  readonly validity?: readonly ('hull' | 'box' | 'ball')[];
  /**
   * `signed` mechanisms use crypto effects and need every member's public key. `channel` mechanisms need only an
   * authenticated transport.
   */
  readonly authentication: 'channel' | 'signed';
  readonly cost: { readonly normal: Complexity; readonly worst: Complexity };
  readonly capabilities: Capabilities;
  /** For a mechanism without total order, its own operations by name, such as `counter.add`. */
  readonly api?: Readonly<Record<string, OperationSpec>>;
  /** For a mechanism without total order, the sizes that it accepts. */
  readonly limits?: SizeLimits;
  /** The settings whose change can drop the state. The host asks for consent, and saves the state first. */
  readonly resettingSettings?: readonly string[];
  /**
   * The settings that earlier builds had, each with its current name, or null if it was dropped. A host translates a
   * cluster's settings before it passes them on, so the plugin handles only the current names.
   */
  readonly formerSettings?: Readonly<Record<string, string | null>>;
  /**
   * The formats of its own messages and records that this build can use; see `MechanismInit.format`. The default is
   * format 1 only.
   */
  readonly formats?: FormatRange;
}

/** A range of a mechanism's own format versions. Both ends are included. */
export interface FormatRange {
  readonly min: number;
  readonly max: number;
}

/** Returns the formats that a build supports. */
export function formatsOf({ formats }: Pick<Descriptor, 'formats'>): FormatRange {
  return formats ?? { min: 1, max: 1 };
}

/**
 * Translates settings that may have been written for an earlier build. If a setting is present under both names, the
 * value under the current name is kept.
 */
export function currentSettings<Value>(
  { formerSettings = {} }: Pick<Descriptor, 'formerSettings'>,
  settings: Readonly<Record<string, Value>>,
): Record<string, Value> {
  const entries = Object.entries(settings).flatMap(([key, value]): [string, Value][] => {
    if (!Object.hasOwn(formerSettings, key)) return [[key, value]];
    const name = formerSettings[key] ?? null;
    return name === null || Object.hasOwn(settings, name) ? [] : [[name, value]];
  });
  return Object.fromEntries(entries);
}

/** Whether a driver whose clock has a known error bound should pass a `clock` input before every batch. */
export function wantsClock({ timing, capabilities }: Pick<Descriptor, 'timing' | 'capabilities'>): boolean {
  return timing === 'synchronous-slots' || capabilities.leases || capabilities.clock === true;
}

/** Lists what an application can do under a mechanism: the operations of the key API, and then the mechanism's own. */
export function applicationOperations({ guarantee, capabilities, api = {} }: Descriptor): readonly string[] {
  const { keyed } = capabilities;
  const keys = ['get', 'put', 'delete', 'list'];
  if (guarantee === 'total-order') return [...keys, 'watch', 'txn', 'lease', 'lock'];
  return [...(keyed === undefined ? [] : keys), ...(keyed?.watch === true ? ['watch'] : []), ...Object.keys(api)];
}
