/** @file Stops a container in such a way that the stop can be undone. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { isActive, type ContainerDetails } from '../engine/container.ts';
import { isEngineFailure } from '../engine/engine.ts';
import { isReservedLabel, LABELS, temporaryName, versionOf } from '../engine/labels.ts';
import { createContainer, filterEntries } from '../spec/spec.ts';
import { ownContainer, readSpec } from './inspect.ts';
import type { Claim } from './leadership.ts';
import { recover } from './recover.ts';
import {
  preserveRecord,
  recordStop,
  removeRecord,
  stopRecords,
  stopTimeout,
  withdrawStop,
  type StopReason,
  type StopRecord,
} from './stop-records.ts';

/** What is needed to undo a stop. */
export interface Stop {
  readonly record: StopRecord;
  /** The ID of the copy of a container that the engine removes when it stops. */
  readonly copyId: string | null;
}

/**
 * Records a stop, and then stops the container within its own stop timeout.
 * @param onRecorded Runs before the container is changed.
 */
export async function stopContainer(
  claim: Claim,
  container: ContainerDetails,
  reason: StopReason,
  onRecorded?: (stop: Stop) => Promise<void>,
): Promise<Stop> {
  const { engine } = claim;
  const copyId = container.host.AutoRemove === true ? await createCopy(claim, container) : null;
  const record = await recordStop(claim, container, reason);
  try {
    await onRecorded?.({ record, copyId });
    if (reason === 'drain') await preserveDrain(claim, container, record);
    if (record.restartPolicy !== null) await engine.setRestartPolicy(container.id, { Name: 'unless-stopped' });
    await engine.stop(container.id, stopTimeout(claim, container));
  } catch (thrown) {
    // A stop that the guard refused was never sent, so the next leader need not wait for it.
    if (!isEngineFailure(thrown)) await withdrawStop({ engine: engine.guardedBy(null) }, record);
    throw thrown;
  }
  return { record, copyId };
}

/**
 * Duplicates a drain's record. A refusal by the engine is only logged, because the drain matters more than the
 * duplicate.
 */
async function preserveDrain(claim: Claim, container: ContainerDetails, record: StopRecord): Promise<void> {
  const { engine, log } = claim;
  const image = (await engine.inspectImage(container.image)) === null ? container.imageId : container.image;
  try {
    await preserveRecord(claim, record, image);
  } catch (thrown) {
    const { code, message: error } = errorFrom(thrown);
    if (code !== codes.engineRequestFailed) throw thrown;
    log('warn', 'Only a volume records this drain, so do not prune volumes.', { container: container.name, error });
  }
}

/**
 * Creates a copy of a container that was started with `--rm`. The copy can take its place, and keeps the engine from
 * deleting its anonymous volumes. It has no `--rm` itself, because an engine that restarts would remove it.
 */
async function createCopy(claim: Claim, container: ContainerDetails): Promise<string> {
  const { engine } = claim;
  const spec = await readSpec(claim, container);
  const image = await imageForCopy(claim, container);
  const labels = {
    ...filterEntries(container.labels, isReservedLabel),
    [LABELS.copyOf]: container.name,
    [LABELS.image]: container.image,
    [LABELS.version]: String(versionOf(container)),
  };
  const host = { ...spec.host, AutoRemove: false };
  return createContainer(engine, { ...spec, host }, { name: temporaryName(container.name, 'copy'), image, labels });
}

/**
 * Returns the container's own image or, if that is gone, the image that now has the same name.
 * @throws HS-2553 if the engine has neither.
 */
async function imageForCopy({ engine, log }: Claim, { name, image, imageId }: ContainerDetails): Promise<string> {
  const tagged = await engine.inspectImage(image);
  if (tagged?.Id === imageId) return image;
  if ((await engine.inspectImage(imageId)) !== null) return imageId;
  if (tagged === null)
    throw new HyperSyncError(
      codes.settingsNotKept,
      `The image of ${name} is gone, and the container has --rm, so a stop would delete it and its anonymous volumes.`,
      { hint: `Pull, build or tag an image as ${image}.` },
    );
  log('warn', 'The image of a container with --rm is gone, so its copy has the newer one.', { container: name, image });
  return image;
}

/** Leaves at most one container of this name, and leaves it stopped. Returns whether the container was running. */
export async function ensureStopped(claim: Claim, name: string, reason: StopReason): Promise<boolean> {
  await recover(claim, name, 'none');
  const container = await ownContainer(claim, name);
  if (container === null || !isActive(container)) return false;
  const { copyId } = await stopContainer(claim, container, reason);
  if (copyId !== null) await recover(claim, name, 'none');
  return true;
}

/** Stops and removes the container of this name. Its volumes stay. */
export async function removeContainer(claim: Claim, name: string): Promise<void> {
  await ensureStopped(claim, name, 'removal');
  const container = await ownContainer(claim, name);
  if (container !== null) await claim.engine.removeStopped(container.id);
  for (const record of await stopRecords(claim, name)) await removeRecord(claim, record);
}
