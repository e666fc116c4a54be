/** @file Describes an upgrade to its operator. */
import { mayStop } from '@hypersync/base/may-stop';
import type { NodeId } from '@hypersync/interface';
import type { UpgradeProgress, UpgradeStep } from './api.ts';
import type { Part } from './part.ts';
import { quoted, stepOf, yetToRevert, type Situation } from './turn.ts';

/** The steps in which a member of a stopped upgrade keeps its former release, or returns to it. */
const FALLING_BACK: ReadonlySet<UpgradeStep> = new Set(['preparing', 'prepared', 'unchanged', 'reverting', 'reverted']);

/**
 * Describes how far an upgrade has got.
 *
 * @param parts The part of each member in the same upgrade.
 */
export function progressOf(part: Part, situation: Situation, parts: ReadonlyMap<NodeId, Part>): UpgradeProgress {
  const { upgrade, stop, end } = part;
  const { id, release, name, by, startedAt } = upgrade;
  return {
    id,
    release,
    name,
    ...(upgrade.selector.tier !== undefined && { tier: upgrade.selector.tier }),
    by,
    startedAt: new Date(startedAt).toISOString(),
    endedAt: end === null ? null : new Date(end.at).toISOString(),
    state: end?.outcome ?? phaseOf(part, situation),
    reason: stop === null ? null : [stop, ...warningsIn(parts)].join(' '),
    waitingFor: end === null ? waitingFor(part, situation) : null,
    isStuck: end === null && stop !== null && !situation.hasStoppedAlone && hasTimedOut(part, situation),
  };
}

function warningsIn(parts: ReadonlyMap<NodeId, Part>): readonly string[] {
  const warned = [...parts].filter(([, { step, warning }]) => warning !== undefined && FALLING_BACK.has(step));
  return [...Map.groupBy(warned, ([, { warning }]) => warning)].map(
    ([warning, members]) => `Warning for ${quoted(members.map(([id]) => id).sort())}: ${warning}`,
  );
}

/** Whether no member has taken a step within the upgrade's timeout, plus the soak time unless it is stopped. */
export function hasTimedOut({ upgrade, stop }: Part, { idleMs }: Situation): boolean {
  return idleMs > 1000 * (upgrade.timeoutSeconds + (stop === null ? upgrade.soakSeconds : 0));
}

function phaseOf(part: Part, situation: Situation): UpgradeProgress['state'] {
  if (part.stop !== null) return 'rolling-back';
  const steps = part.upgrade.order.map((id) => stepOf(id, part, situation) ?? 'preparing');
  return steps.every((step) => step === 'preparing' || step === 'prepared') ? 'preparing' : 'restarting';
}

/** Says in a sentence what must happen next. */
export function waitingFor(part: Part, situation: Situation): string {
  const { order } = part.upgrade;
  const step = (id: NodeId): UpgradeStep | undefined => stepOf(id, part, situation);
  const [withdrawn] = situation.withdrawn;
  if (part.stop === null && withdrawn !== undefined) return `Node "${withdrawn[0]}" has given up: ${withdrawn[1]}`;
  if (situation.hasStoppedAlone) return 'Members with more than a third of the weight have yet to stop the upgrade.';
  if (phaseOf(part, situation) === 'preparing') {
    const unprepared = order.filter((id) => step(id) !== 'prepared');
    if (unprepared.length > 0) return `These members have yet to download and test the release: ${quoted(unprepared)}.`;
  }
  const next =
    part.stop === null ? order.find((id) => step(id) !== 'upgraded') : yetToRevert(order, part, situation).at(-1);
  if (next === undefined) return 'The members have yet to hear from each other.';
  const { cluster, self } = situation;
  if (next !== self && !cluster.connected.includes(next)) return `Node "${next}" has yet to come back.`;
  if (step(next) === 'soaking') return `Node "${next}" has to stay healthy for ${part.upgrade.soakSeconds} s.`;
  const down = cluster.members.filter((id) => id !== next && !cluster.up.includes(id));
  if (down.length > 0 && !mayStop(next, cluster, part.upgrade))
    return `Node "${next}" cannot restart without losing the quorum, because these members are not up: ${quoted(down)}.`;
  return `The updater of node "${next}" has yet to ${part.stop === null ? 'restart it' : 'take it back'}.`;
}
