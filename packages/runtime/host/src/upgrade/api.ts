/** @file What a node offers to those who plan, start and watch an upgrade of its cluster. */
import type { NodeId } from '@hypersync/interface';
import type { LicenseNotice } from '../license/api.ts';

/**
 * How far one member has got. The usual order is `preparing`, `prepared`, `restarting`, `soaking` and `upgraded`. After
 * a stop, a member ends as `unchanged` if it had not begun to restart, and otherwise goes through `reverting` to
 * `reverted`.
 */
export type UpgradeStep =
  | 'preparing'
  | 'prepared'
  | 'restarting'
  | 'soaking'
  | 'upgraded'
  | 'reverting'
  | 'reverted'
  | 'unchanged';

/**
 * How an upgrade ended.
 *
 * - `done`: every member runs the contents of the release.
 * - `cancelled`: no member was restarted.
 * - `rolled-back`: every member runs what it ran before.
 * - `stopped`: the members stayed as they were at that moment, so their releases may differ.
 */
export type UpgradeOutcome = 'done' | 'cancelled' | 'rolled-back' | 'stopped';

/** The release to install. Without `release`, `channel` and `tier`, each host follows its saved channel or pin. */
export interface UpgradeTarget {
  /** The name or number of a release. The hosts are then pinned to it. */
  readonly release?: string;
  /** A channel, which the hosts then follow. */
  readonly channel?: string;
  /** Takes the release of `channel` even if it was rolled back before. Unattended upgrades do not set this. */
  readonly isAsked?: boolean;
  /** The tier to move to. The hosts keep their release, unless `release` or `channel` names another. */
  readonly tier?: string;
  /** A license token for `tier`, which becomes the cluster's. The default is the present one or its successor. */
  readonly license?: string;
  /** Accepts a license of another customer. */
  readonly force?: boolean;
}

/** An upgrade to plan. */
export interface PlanRequest extends UpgradeTarget {
  /** The mechanism to which the operator migrates the cluster, before or after a change of tier. */
  readonly mechanism?: string;
}

/** A request to start an upgrade. */
export interface UpgradeRequest extends UpgradeTarget {
  /** Who asks, for the status and the audit log. */
  readonly by: string;
  /** The release of the plan that was confirmed. The upgrade does not start if the target is now another. */
  readonly expected?: number;
  /** Lets a member restart although the others are no quorum without it, as in a cluster of one or two. */
  readonly allowDowntime?: boolean;
  /** How long a restarted member must stay healthy, from 0 to 3,600. @default 10 */
  readonly soakSeconds?: number;
  /** How long a step may take before the upgrade stops, from 1 to 86,400. @default 300 */
  readonly timeoutSeconds?: number;
  /** Cancels the upgrade if the first restart has not begun by this time, in ms since the Unix epoch. */
  readonly notAfter?: number;
}

/** What an upgrade would change on one member. */
export interface PlannedMember {
  readonly id: NodeId;
  /** The release that the member runs; null if the member did not answer. */
  readonly from: number | null;
  /** The tier that the member runs, if it has told. */
  readonly tier?: string;
  /** The packages that change on its host. `id` is a mechanism or `runtime`. */
  readonly changes: readonly { readonly id: string; readonly from: string | null; readonly to: string | null }[];
  readonly restarts: boolean;
  readonly warnings: readonly string[];
}

