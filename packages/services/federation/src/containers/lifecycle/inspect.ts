/** @file Reads the environment's containers and their settings from the engine. */
import { codes, HyperSyncError } from '@hypersync/base';
import { isBeingRemoved, type Container, type ContainerDetails } from '../engine/container.ts';
import { LABELS } from '../engine/labels.ts';
import { inheritSpec } from '../spec/inherit.ts';
import type { ContainerSpec } from '../spec/spec.ts';
import { pollUntil, type Claim } from './leadership.ts';
import { stopRecords } from './stop-records.ts';

const REMOVAL_TIMEOUT_MS = 30_000;

export function ownContainers({ engine, owner }: Claim): Promise<readonly Container[]> {
  return engine.containers({ [LABELS.environment]: owner.environment });
}

/**
 * Returns a container of the environment, or null. If the engine is removing it, this waits until it is gone.
 * @throws HS-2545 if the container does not belong to the environment.
 */
export async function ownContainer(claim: Claim, idOrName: string): Promise<ContainerDetails | null> {
  const { engine, owner } = claim;
  const container = await engine.inspect(idOrName);
  if (container === null) return null;
  if (container.labels[LABELS.environment] !== owner.environment)
    throw new HyperSyncError(
      codes.containerNameInUse,
      `The container ${container.name} exists and does not belong to the environment "${owner.environment}".`,
    );
  if (!isBeingRemoved(container)) return container;
  const isGone = await pollUntil(claim, REMOVAL_TIMEOUT_MS, async () => (await engine.inspect(container.id)) === null);
  return isGone ? null : container;
}

/**
 * Returns the settings that a container's replacement keeps.
 * @param needsImage Whether to refuse if the image is gone. Otherwise its defaults count as the container's settings.
 * @throws HS-2553 if they cannot be determined.
 */
export async function readSpec(claim: Claim, container: ContainerDetails, needsImage = true): Promise<ContainerSpec> {
  const image = await claim.engine.inspectImage(container.imageId);
  if (image === null && needsImage)
    throw new HyperSyncError(
      codes.settingsNotKept,
      `The image of ${container.name} is gone, so the container's own settings cannot be told from the image's.`,
      { hint: 'Restore that image, or deploy with "reset": true, which keeps only the mounts.' },
    );
  const spec = inheritSpec(container, image?.Config ?? {});
  const records = await stopRecords(claim, container.name);
  const record = records.find(
    ({ containerId, restartPolicy }) => containerId === container.id && restartPolicy !== null,
  );
  return record?.restartPolicy ? { ...spec, host: { ...spec.host, RestartPolicy: record.restartPolicy } } : spec;
}
