/** @file Turns a target into the request for the next epoch, and the members' preflight results into a plan. */
import { codes, LIMITS } from '@hypersync/base';
import type { OptionRules } from '@hypersync/base/options';
import { site } from '@hypersync/base/steps';
import type { Descriptor, Member, NodeId } from '@hypersync/interface';
import type { StateMachine } from '@hypersync/state';
import { requireDistinctKeys } from '../driver/key-ring.ts';
import { mayDecide } from '../lifecycle/ballots.ts';
import { describeConviction, readmitted } from '../epoch/convictions.ts';
import { withCredentials } from '../epoch/credentials.ts';
import type { Epoch, Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { includesHonestMember } from '../epoch/fault-model.ts';
import {
  applicationOf,
  nextFeatures,
  requireSafeStakes,
  withApplication,
  withSecurity,
  withUpgradePolicy,
} from '../epoch/features.ts';
import { featureVersionOf } from '../epoch/old-rules.ts';
import { formatOf, nextFormat, raisesFormat } from '../epoch/format.ts';
import { withIdentity } from '../epoch/identity.ts';
import { canContinueWith, isContinuable, lineageOf } from '../epoch/lineage.ts';
import { quorumOf } from '../epoch/quorum.ts';
import type { SecuritySettings } from '../epoch/security-settings.ts';
import { nextSettings, withCurrentNames } from '../epoch/settings.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { governEpoch } from '../governance/ledger.ts';
import { withConfiguredWeights, withGovernance, type GovernanceChange } from '../governance/requests.ts';
import { refusalCodeOf } from '../primitives/link-problems.ts';
import { movedBetween, withAddresses } from './addresses.ts';
import { assessMigration, requiredAuthorizers, type MigrationAssessment } from './compatibility.ts';
import { describeLoss, type DataLoss } from './data/losses.ts';
import { lostInTransfer, lostOperations, lostWithMembers, stoppedOperations, withLosses } from './losses.ts';
import { describeReadiness, type Readiness } from './readiness.ts';

/** The mechanism, settings and members that the next epoch should have. */
export interface MigrationTarget {
  readonly mechanism: string;
  /**
   * Settings that override the current configuration if the mechanism stays the same, and otherwise the defaults of the
   * mechanism and tier.
   */
  readonly config?: Epoch['config'];
  /** The settings that return to their defaults, and then follow the vendor's again. */
  readonly resets?: readonly string[];
  /** The members of the next epoch. The default is the current members. */
  readonly members?: Epoch['members'];
  /**
   * The members whose place goes to a new node of the same name, which must be running with an empty data directory.
   * `members` gives its key.
   */
  readonly replaces?: readonly NodeId[];
  /** New `host:port` addresses of members, which precede the configured ones. */
  readonly addresses?: Readonly<Record<NodeId, string>>;
  /** Raises the cluster feature version, which cannot be undone. Every member must be ready for it. */
  readonly featureVersion?: number;
  /** Raises the mechanism's own format, which cannot be undone either. */
  readonly format?: number;
  /** Settings of the built-in store that override the current ones. */
  readonly store?: Epoch['store'];
  /** Enables or changes governance, or disables it if null. The default keeps it as it is. */
  readonly governance?: GovernanceChange;
  /** Replaces the policy of unattended upgrades, or removes it if null. The default keeps it as it is. */
  readonly unattended?: Epoch['unattended'] | null;
  /** Replaces the security settings, which the cluster decides from then on. The default keeps them as they are. */
  readonly security?: SecuritySettings;
  /** @internal Records to merge into those of the cluster. */
  readonly credentials?: Epoch['credentials'];
  /** @internal Replaces the record of the application. Every member must be ready for it. */
  readonly application?: Epoch['application'];
}

export const MIGRATION_TARGET: OptionRules<MigrationTarget> = {
  mechanism: 'string',
  config: 'object?',
  resets: 'array?',
  members: 'array?',
  replaces: 'array?',
  addresses: 'object?',
  featureVersion: 'number?',
  format: 'number?',
  store: { quotaBytes: 'number?', historyRevisions: 'number?', requestBytes: 'number?', txnOperations: 'number?' },
  governance: { minimumStake: 'number?', slashPercent: 'number?', epochSeconds: 'nonnegative?', stakes: 'object?' },
  unattended: 'object|null?',
  security: 'object?',
  credentials: 'array?',
  application: 'object?',
};

/** The result of a dry run: what a migration would do and what prevents it. */
export interface MigrationPlan {
  readonly from: { readonly epoch: number; readonly mechanism: string };
  readonly to: Epoch;
  /** Members that are replaced, or are unreachable and not part of the next epoch. The epoch ends without them. */
  readonly lost: readonly NodeId[];
  /** The assessment of the migration: whether it is possible in principle, and what it loses. */
  readonly move: MigrationAssessment;
  /** The data on this node that the migration drops or changes. `move` includes it. */
  readonly data?: readonly DataLoss[];
  /** The operations and read levels that the next mechanism lacks. */
  readonly stoppedOperations?: readonly string[];
  /** After a migration, the file on this node that holds the data which it dropped or changed, if there was any. */
  readonly savedTo?: string;
  /** After a migration, the new members that did not serve yet when this node stopped waiting, if there were any. */
  readonly unready?: readonly NodeId[];
  /** The minimum number of members that must each receive the request from the operator. */
  readonly askers: number;
  /** Each member's preflight result: empty if it is ready, otherwise the reason, worded to follow the member's name. */
  readonly members: Readonly<Record<NodeId, string>>;
  /** Why the migration cannot start, or null if it can. */
  readonly problem: string | null;
}

/** The installed mechanisms. Both functions throw HS-2012 for any other. */
export interface Mechanisms {
  readonly descriptorOf: (mechanism: string) => Descriptor;
  readonly defaultsOf: (mechanism: string) => Epoch['config'];
  /** The public keys in this node's configuration, for members that have none when a mechanism first needs them. */
  readonly configuredKeys?: ReadonlyMap<NodeId, string> | undefined;
  /** This node's state machine, which a raise of the feature version records. */
  readonly machine?: StateMachine;
}

type ConnectionProblem = (member: NodeId) => string | null;

/** Settings as requests give them: null returns one to its default. */
export type SettingChanges = Readonly<Record<string, Epoch['config'][string] | null>>;

/** Returns a target's settings and resets as one set of changes. */
export function changesIn({ config, resets = [] }: MigrationTarget): SettingChanges {
  return { ...Object.fromEntries(resets.map((name) => [name, null])), ...config };
}

/** Splits a set of changes into the settings and the resets of a target. */
export function targetSettings(changes: SettingChanges): Pick<MigrationTarget, 'config' | 'resets'> {
  const entries = Object.entries(changes);
  const resets = entries.flatMap(([name, value]) => (value === null ? name : []));
  const config = Object.fromEntries(entries.flatMap(([name, value]) => (value === null ? [] : [[name, value]])));
  return { config, ...(resets.length > 0 && { resets }) };
}

/** Returns the record that the stop sign must carry for the epoch after `genesis` to meet the target. */
export function requestEpoch(
  genesis: Pick<Genesis, 'epoch' | 'ledger'>,
  target: MigrationTarget,
  { descriptorOf, defaultsOf, configuredKeys, machine }: Mechanisms,
): Epoch {
  const current = genesis.epoch;
  const { mechanism } = target;
  const [descriptor, defaults] = [descriptorOf(mechanism), defaultsOf(mechanism)];
  // Under a mechanism that signs, each member's preflight checks that the key is its own.
  const keys = descriptor.authentication === 'signed' ? configuredKeys : undefined;
  const members = withAddresses(withConfiguredWeights(genesis, target.members), current, target.addresses).map(
    (member) => ({ ...member, publicKey: member.publicKey || (keys?.get(member.id) ?? '') }),
  );
  requireDistinctKeys(descriptor, members, mechanism === current.mechanism ? current.members : []);
  const features = nextFeatures(current, target);
  const format = nextFormat(descriptor, current, target.format);
  const base = mechanism === current.mechanism ? current : { config: defaults };
  const changed = nextSettings({ descriptor, defaults }, base, changesIn(target));
  const settings = raisesFormat(current, { mechanism, ...format }) ? withCurrentNames(descriptor, changed) : changed;
  const plain = { number: current.number + 1, mechanism, ...settings, members, ...features, ...format };
  const governed = withGovernance(withIdentity(plain, current), descriptor, genesis, target.governance);
  requireSafeStakes(governed, current);
  const secured = withSecurity(withUpgradePolicy(governed, current, target.unattended), current, target.security);
  const application = current.application ?? (machine === undefined ? null : applicationOf(current, machine));
  return withApplication(withCredentials(secured, current, target.credentials), application, target.application);
}

/**
 * Builds the plan of a migration from a member's epoch to the requested one.
 *
 * @param next The descriptor of the requested mechanism.
 * @param results Each member's preflight result.
 * @param connectionProblem Returns why this node is not connected to a member, if it knows.
 * @param replaces The members whose results come from their successors.
 */
export function buildPlan(
  member: EpochMember,
  to: Epoch,
  next: Descriptor,
  results: ReadonlyMap<NodeId, Readiness>,
  connectionProblem: ConnectionProblem = () => null,
  replaces: readonly NodeId[] = [],
): MigrationPlan {
  const { genesis, descriptor, state } = member;
  const current = genesis.epoch;
  const nextIds = new Set(to.members.map(({ id }) => id));
  const isGone = (id: NodeId): boolean => results.get(id)?.kind === 'unreachable' && !nextIds.has(id);
  const lost = [...results.keys()].filter((id) => isGone(id) || replaces.includes(id));
  const returning = readmitted(genesis.convictions ?? [], current.members, to.members);
  const assessment = withLosses(assessMigration(descriptor, next), [
    ...lostOperations(state.machine, next),
    ...lostWithMembers(lost, descriptor),
    ...lostInTransfer(descriptor, current.config, next),
    ...returning.map((convicted) => `the exclusion of ${describeConviction(convicted)}`),
  ]);
  const expected = governEpoch(to, next, { ...genesis, convicted: [], uptimeReports: new Map() }).epoch;
  const problem =
    assessment.kind === 'refused'
      ? assessment.reason
      : findObstacle(member, expected, next, { results, lost, connectionProblem });
  const askers = requiredAuthorizers(descriptor, current);
  const from = { epoch: current.number, mechanism: current.mechanism };
  const members = Object.fromEntries([...results].map(([id, result]) => [id, describeReadiness(result)]));
  return {
    from,
    to,
    lost,
    move: assessment,
    askers,
    members,
    problem,
    data: [],
    stoppedOperations: stoppedOperations(descriptor, next),
  };
}

/**
 * Returns what prevents the migration, or null. Both the current and the next epoch need a quorum among the ready
 * members.
 */
function findObstacle(
  running: EpochMember,
  to: Epoch,
  next: Descriptor,
  {
    results,
    lost,
    connectionProblem,
  }: Pick<MigrationPlan, 'lost'> & { results: ReadonlyMap<NodeId, Readiness>; connectionProblem: ConnectionProblem },
): string | null {
  const { descriptor, driver } = running;
  const current = running.genesis.epoch;
  // Ignore objections from departing members. Otherwise a Byzantine member, or one with a full disk, could never be
  // removed.
  const nextIds = new Set(to.members.map(({ id }) => id));
  const notReady = [...results].filter(([id, { kind }]) => kind !== 'ready' && nextIds.has(id));
  const reasons = notReady.map(([id, result]) => `Node "${id}" ${describeReadiness(result)}`).join('; ');
  if (notReady.some(([, { kind }]) => kind !== 'unreachable')) return reasons;
  if (featureVersionOf(to) > featureVersionOf(current) && notReady.length > 0)
    return `${reasons}. Every member must confirm that it supports feature version ${featureVersionOf(to)}`;
  if (raisesFormat(current, to) && notReady.length > 0)
    return `${reasons}. Every member must confirm that its build of ${to.mechanism} supports format ${formatOf(to)}`;
  if ((to.application?.version ?? 1) > (current.application?.version ?? 1) && notReady.length > 0)
    return `${reasons}. Every member must confirm that it has the application's new code`;
  const isNew = (id: NodeId): boolean => lost.includes(id) || !current.members.some((member) => member.id === id);
  const unknown = notReady.filter(([id]) => isNew(id));
  if (unknown.length > 0)
    return explainAbsentNewcomers(
      unknown.map(([id]) => id),
      current,
      connectionProblem,
    );
  const absent = notReady.map(([id]) => id);
  const absence = commitsLocally(descriptor) && absent.length > 0 ? absenceProblem(running, to, absent, lost) : null;
  const remedy = remedyForMoved(current, to, absent);
  if (absence !== null) return `${reasons}. ${remedy ?? absence}`;
  const unavailable = new Set([...lost, ...absent]);
  const ending = current.members.map(({ id }) => id).filter((id) => !unavailable.has(id));
  const starting = [...nextIds].filter((id) => !absent.includes(id));
  const stays = ({ id }: Member): boolean => !unavailable.has(id) && nextIds.has(id);
  const hasNewcomers = to.members.some(({ id }) => isNew(id));
  if (hasNewcomers && !includesHonestMember({ ...current, faults: descriptor.faults }, stays))
    return 'Too few current members remain to transfer the state to the new ones. Add the new members first, then remove the old ones';
  const enough =
    quorumOf(descriptor, current, driver.lastStatus?.detail).isMetBy(ending) && quorumOf(next, to).isMetBy(starting);
  if (enough) return null;
  return `${reasons === '' ? '' : `${reasons}. `}${remedy ?? 'The remaining members do not form a quorum'}`;
}

/** Says how to reach a quorum if members are absent whose address is being changed; otherwise null. */
function remedyForMoved(current: Epoch, to: Epoch, absent: readonly NodeId[]): string | null {
  const moved = movedBetween(current, to).filter(({ id }) => absent.includes(id));
  if (moved.length === 0) return null;
  const places = moved.map(({ id, address }) => `"${id}" at ${address}`).join(' and ');
  return `The remaining members do not form a quorum. Start ${places}, and repeat the request`;
}

/** Returns why the epoch cannot end while these members, which stay in the cluster, are away; null if it can. */
function absenceProblem(
  running: EpochMember,
  to: Epoch,
  absent: readonly NodeId[],
  lost: readonly NodeId[],
): string | null {
  const { genesis, descriptor } = running;
  const remedy = 'remove any member that is permanently lost';
  if (!isContinuable(running))
    return `An epoch of "${descriptor.id}" can end only with all of its members, so ${remedy}`;
  if (!canContinueWith(running, to)) return `This change needs the writes of every member. Wait for them, or ${remedy}`;
  if (retiredWriters(genesis) >= LIMITS.retiredWriters)
    return `${LIMITS.retiredWriters} members have left since all last took part in a change. Wait for them, or ${remedy}`;
  const present = genesis.epoch.members.map(({ id }) => id).filter((id) => ![...absent, ...lost].includes(id));
  if (mayDecide(genesis.epoch, present, lost)) return null;
  return `The others are no majority. If all unreachable members are permanently lost, remove them together: hypersync members remove ${[...absent, ...lost].sort().join(' ')} --allow-weaker`;
}

/** Returns how many former members still take an entry in every version vector. A seal removes those entries. */
export function retiredWriters(genesis: Genesis): number {
  return lineageOf(genesis).writers.filter(({ isRetired }) => isRetired).length;
}

/**
 * Says why new members are not connected. A new member that is running may be refusing this node, or be refused by it.
 */
function explainAbsentNewcomers(ids: readonly NodeId[], current: Epoch, connectionProblem: ConnectionProblem): string {
  const silent: NodeId[] = [];
  const sentences: string[] = [];
  const attempts: string[] = [];
  for (const id of ids) {
    const problem = connectionProblem(id)?.replace(/\.$/, '');
    if (refusalCodeOf(problem) === codes.peerNotAMember) {
      const members = current.members.map((member) => member.id).join(', ');
      sentences.push(
        `Node "${id}" is running, but refuses the connection (${problem}). List every current member (${members}) under "peers" in its configuration, and restart it`,
      );
    } else if (refusalCodeOf(problem) !== null) {
      sentences.push(
        `A node runs at the address of "${id}", but the connection is refused (${problem}). Correct the address, or that node's configuration`,
      );
    } else {
      silent.push(id);
      if (problem !== undefined) attempts.push(`The connection to "${id}" reports: ${problem}`);
    }
  }
  if (silent.length > 0)
    sentences.push(
      `These new members do not answer: ${silent.join(', ')}. ${site().kind === 'enrolled' ? 'Check that they and the members can connect to each other on the peer port' : 'Start each of them with "join: true" before adding it'}`,
    );
  return [...sentences, ...attempts].join('. ');
}

/** Adds a further refusal or further losses to a plan. */
export function withAssessment(plan: MigrationPlan, further: MigrationAssessment): MigrationPlan {
  if (further.kind === 'refused') return { ...plan, problem: further.reason };
  return further.kind === 'consent' ? { ...plan, move: withLosses(plan.move, further.losses) } : plan;
}

/** Adds the data that a migration drops or changes to its plan. */
export function withDataLosses(plan: MigrationPlan, data: readonly DataLoss[]): MigrationPlan {
  return { ...plan, data, move: withLosses(plan.move, data.map(describeLoss)) };
}