/** What an upgrade would do, and what prevents it. */
export interface UpgradePlan {
  /** The release that the hosts are offered; null if none could tell. */
  readonly release: number | null;
  readonly name: string | null;
  readonly notes: string | null;
  /** Set if the request names a tier. */
  readonly tier?: string;
  /** Set if the tier lacks the running mechanism, so that the migration of the request must come first. */
  readonly migratesFirst?: boolean;
  /** Set if the release is a required step. The value is the release that the cluster will install after this step. */
  readonly target?: number;
  /** Set if the release would take a member back, whatever its number is. */
  readonly isBehind?: boolean;
  /**
   * Set if this release has the same contents as the release of the last upgrade, which was stopped or rolled back. The
   * value is that earlier release.
   */
  readonly sameAs?: number;
  /** Set if the hosts install the release, but no member restarts, because all run its contents. */
  readonly installsOnly?: boolean;
  /** The channel that the hosts will follow; null if they will be pinned. */
  readonly channel: string | null;
  /** The members, in the order of their restarts. */
  readonly members: readonly PlannedMember[];
  /** False if every member already runs the release and has this channel or pin. */
  readonly isPending: boolean;
  /** Whether the cluster loses its quorum while some member restarts. Starting then needs `allowDowntime`. */
  readonly needsDowntime: boolean;
  /** Describes a recall of the running runtime or plugin; null if there is none. */
  readonly recall: string | null;
  /** Why the upgrade cannot start, as sentences. */
  readonly problems: readonly string[];
}

/** One member's release and its step in the latest upgrade. */
export interface MemberUpgradeStatus {
  readonly id: NodeId;
  readonly isReachable: boolean;
  /** The release that the member last reported; null if it has not. */
  readonly release: number | null;
  /** The tier that the member last reported, if it has. */
  readonly tier?: string;
  /** Whether its updater is connected; null if that is unknown. */
  readonly hasUpdater: boolean | null;
  /** Its last reported step in the latest upgrade; null if that is unknown. */
  readonly step: UpgradeStep | null;
}

/** How far one upgrade has got. */
export interface UpgradeProgress {
  readonly id: string;
  readonly release: number;
  readonly name: string | null;
  /** Set if the upgrade changes the tier. */
  readonly tier?: string;
  readonly by: string;
  /** Times in ISO 8601. */
  readonly startedAt: string;
  readonly endedAt: string | null;
  readonly state: 'preparing' | 'restarting' | 'rolling-back' | UpgradeOutcome;
  /**
   * Why the upgrade was stopped, and the hosts' warnings about the rollback, as sentences; null if it was not stopped.
   */
  readonly reason: string | null;
  /** What the upgrade waits for, as a sentence; null once it has ended. */
  readonly waitingFor: string | null;
  /** Whether the upgrade has been stopped, and the rollback has made no progress within its timeout. */
  readonly isStuck: boolean;
}

/** A request that a member has received, and that too few others have so far. */
export interface PendingRequest {
  readonly member: NodeId;
  readonly action: 'start' | 'abort';
  readonly by: string;
}

/** The latest upgrade of a cluster, and the state of each member. */
export interface UpgradeStatus {
  /** The members whose licenses need attention, as they last reported; absent if there are none. */
  readonly licenses?: readonly LicenseNotice[];
  /** The upgrade in progress, or else the last one; null if there has been none. */
  readonly upgrade: UpgradeProgress | null;
  /** The members. While an upgrade is in progress, they are in the order of their restarts. */
  readonly members: readonly MemberUpgradeStatus[];
  /** Present only if members with more than a third of the weight must each receive a request. */
  readonly requests?: readonly PendingRequest[];
}

/** The upgrades of a cluster, as one member sees them. Any member can answer any of these. */
export interface Upgrades {
  readonly status: UpgradeStatus;
  /** Asks every host what it would install, which can take up to a minute. It changes no installation. */
  plan(request: PlanRequest): Promise<UpgradePlan>;
  /**
   * Plans and starts an upgrade, which then runs without the caller.
   *
   * @throws HS-2801 if one is in progress.
   * @throws HS-2800 if the plan has problems, has nothing to do or needs downtime that was not allowed.
   * @throws HS-2092 if too few members of a Byzantine cluster receive the same request in time.
   */
  start(request: UpgradeRequest): Promise<UpgradeProgress>;
  /**
   * Stops the upgrade in progress. The members go back, or with `keep` stay as they are.
   *
   * @throws HS-2804 if none is in progress.
   * @throws HS-2092 if too few members of a Byzantine cluster receive the same request in time.
   */
  abort(request: { readonly by: string; readonly keep?: boolean }): Promise<UpgradeProgress>;
  /** @throws HS-2801 if an upgrade is in progress. */
  requireIdle(): void;
}
