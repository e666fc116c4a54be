/** @file Reads the environment's containers and their settings from the engine. */
import { codes, HyperSyncError } from '@hypersync/base';
import { isBeingRemoved, type Container, type ContainerDetails } from '../engine/container.ts';
import { LABELS } from '../engine/labels.ts';
import { defaultsFromLabel } from '../spec/image-defaults.ts';
import { inheritSpec } from '../spec/inherit.ts';
import { inheritPodmanSpec } from '../spec/podman.ts';
import { explicitSettings, type ContainerSpec } from '../spec/spec.ts';
import { pollUntil, type Claim } from './leadership.ts';
import { stopRecords } from './stop-records.ts';

const REMOVAL_TIMEOUT_MS = 30_000;

/** Lists the containers of the claim's environment, running or not. */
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
 * @throws HS-2553 if a mount cannot be repeated.
 */
export async function readSpec(claim: Claim, container: ContainerDetails): Promise<ContainerSpec> {
  const spec = await withoutImageDefaults(claim, container);
  const records = await stopRecords(claim, container.name);
  const record = records.find(
    ({ containerId, restartPolicy }) => containerId === container.id && restartPolicy !== null,
  );
  return record?.restartPolicy ? { ...spec, host: { ...spec.host, RestartPolicy: record.restartPolicy } } : spec;
}

async function withoutImageDefaults({ engine, log }: Claim, container: ContainerDetails): Promise<ContainerSpec> {
  const inherit = engine.isPodman ? inheritPodmanSpec : inheritSpec;
  const image = await engine.inspectImage(container.imageId);
  const defaults = image === null ? defaultsFromLabel(container) : (image.Config ?? {});
  if (defaults !== null) return inherit(container, defaults);

  // The container's image is gone, so the image that now has its name stands in. Any setting that differs from that
  // image may be the operator's, and is kept.
  const successor = await engine.inspectImage(container.image);
  const spec = inherit(container, successor?.Config ?? {});
  log('warn', 'The image of a container is gone, so some of its defaults may be kept as settings.', {
    container: container.name,
    settings: explicitSettings(spec.config).join(', '),
  });
  return spec;
}
