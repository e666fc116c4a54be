/** @file Turns the members' answers into a plan, and a plan into an upgrade. */
import { randomUUID } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import { isOffer, isSelector, shape, type Offer, type OfferResult, type Selector } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import { parseTier, TIERS } from '@hypersync/manifest';
import type { PlannedMember, UpgradePlan, UpgradeRequest, UpgradeTarget } from './api.ts';
import { targetText, type Upgrade } from './part.ts';
import { planTierChange } from './tier-change.ts';
import { quoted, type ClusterView } from './turn.ts';

/** A member's answer to the question of what its host would install. */
export interface Answer extends OfferResult {
  /** What it runs; null if it did not answer. */
  readonly running: {
    readonly generation: number;
    readonly release: number;
    readonly tier?: string | undefined;
  } | null;
}

export const isAnswer = shape.record<Answer>({
  offer: shape.nullable(isOffer),
  problem: shape.nullable(shape.text),
  running: shape.nullable(
    shape.record({ generation: shape.count, release: shape.count, tier: shape.optional(shape.text) }),
  ),
});

/**
 * Converts a target to the selector that an updater takes.
 *
 * @throws HS-1002 if the target is contradictory or malformed.
 */
export function selectorOf({ release, channel, isAsked = false, tier, license }: UpgradeTarget): Selector {
  const selector = { release: release ?? null, channel: channel ?? null, isAsked: isAsked && channel !== undefined };
  if (release !== undefined && channel !== undefined)
    throw invalid('An upgrade takes a release or a channel, not both.');
  if (release === '' || channel === '' || !isSelector(selector))
    throw invalid('The name of a release or channel has 1 to 80 printable characters.');
  if (tier === undefined && license !== undefined) throw invalid('An upgrade takes a license only with a tier.');
  if (license !== undefined && parseTier(tier!) === TIERS[0]) throw invalid('That tier uses no license.');
  return {
    ...selector,
    ...(tier !== undefined && { tier: parseTier(tier) }),
    ...(license !== undefined && { license }),
  };
}

/** What a plan is asked about, beyond the release. */
interface PlanOptions {
  /** The release that the hosts were asked to compare their offer with. */
  readonly stopped?: number | undefined;
  readonly tier?: string | undefined;
  /** The mechanism that the cluster is to run with that tier. */
  readonly migratesTo?: string | undefined;
}

/** Builds the plan of an upgrade from the members' answers. */
export function planOf(
  answers: ReadonlyMap<NodeId, Answer>,
  cluster: ClusterView,
  mechanism: string,
  { stopped, tier, migratesTo }: PlanOptions = {},
): UpgradePlan {
  const order = orderOf(cluster);
  const members = order.map((id) => plannedMember(id, answers.get(id)));
  const offers = order.flatMap((id) => answers.get(id)?.offer ?? []);
  const [first] = offers;
  const isIndispensable = (id: NodeId): boolean => !cluster.isQuorum(order.filter((other) => other !== id));
  const hasRestarts = members.some(({ restarts }) => restarts);
  const installsOnly = !hasRestarts && offers.some((offer) => offer.installsOnly === true);
  const repeating = order.filter((id) => answers.get(id)?.offer?.repeatsStopped === true);
  const isRepeated = repeating.length > 0 && cluster.canAuthorize?.(repeating) !== false;
  const change = tier === undefined ? null : planTierChange(answers, { tier, mechanism, migratesTo });
  return {
    release: first?.release ?? null,
    name: first?.name ?? null,
    notes: offers.find(({ notes }) => notes !== null)?.notes ?? null,
    ...(tier !== undefined && { tier }),
    ...(change?.migratesFirst === true && { migratesFirst: true }),
    ...(first?.target !== undefined && { target: first.target }),
    ...([...answers.values()].some(goesBack) && { isBehind: true }),
    ...(isRepeated && stopped !== undefined && { sameAs: stopped }),
    ...(installsOnly && { installsOnly }),
    channel: first?.channel ?? null,
    members,
    isPending: hasRestarts || installsOnly || offers.some(({ changesChoice }) => changesChoice),
    needsDowntime: members.some(({ id, restarts }) => restarts && isIndispensable(id)),
    recall: recallOf(answers, cluster, mechanism),
    problems: [
      ...order.flatMap((id) => problemOf(id, answers.get(id), cluster) ?? []),
      ...disagreement(answers),
      ...(change?.problems ?? removalProblem(offers, mechanism)),
    ],
  };
}

