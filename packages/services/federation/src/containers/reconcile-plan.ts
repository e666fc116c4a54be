/** @file Decides how a leader brings one container and its record into agreement. The newer version wins. */
import { isActive, type ContainerDetails } from './engine/container.ts';
import { versionOf } from './engine/labels.ts';
import { isStopped, supersedes } from './records/convert.ts';
import type { DeploymentRecord, RecordedContainer, StoredRecord } from './records/record.ts';

/**
 * What a record requires of the engine.
 * - `keep`: nothing. A container that an agent has stopped starts again, as it would without a record.
 * - `leave-stopped`: the container was stopped on another host, so it does not start here even after a drain.
 * - `remove`: the container is no longer part of the environment.
 * - `deploy`: the engine lacks the recorded version.
 * - `start`: the engine has the recorded version, which should run and does not.
 * - `adopt`: the engine has the recorded version, which runs or was stopped here.
 */
export type Action =
  | { readonly kind: 'keep' | 'leave-stopped' | 'remove' }
  | { readonly kind: 'deploy' | 'start' | 'adopt'; readonly recorded: RecordedContainer };

/**
 * Decides what to do on the engine.
 * @param startedVersion The version that has run here since the adoption. An operator may have ended it, so it is not
 * started again.
 */
export function planAction(record: DeploymentRecord, local: ContainerDetails | null, startedVersion?: number): Action {
  const { version, container: recorded } = record;
  if (local !== null && versionOf(local) > version) return { kind: 'keep' };
  if (recorded === null) return { kind: 'remove' };
  if (recorded.isStopped && recorded.id !== local?.id) return { kind: 'leave-stopped' };
  if (startedVersion === version) return { kind: 'keep' };
  if (local === null || supersedes(record, local)) return { kind: 'deploy', recorded };

  // A stop by hand counts only if no leader has run the container on another engine since.
  const isStoppedHere = recorded.id === local.id && isStopped(local);
  return { kind: isActive(local) || isStoppedHere ? 'adopt' : 'start', recorded };
}

/** What the engine requires of a record: nothing, an update, or a new description of the container. */
export type RecordRepair =
  | { readonly kind: 'keep' }
  | { readonly kind: 'write'; readonly record: DeploymentRecord }
  | { readonly kind: 'describe'; readonly local: ContainerDetails }
  | { readonly kind: 'unusable'; readonly problem: string };

/** Decides what to do with the record, once the action has been carried out. */
export function planRepair(record: StoredRecord | undefined, local: ContainerDetails | null): RecordRepair {
  if (local !== null && record?.isUsable && record.container !== null && versionOf(local) === record.version) {
    const container = withObservedState(record.container, local);
    const hasChanged = container.id !== record.container.id || container.isStopped !== record.container.isStopped;
    return hasChanged || record.needsRewrite ? { kind: 'write', record: { ...record, container } } : { kind: 'keep' };
  }
  if (local !== null && versionOf(local) >= (record?.version ?? 1)) return { kind: 'describe', local };
  if (record?.isUsable === false) return { kind: 'unusable', problem: record.problem };
  return record?.needsRewrite ? { kind: 'write', record } : { kind: 'keep' };
}

/**
 * Updates a record's ID and state from this engine. A container that was stopped on another host and does not run here
 * stays recorded as it is.
 */
function withObservedState(recorded: RecordedContainer, local: ContainerDetails): RecordedContainer {
  if (recorded.isStopped && !isActive(local)) return recorded;
  return { ...recorded, id: local.id, isStopped: isStopped(local) };
}
