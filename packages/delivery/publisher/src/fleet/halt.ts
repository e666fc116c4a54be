/** @file Halts a rollout, and notifies the vendor once. */
import type { Secret } from '@hypersync/registry-client';
import { changeRollout } from '../releases/channels.ts';
import type { Workspace } from '../workspace.ts';
import type { Notifier } from './notifiers.ts';
import type { OpenRollout } from './release-contents.ts';
import { isOpenHalt, readLog, updateLog, type Halt } from './rollout-log.ts';
import { nameList, printable } from '../licenses/name-text.ts';
import type { Tally } from './tally.ts';

/** The start of the reason that a halt stores. Released publishers store and test this text, so it cannot change. */
const HALT_MARKER = 'halted after failures';

/**
 * Whether `fleet advance` has paused a rollout, and not the vendor. The stored state has no field for this, so the
 * stored reason decides.
 */
export function isHalted({ paused, reason }: OpenRollout): boolean {
  return paused && reason?.startsWith(HALT_MARKER) === true;
}

/**
 * Pauses a rollout and records why. If an earlier run paused the rollout and was then interrupted, this writes the
 * missing record.
 */
export async function haltRollout(
  workspace: Workspace,
  passphrase: Secret | null,
  rollout: OpenRollout,
  tally: Tally,
): Promise<void> {
  const { channel, release, salt } = rollout;
  if (!rollout.paused) {
    const reason = `${HALT_MARKER} at ${tally.failedCustomers.length} customer(s)`;
    await changeRollout(workspace, passphrase, { channel, action: 'pause', reason, expected: release });
    workspace.onProgress({ step: 'halted', detail: `release ${release} on ${channel}` });
  }
  const halt: Halt = { channel, release, salt, reports: tally.failedReports, customers: tally.failedCustomers };
  updateLog(workspace, (log) =>
    log.halts.some((one) => isOpenHalt(one, rollout)) ? log : { ...log, halts: [...log.halts, halt] },
  );
}

/** Sends the notice of a rollout's open halt, unless this notifier has already delivered the notice. */
export async function notifyOfHalt(
  workspace: Workspace,
  rollout: OpenRollout,
  tally: Tally,
  notifier: Notifier,
): Promise<void> {
  const halt = readLog(workspace).halts.findLast((one) => isOpenHalt(one, rollout));
  if (halt === undefined || halt.notified?.includes(notifier.kind) === true) return;
  const { vendor } = workspace;
  const { channel, release, percent } = rollout;
  const failedCustomers = halt.customers ?? tally.failedCustomers;
  const text = printable(
    `${vendor}: the rollout of release ${release} on ${channel} was halted at ${percent}%. ` +
      `Failures: ${nameList(failedCustomers)}.`,
  );
  await notifier.send({
    schemaVersion: 1,
    kind: 'fleet-halt',
    text,
    vendor,
    channel,
    release,
    percent,
    failedCustomers,
  });

  const notified = [...(halt.notified ?? []), notifier.kind];
  updateLog(workspace, (log) => ({
    ...log,
    halts: log.halts.map((one) => (isOpenHalt(one, rollout) ? { ...one, notified } : one)),
  }));
  workspace.onProgress({ step: 'notified', detail: `the ${notifier.kind} of the halt on ${channel}` });
}
