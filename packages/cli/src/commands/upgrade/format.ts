/** @file Describes upgrades and their plans as text. */
import type {
  MemberUpgradeStatus,
  PlannedMember,
  UpgradePlan,
  UpgradeProgress,
  UpgradeStatus,
} from '@hypersync/api/rest';
import { tierName, type TierId } from '@hypersync/manifest';
import { plain, quotedList, table } from '../../report.ts';

const IN_PROGRESS: ReadonlySet<UpgradeProgress['state']> = new Set(['preparing', 'restarting', 'rolling-back']);

/** Whether there is an upgrade that has not ended. */
export const isInProgress = (upgrade: UpgradeProgress | null): boolean =>
  upgrade !== null && IN_PROGRESS.has(upgrade.state);

/** Names a release by its number, by its name if it has one, and by its tier if that is given. */
export function releaseText({ release, name, tier }: Pick<UpgradePlan, 'release' | 'name' | 'tier'>): string {
  const text = name === null ? `release ${release}` : `release ${release} (${name})`;
  return tier === undefined ? text : `${tierName(tier as TierId)} ${text}`;
}

/** What each state means, worded to follow "The upgrade to release 8". */
const STATES: Readonly<Record<UpgradeProgress['state'], string>> = {
  preparing: 'is in progress: the hosts are downloading and checking it',
  restarting: 'is in progress: the members are restarting one at a time',
  'rolling-back': 'is being rolled back',
  done: 'is done',
  cancelled: 'was cancelled before any member restarted',
  'rolled-back': 'was rolled back',
  stopped: 'was stopped without a rollback',
};

/** Returns the state of an upgrade, why it was stopped and what it waits for, as sentences. */
export function upgradeSentences(upgrade: UpgradeProgress): readonly string[] {
  const state = upgrade.isStuck ? 'is stuck' : STATES[upgrade.state];
  const { reason, waitingFor } = upgrade;
  const isRepeated = waitingFor !== null && reason?.includes(waitingFor) === true;
  const sentences = [`The upgrade to ${releaseText(upgrade)} ${state}.`, reason, isRepeated ? null : waitingFor];
  return sentences.filter((sentence) => sentence !== null).map(plain);
}

/** Returns a sentence with the release of each member. */
export function releasesText(
  members: readonly Pick<MemberUpgradeStatus, 'id' | 'release' | 'tier' | 'isReachable'>[],
): string {
  const tiersDiffer = new Set(members.flatMap(({ tier }) => tier ?? [])).size > 1;
  const runs = ({ release, tier }: (typeof members)[number]): string =>
    release === null
      ? 'an unknown release'
      : releaseText({ release, name: null, ...(tiersDiffer && tier && { tier }) });
  const releases = [...Map.groupBy(members, runs)].map(([what, group]) => {
    return `${what} on ${group.map(({ id, isReachable }) => (isReachable ? `"${id}"` : `"${id}" (down)`)).join(', ')}`;
  });
  return plain(`The members run ${releases.join('; ')}.`);
}

/** Formats the latest upgrade and the release of each member. */
export function statusText({ upgrade, members }: UpgradeStatus): string {
  if (members.length === 0) return 'This node is not a member of a cluster. Ask a member.';
  const rows = members.map(({ id, release, tier, step, hasUpdater, isReachable }) => [
    id,
    runsText(release, upgrade?.tier && tier),
    step ?? '-',
    updaterText(hasUpdater),
    isReachable ? '' : 'unreachable',
  ]);
  const memberTable = table([['member', 'release', 'step', 'updater', ''], ...rows].map((row) => row.map(plain)));
  if (upgrade === null) return `${memberTable}\n\nThere has been no upgrade.`;
  const ended = upgrade.endedAt === null ? '' : `, and ended at ${upgrade.endedAt}`;
  const origin = plain(`It was started by "${upgrade.by}" at ${upgrade.startedAt}${ended}.`);
  const [state, ...details] = upgradeSentences(upgrade);
  return [memberTable, '', state, origin, ...details].join('\n');
}

/** Returns the cell of a table that says what a member runs. */
function runsText(release: number | null, tier: string | undefined): string {
  return `${release ?? 'unknown'}${tier === undefined ? '' : ` of ${tierName(tier as TierId)}`}`;
}

function updaterText(hasUpdater: boolean | null): string {
  if (hasUpdater === null) return 'unknown';
  return hasUpdater ? 'connected' : 'not connected';
}

/** Formats what an upgrade would do. */
export function planText(plan: UpgradePlan): string {
  const { release, channel, notes, recall, members, needsDowntime } = plan;
  const afterwards =
    channel === null ? 'The hosts will be pinned to it.' : `The hosts will follow the channel ${channel}.`;
  const rows = members.map((member) => [
    member.id,
    runsText(member.from, plan.tier && member.tier),
    member.restarts ? 'yes' : 'no',
    changesText(member),
  ]);
  const lines = [
    release === null
      ? 'No host could tell which release it is offered.'
      : `${plan.tier === undefined ? 'Upgrade' : 'Move'} to ${releaseText(plan)}. ${afterwards}`,
    ...(plan.target === undefined ? [] : [`This is a required step on the way to release ${plan.target}.`]),
    ...(plan.sameAs === undefined ? [] : [`It has the contents of release ${plan.sameAs}, whose upgrade was stopped.`]),
    ...(plan.installsOnly === true ? ['The members already run its contents, so none restarts.'] : []),
    ...(notes === null ? [] : [notes]),
    ...(recall === null ? [] : [recall]),
    '',
    table([['member', 'release', 'restarts', 'changes'], ...rows]),
    '',
    ...warningLines(plan),
    ...(needsDowntime ? ['The cluster loses its quorum while a member restarts, which needs --allow-downtime.'] : []),
  ];
  return plain(lines.join('\n').trimEnd());
}

/** Says that a plan installs nothing, and what may be keeping the hosts from a newer release. */
export function nothingToDoText(plan: UpgradePlan, hasOtherSteps: boolean): string {
  const pin =
    plan.channel === null && plan.tier === undefined
      ? ['The hosts are pinned to it. To follow a channel, pass --channel.']
      : [];
  const contents = plan.members.every(({ from }) => from === plan.release) ? '' : 'the contents of ';
  const lines = [
    `Every member already runs ${contents}${releaseText(plan)}.${hasOtherSteps ? '' : ' There is nothing to do.'}`,
    ...pin,
  ];
  return plain([...lines, ...warningLines(plan)].join('\n'));
}

function warningLines({ members }: UpgradePlan): readonly string[] {
  return [...new Set(members.flatMap(({ warnings }) => warnings))].map((warning) => {
    const ids = members.filter(({ warnings }) => warnings.includes(warning)).map(({ id }) => id);
    return `Warning for ${ids.length === 1 ? 'node' : 'nodes'} ${quotedList(ids)}: ${warning}`;
  });
}

function changesText({ from: release, changes, restarts }: PlannedMember): string {
  if (changes.length === 0 && restarts) return 'none to install';
  if (changes.length === 0) return release === null ? 'unknown' : 'none';
  const described = changes.map(({ id, from, to }) => {
    if (from === null) return `adds ${id} ${to}`;
    return to === null ? `removes ${id} ${from}` : `${id} ${from} -> ${to}`;
  });
  return described.join(', ');
}
