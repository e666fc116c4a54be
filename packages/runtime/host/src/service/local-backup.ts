/** @file Reads one member's own copy of the state, for a backup of a cluster that has no quorum. */
import { codes, HyperSyncError } from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import type { SavedState } from '@hypersync/state';
import { savedValuesOf, saveState } from '../mechanism-state/backup.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { Node } from '../node/node.ts';
import { appliedEntriesOf } from '../node/saved-entries.ts';
import { isPluginFault } from '../plugins/faults.ts';
import { exportsState } from '../plugins/requests.ts';
import { scanStored } from '../runner/state-export.ts';

/**
 * How long a backup waits for the log to be applied. The CLI waits for a minute, so it can still show the reason for a
 * timeout.
 */
const REPLAY_MS = 50_000;

/**
 * Returns this member's entries under a mechanism or a state machine without the built-in store.
 *
 * @throws The errors of `untilLogApplied` and of `Node.entries`.
 */
export async function localEntries(node: Node): Promise<SavedState> {
  return { ...(await ownEntries(node)), localMember: node.id };
}

async function ownEntries(node: Node): Promise<SavedState> {
  if (node.member.kind.hasLog) {
    await untilLogApplied(node);
    return appliedEntriesOf(node);
  }
  requireIntact(node);
  const { member } = node;
  if (node.crashes.isCrashing) return entriesFromDisk(member);
  if (member.kind.waitsFor !== 'quorum') return node.entries();
  if (exportsState(member.deps.plugin)) return saveState(node.mechanism.requests, { level: 'eventual' });
  return { mechanism: member.descriptor.id, ...(await member.exportState()) };
}

/**
 * Reads the entries of a plugin that keeps crashing, through a temporary replica. A replica without peers and clients
 * avoids most causes of a crash.
 */
async function entriesFromDisk({ self, genesis, disk, deps }: EpochMember): Promise<SavedState> {
  const { position, entries } = await scanStored({ self, genesis, image: disk.image(), deps }, 'saved');
  const typed = exportsState(deps.plugin) && { typed: true as const };
  return { mechanism: deps.plugin.id, position, ...typed, entries: entries.map(savedValuesOf) };
}

/**
 * Waits until the state has every decision in this member's log. A Byzantine mechanism stores which entries are
 * decided, and delivers them again in its first step after a start. The driver resolves a request after the deliveries
 * of all steps up to its own, so any outcome of a read, even a rejection, proves that they have been applied. A
 * plugin that keeps crashing delivers nothing more, so what the member has applied is all that can be saved.
 *
 * @throws HS-2019 under a crash fault model, where a restarted member needs a quorum to learn what was decided.
 * @throws HS-2020 if the member has lost its data, has failed or lacks a part of its state.
 */
export async function untilLogApplied(node: Node): Promise<void> {
  requireIntact(node);
  const { member } = node;
  if (node.crashes.isCrashing && member.state.complete && !member.state.isLoading) return;
  const { id, faults } = member.descriptor;
  if (faults.model === 'crash')
    throw new HyperSyncError(
      codes.unsupportedOperation,
      `Under "${id}", a member cannot tell by itself which writes in its log were acknowledged.`,
      { hint: `A recovery keeps them all. Choose a member that has its data, and ${steps().recover('NAME')}.` },
    );
  const { driver } = member;
  let isApplied = false;
  driver.read({ resolve: () => (isApplied = true) }, 'eventual', '');
  await node.until(() => isApplied, REPLAY_MS);
  requireIntact(node);
  if (isApplied && driver.ended === null && member === node.member && member.state.complete) return;
  throw new HyperSyncError(
    codes.nodeNotRunning,
    `Node "${node.id}" is still loading its state or applying its log, so its backup would lack decided writes.`,
    { hint: 'Try again. If the node needs its peers to complete its state, save from another member.' },
  );
}

function requireIntact(node: Node): void {
  const problem = node.ended ?? (isPluginFault(node.fault) ? null : node.fault);
  if (problem !== null) throw problem;
  const { waiting } = node.identity;
  if (waiting !== null) throw new HyperSyncError(codes.nodeNotRunning, waiting, { hint: 'Save from another member.' });
}
