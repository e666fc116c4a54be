/** @file Gives a cluster the vendor's changed defaults, in a new epoch, once every member has them. */
import { canonicalJson, errorFrom, sha256Hex, toUtf8 } from '@hypersync/base';
import type { Backoff } from '@hypersync/base/backoff';
import type { AuditLog } from '../audit/audit-log.ts';
import { buildOf, pendingDefaults, type SettingInForce } from '../epoch/settings.ts';
import type { Node } from '../node/node.ts';
import type { Log } from '../telemetry/log.ts';
import { migrateFor } from './migrate-for.ts';
import { isAsker, repeatInStep } from './own-changes.ts';

const TOPIC = 'pending-defaults';
/**
 * The backoff between checks. A change that needs the operator's consent fails every time, so the attempts become rare.
 */
const CHECKS: Backoff = { firstMs: 2000, maxMs: 2000 * 2 ** 10 };

interface Sinks {
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly audit: AuditLog | null;
}

/** Applies changed defaults until the result is disposed of. While there are none, it contacts nobody. */
export function followDefaults(node: Node, sinks: Sinks): Disposable {
  const opened = new DisposableStack();
  opened.defer(node.peerCalls.serve(TOPIC, async () => digestOf(node, dueOn(node))));
  opened.use(repeatInStep(CHECKS, () => applyIfAgreed(node, sinks)));
  return opened;
}

/** Returns the defaults that this member is ready to apply. An upgrade in progress may still be rolled back. */
function dueOn(node: Node): readonly SettingInForce[] {
  if (!node.isMember || node.ended !== null) return [];
  const pending = pendingDefaults(buildOf(node.member.deps.plugin), node.epoch);
  return pending.length === 0 || node.upgrades?.status.upgrade?.endedAt === null ? [] : pending;
}

function digestOf({ epoch }: Node, due: readonly SettingInForce[]): Uint8Array {
  const values = Object.fromEntries(due.map((setting) => [setting.name, setting.default]));
  return toUtf8(sha256Hex(toUtf8(canonicalJson([epoch.mechanism, values]))));
}

/**
 * Applies the changed defaults if all members have them. Resolves to false if the members agree on a change, and it
 * fails.
 */
async function applyIfAgreed(node: Node, { log, audit }: Sinks): Promise<boolean> {
  const due = dueOn(node);
  if (due.length === 0 || !isOwnTurn(node)) return true;
  const { mechanism, number: fromEpoch } = node.epoch;
  if (!(await isSharedByAll(node, digestOf(node, due))) || !isOwnTurn(node)) return true;

  const resets = due.map(({ name }) => name);
  const what = `the changed defaults of ${mechanism} (${resets.join(', ')})`;
  try {
    await migrateFor({ by: 'vendor-defaults', audit }, node, { mechanism, resets }, { fromEpoch });
    log.info({ event: 'defaults.applied' }, `The cluster has applied ${what}.`);
    return true;
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    log.warn({ event: 'defaults.failed', code }, `The cluster has not applied ${what}: ${message}`);
    return false;
  }
}

const isOwnTurn = (node: Node): boolean => node.health.members.every(({ state }) => state === 'up') && isAsker(node);

async function isSharedByAll({ member, peerCalls }: Node, digest: Uint8Array): Promise<boolean> {
  const answers = await Promise.allSettled(member.peers.map((peer) => peerCalls.call(peer, TOPIC, new Uint8Array())));
  return answers.every((answer) => answer.status === 'fulfilled' && Buffer.compare(answer.value, digest) === 0);
}