/** Whether an offer would take a member back. */
const goesBack = ({ offer }: Answer): boolean => offer?.isBehind === true;

/**
 * Asks every host what it would install. If only some hosts still have to pass a required release, the other hosts are
 * asked to offer that release too, so that all members pass it before any member goes beyond it. If only some hosts
 * remember a rollback, the other hosts are told about it.
 */
export async function collectAnswers(
  selector: Selector,
  askAll: (selector: Selector) => Promise<ReadonlyMap<NodeId, Answer>>,
  canAuthorize?: ClusterView['canAuthorize'],
): Promise<ReadonlyMap<NodeId, Answer>> {
  let answers = await askAll(selector);
  const declined = disagreement(answers).length === 0 ? [] : declinesToShare(answers, canAuthorize);
  if (declined.length > 0) answers = await askAll({ ...selector, declined });
  if (disagreement(answers).length === 0) return answers;
  for (const step of stepsIn(answers)) {
    const atStep = await askAll({ ...selector, step });
    if (disagreement(atStep).length === 0) return atStep;
  }
  return answers;
}

/**
 * Returns the releases that the cluster has gone back from and that some host does not decline. A rollback counts as
 * the cluster's if all members run the same release or contents, and at least half of them remember the rollback.
 */
function declinesToShare(
  answers: ReadonlyMap<NodeId, Answer>,
  canAuthorize: ClusterView['canAuthorize'],
): readonly number[] {
  const all = [...answers.values()];
  const releases = new Set(all.map(({ running }) => running?.release));
  const contents = new Set(all.map(({ offer }) => offer?.runs));
  if (releases.size > 1 && (contents.size > 1 || contents.has(undefined))) return [];
  return [...new Set(all.flatMap(({ offer }) => offer?.declined ?? []))].filter((release) => {
    const ids = [...answers].filter(([, { offer }]) => offer?.declined?.includes(release)).map(([id]) => id);
    return ids.length < all.length && 2 * ids.length >= all.length && canAuthorize?.(ids) !== false;
  });
}

/**
 * Answers a peer. A host remembers the releases that it is told to decline. Under a Byzantine mechanism, the member
 * therefore confirms the peer's list with the other members first.
 */
export async function answerPeer(
  selector: Selector,
  cluster: ClusterView | null,
  answer: (selector: Selector) => Promise<Answer>,
  askAll: (selector: Selector, members: readonly NodeId[]) => Promise<ReadonlyMap<NodeId, Answer>>,
): Promise<Answer> {
  if (cluster !== null && cluster.canAuthorize === undefined) return answer(selector);
  const { declined = [], ...plain } = selector;
  const own = await answer(plain);
  if (cluster === null || declined.every((release) => own.offer?.declined?.includes(release) !== false)) return own;
  return answer({ ...plain, declined: declinesToShare(await askAll(plain, cluster.members), cluster.canAuthorize) });
}

function stepsIn(answers: ReadonlyMap<NodeId, Answer>): ReadonlySet<number> {
  return new Set([...answers.values()].flatMap(({ offer }) => (offer?.target === undefined ? [] : [offer.release])));
}

/**
 * Returns the order of the restarts. The leader comes last, so that the leadership changes only once.
 *
 * If several members must authorize the upgrade, they may see different leaders. The order is then the reverse of the
 * line of succession, so that a leader hands over to a member that has already been upgraded.
 */
function orderOf({ members, leader, canAuthorize }: ClusterView): readonly NodeId[] {
  if (canAuthorize !== undefined) return members.toSorted().toReversed();
  return members.toSorted((a, b) => Number(a === leader) - Number(b === leader));
}

/**
 * Returns the description of a recall, or null. A recall overrides the maintenance window and permits an older release,
 * so as many members must report it as must authorize an upgrade.
 */
function recallOf(answers: ReadonlyMap<NodeId, Answer>, cluster: ClusterView, mechanism: string): string | null {
  const reports = [...answers].flatMap(([member, { offer }]) => {
    const recall = offer?.recalls.find(({ id }) => id === 'runtime' || id === mechanism);
    return recall === undefined ? [] : [{ member, recall }];
  });
  if (cluster.canAuthorize?.(reports.map(({ member }) => member)) === false) return null;
  return reports[0]?.recall.description ?? null;
}

