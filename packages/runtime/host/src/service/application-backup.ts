/** @file Streams the snapshot of an application's state machine as a backup file. */
import { codes, HyperSyncError } from '@hypersync/base';
import { Application, SnapshotWriter, type SnapshotHead } from '@hypersync/state';
import { applicationOf } from '../epoch/features.ts';
import { SWITCH_MS } from '../lifecycle/timeouts.ts';
import type { Node } from '../node/node.ts';
import { securityToSave } from './backup.ts';
import { untilLogApplied } from './local-backup.ts';

/** Returns the application's state machine if it holds the cluster's state, as it does under total order. */
export function runningApplication({ member }: Node): Application | null {
  const { machine } = member.state;
  return member.kind.hasLog && machine instanceof Application ? machine : null;
}

/**
 * Starts a backup that is at least as recent as this call.
 *
 * @param source `member` saves what this member has, without a quorum.
 * @throws HS-2059 if the state is in doubt.
 * @throws The errors of `Node.readBarrier`, or those of `untilLogApplied`.
 */
export async function startApplicationBackup(
  node: Node,
  at: string,
  source: 'cluster' | 'member',
): Promise<{ readonly head: SnapshotHead; readonly text: AsyncIterable<string> }> {
  await (source === 'member' ? untilLogApplied(node) : node.readBarrier());
  // At the end of an epoch, the state machine may be trying a backup.
  const isSettled = (): boolean => !node.member.sealed && node.member.state.complete;
  if (source === 'cluster') await node.until(isSettled, SWITCH_MS);
  const machine = runningApplication(node);
  if (machine === null || !node.member.state.complete) throw replacedError(node);

  // The position, the operations and the chunks belong together, because all are taken before the next await.
  const { epoch, member } = node;
  const { generation } = machine;
  const chunks = machine.chunks();
  const head: SnapshotHead = {
    mechanism: node.descriptor.id,
    position: { class: 'total-order', epoch: epoch.number, index: member.state.applied },
    at,
    cluster: node.clusterId ?? undefined,
    ...(source === 'member' && { localMember: node.id }),
    security: securityToSave(node),
    credentials: epoch.credentials,
  };
  const operations = member.state.encodeOperations();
  const initial = (await machine.isInitial()) && { isInitial: true as const };
  const writer = new SnapshotWriter();
  const header = writer.applicationHeader({ ...head, ...initial }, applicationOf(epoch, machine.own)!, operations);

  const { safeguard } = node.integrity;
  const requireTrusted = (): void => {
    const doubt = safeguard.refusalOf('read');
    if (doubt !== null)
      throw new HyperSyncError(codes.noQuorum, `No backup is taken from a state that is in doubt. ${doubt}`, {
        hint: 'Save from a member that hypersync status shows as ready. If there is none, restore an earlier backup.',
      });
    if (machine.generation !== generation) throw replacedError(node);
  };
  if (source === 'cluster') await safeguard.compareWholeApplication();
  requireTrusted();
  async function* text(): AsyncGenerator<string> {
    yield header;
    for await (const chunk of chunks) yield writer.chunk(chunk);
    // A file without its trailer is no backup.
    requireTrusted();
    yield writer.trailer();
  }
  return { head, text: text() };
}

function replacedError({ id }: Node): HyperSyncError {
  return new HyperSyncError(codes.nodeNotRunning, `The state of node "${id}" was replaced during the backup.`, {
    hint: 'Save the backup again.',
  });
}
