/** @file Runs the scheduler of unattended upgrades on a node, and reports on it from any member. */
import { isHyperSyncError, systemClock } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { isKnownTimeZone, type UpgradePolicy } from '../epoch/upgrade-policy.ts';
import type { Node } from '../node/node.ts';
import { Scheduler, type SchedulerDeps } from './scheduler.ts';
import { openingAt } from './window.ts';

const CHECK_INTERVAL_MS = 5000;
const TOPIC = 'unattended-upgrades';
const MAX_REASON_BYTES = 2048;

/**
 * The scheduler of each node, for the reports below, whose callers have only the node. `Node` cannot hold its
 * scheduler, because the folder `node` must not import from this one.
 */
const schedulers = new WeakMap<Node, Scheduler>();

/** The policy of unattended upgrades, its next window, and why no upgrade starts. */
export interface UnattendedReport {
  /** Null while unattended upgrades are off. */
  readonly policy: UpgradePolicy | null;
  /** The window that is open, or else the next one, with times in ISO 8601. */
  readonly window: { readonly opensAt: string; readonly closesAt: string; readonly isOpen: boolean } | null;
  /** The member that starts the upgrades; null if this node cannot tell. */
  readonly scheduler: NodeId | null;
  /** Why that member's last check started none; null if it has not checked yet or does not answer. */
  readonly reason: string | null;
}

/** Applies the cluster's upgrade policy until the result is disposed of. Without a policy, it contacts nobody. */
export function startUnattendedUpgrades(node: Node, { log, audit }: Pick<SchedulerDeps, 'log' | 'audit'>): Disposable {
  let isRunning = true;
  const scheduler = new Scheduler({
    self: node.id,
    policy: () => (isRunning && node.isMember && node.ended === null ? (node.epoch.unattended ?? null) : null),
    scheduler: () => schedulingMember(node),
    up: () => membersUp(node),
    upgrades: () => node.upgrades,
    wall: systemClock,
    monotonic: performance,
    log,
    audit,
  });
  schedulers.set(node, scheduler);
  const stopServing = node.peerCalls.serve(TOPIC, async () =>
    Buffer.from(scheduler.reason ?? '').subarray(0, MAX_REASON_BYTES),
  );
  const timer = setInterval(() => void scheduler.check(), CHECK_INTERVAL_MS).unref();
  return {
    [Symbol.dispose]: () => {
      isRunning = false;
      clearInterval(timer);
      stopServing();
      schedulers.delete(node);
    },
  };
}

/**
 * Returns the first member that is up. A node that is not ready may be cut off from that member, so it returns null.
 */
function schedulingMember(node: Node): NodeId | null {
  return node.health.ready ? (membersUp(node)[0] ?? null) : null;
}

function membersUp({ health }: Node): readonly NodeId[] {
  return health.members.filter(({ state }) => state === 'up').map(({ id }) => id);
}

/** Whether this node schedules the upgrades, and an upgrade that is due cannot start; null if it runs no scheduler. */
export function isUpgradeBlocked(node: Node): boolean | null {
  return schedulers.get(node)?.isBlocked ?? null;
}

/** Returns the policy and its next window, and asks the scheduling member why it starts no upgrade. */
export async function reportUnattendedUpgrades(node: Node, now: number): Promise<UnattendedReport> {
  const policy = node.epoch.unattended;
  if (policy === undefined) return { policy: null, window: null, scheduler: null, reason: null };
  const scheduler = schedulingMember(node);
  const reason = scheduler === null ? null : await askReason(node, scheduler);
  if (!isKnownTimeZone(policy.window.timeZone)) return { policy, window: null, scheduler, reason };
  const { opens, closes } = openingAt(policy.window, now);
  const opensAt = new Date(opens).toISOString();
  const closesAt = new Date(closes).toISOString();
  return { policy, window: { opensAt, closesAt, isOpen: opens <= now }, scheduler, reason };
}

async function askReason(node: Node, member: NodeId): Promise<string | null> {
  if (member === node.id) return schedulers.get(node)?.reason ?? null;
  try {
    const reply = await node.peerCalls.call(member, TOPIC, new Uint8Array());
    // Another member's text ends up on an operator's terminal.
    const text = Buffer.from(reply.subarray(0, MAX_REASON_BYTES)).toString();
    return text === '' ? null : text.replaceAll(/\p{Cc}/gu, ' ');
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}