function plannedMember(id: NodeId, answer: Answer | undefined): PlannedMember {
  const { offer = null, running = null } = answer ?? {};
  const restarts = offer !== null && offer.generation !== running?.generation;
  return {
    id,
    from: running?.release ?? null,
    ...(running?.tier !== undefined && { tier: running.tier }),
    changes: offer?.changes ?? [],
    restarts,
    warnings: offer?.warnings ?? [],
  };
}

function problemOf(id: NodeId, answer: Answer | undefined, { up }: ClusterView): string | null {
  if (answer?.offer == null) return `Node "${id}" cannot be upgraded. ${answer?.problem ?? 'It did not answer.'}`;
  return up.includes(id) ? null : `Node "${id}" is not healthy; hypersync status says why.`;
}

/**
 * Reports an offer that would remove the cluster's mechanism. That happens if the plugin is quarantined, or if the
 * release has dropped it from the tier.
 */
function removalProblem(offers: readonly Offer[], mechanism: string): readonly string[] {
  const offer = offers.find(({ changes }) => changes.some(({ id, to }) => id === mechanism && to === null));
  if (offer === undefined) return [];
  const pinned = offer.channel === null ? ', to which the hosts would be pinned,' : '';
  return [
    `Release ${offer.release}${pinned} has no usable version of ${mechanism}, which the cluster runs. Choose another with --release or --channel, or migrate to another mechanism first.`,
  ];
}

function disagreement(answers: ReadonlyMap<NodeId, Answer>): readonly string[] {
  const offered = [...answers].flatMap(([id, { offer }]): [NodeId, Offer][] => (offer === null ? [] : [[id, offer]]));
  const groups = [...Map.groupBy(offered, ([, { release }]) => release)];
  if (groups.length < 2) return [];
  const list = groups.map(([release, hosts]) => `release ${release} to ${quoted(hosts.map(([id]) => id))}`).join('; ');
  const steps = [...stepsIn(answers)].join(' and ');
  const advice =
    steps === ''
      ? 'Choose one with --release or --channel.'
      : `Every member must first pass the required release ${steps}. Choose it with --release, or install it by hand on the hosts that lack it.`;
  return [`The hosts are offered different releases: ${list}. ${advice}`];
}

/** Returns the settings of a request with their defaults. @throws HS-1002 if one is out of range. */
export function settingsOf(
  request: UpgradeRequest,
): Pick<Upgrade, 'selector' | 'by' | 'allowDowntime' | 'soakSeconds' | 'timeoutSeconds' | 'notAfter'> {
  const { allowDowntime = false, soakSeconds = 10, timeoutSeconds = 300 } = request;
  if (!shape.count(soakSeconds) || soakSeconds > 3600) throw invalid('The soak time must be from 0 to 3600 seconds.');
  if (!shape.count(timeoutSeconds) || timeoutSeconds < 1 || timeoutSeconds > 86_400)
    throw invalid('The timeout of a step must be from 1 to 86400 seconds.');
  const notAfter = request.notAfter === undefined ? null : Math.floor(request.notAfter);
  return {
    selector: selectorOf(request),
    by: shape.clip(request.by),
    allowDowntime,
    soakSeconds,
    timeoutSeconds,
    notAfter,
  };
}

/**
 * Returns the upgrade that carries out a plan.
 *
 * @throws HS-2800 if the plan does not allow the request.
 */
export function upgradeFrom(
  plan: UpgradePlan,
  request: UpgradeRequest,
  start: Pick<Upgrade, 'number' | 'cluster' | 'startedAt'>,
): Upgrade {
  const { release, name, problems } = plan;
  const refuse = (message: string): HyperSyncError => new HyperSyncError(codes.upgradeNotPossible, message);
  if (problems.length > 0 || release === null) throw refuse(problems.join(' '));
  if (request.expected !== undefined && request.expected !== release)
    throw refuse(`The hosts are now offered release ${release}, and not release ${request.expected} as in the plan.`);
  const settings = settingsOf(request);
  if (!plan.isPending) throw refuse(`Every member already runs ${targetText({ release, ...settings })}.`);
  if (plan.needsDowntime && request.allowDowntime !== true)
    throw refuse('The cluster has no quorum while one of its members restarts. Pass --allow-downtime to accept that.');
  const order = plan.members.map(({ id }) => id);
  const outdated = plan.members
    .filter(({ from, tier }) => from !== release || tier !== (plan.tier ?? tier))
    .map(({ id }) => id);
  return { id: randomUUID(), release, name, order, outdated, ...start, ...settings };
}

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidUsage, message);
