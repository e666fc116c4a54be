/** @file Turns a container into a record, and a record into a deploy. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { isActive, type ContainerDetails } from '../engine/container.ts';
import { parseImageReference } from '../engine/image-reference.ts';
import { isAdopted, LABELS, requestName, versionOf } from '../engine/labels.ts';
import type { Change } from '../lifecycle/deploy.ts';
import { readSpec } from '../lifecycle/inspect.ts';
import type { Leadership } from '../lifecycle/leadership.ts';
import { apiNeededBy } from '../spec/portable-mounts.ts';
import { applyPortableSpec, localSettings, toPortableSpec } from '../spec/portable.ts';
import type { ContainerSpec } from '../spec/spec.ts';
import type { DeploymentRecord, RecordedContainer } from './record.ts';

/** Returns the record from which another host can start a container. */
export async function describeContainer(
  leadership: Leadership,
  container: ContainerDetails,
): Promise<DeploymentRecord> {
  const { id, imageId, labels } = container;
  const image = labels[LABELS.image] ?? container.image;
  const spec = await readSpec(leadership, container);
  const pinnedImage = await pinImage(leadership, image, imageId);
  const pull = labels[LABELS.pull];
  return {
    version: versionOf(container),
    container: {
      image,
      imageId,
      pinnedImage,
      // An image that was built on the host is never pulled, because anyone could own its name in a registry.
      mayPull: pull === undefined ? pinnedImage !== null : pull !== 'never',
      spec: toPortableSpec(spec),
      requires: localSettings(spec),
      isAdopted: isAdopted(container),
      id,
      isStopped: isStopped(container),
    },
  };
}

/** Whether a container has exited or was stopped, as opposed to having been interrupted by its engine. */
export function isStopped(container: ContainerDetails): boolean {
  return !isActive(container) && !container.isInterrupted;
}

async function pinImage({ engine }: Leadership, image: string, imageId: string): Promise<string | null> {
  if (image.includes('@')) return image;
  const shorten = (name: string): string => name.replace(/^(?:docker\.io\/)?(?:library\/)?/, '');
  const prefix = `${shorten(parseImageReference(image).repository)}@`;
  const digests = (await engine.inspectImage(imageId))?.RepoDigests ?? [];
  const match = digests.map(shorten).find((reference) => reference.startsWith(prefix));
  return match === undefined ? null : `${image}@${match.slice(prefix.length)}`;
}

/**
 * Whether a record replaces the container on this engine. If operators created both containers by hand, each host keeps
 * its own.
 */
export function supersedes(record: DeploymentRecord, local: ContainerDetails | null): boolean {
  if (local === null) return true;
  if (record.container?.isAdopted && isAdopted(local) && versionOf(local) > 0) return false;
  return record.version > versionOf(local);
}

/**
 * Applies a record to the settings of the container on this engine.
 * @param waived The required settings to do without.
 * @throws HS-2553 if the container on this engine lacks a setting that the record requires.
 */
export function applyRecord(
  name: string,
  local: ContainerSpec,
  { spec, requires }: RecordedContainer,
  waived: readonly string[] = [],
): ContainerSpec {
  const available = [...localSettings(local), ...waived];
  // A stored record may have lost such mounts, and then names them as a requirement.
  if (local.mounts.some((mount) => apiNeededBy(mount) !== null)) available.push('ExtendedMounts');
  const missing = requires.filter((setting) => !available.includes(setting));
  if (missing.length === 0) return applyPortableSpec(local, spec);
  throw new HyperSyncError(
    codes.settingsNotKept,
    `On its previous host, ${name} had settings that only an operator can give it: ${missing.join(', ')}.`,
    {
      hint: `Run "docker create" on this host with that name, those settings and the environment's label, or deploy with "reset".`,
    },
  );
}

/** Returns the deploy that starts a recorded container on this engine. */
export function changeFromRecord(
  leadership: Leadership,
  name: string,
  version: number,
  recorded: RecordedContainer,
): Change {
  return {
    name,
    spec: (inherited) => applyRecord(name, inherited, recorded),
    labels: () => ({
      [LABELS.name]: requestName(leadership.owner.environment, name) ?? name,
      [LABELS.version]: String(version),
      [LABELS.pull]: recorded.mayPull ? 'missing' : 'never',
    }),
    provideImage: () => provideRecordedImage(leadership, recorded),
  };
}

/**
 * Makes the recorded image available. It prefers the exact image that the previous host ran, because the tag may have
 * moved since.
 */
async function provideRecordedImage(
  { engine, accepting, log }: Leadership,
  { image, imageId, pinnedImage, mayPull }: RecordedContainer,
): ReturnType<Change['provideImage']> {
  const tagged = await engine.inspectImage(image);
  if (tagged?.Id === imageId) return { image, pulled: false };
  if (pinnedImage !== null && (await engine.inspectImage(pinnedImage)) !== null)
    return { image: pinnedImage, pulled: false };
  let reason = 'It may not be pulled.';
  if (mayPull && (pinnedImage !== null || tagged === null)) {
    const wanted = pinnedImage ?? image;
    try {
      await engine.pull(parseImageReference(wanted), undefined, accepting);
      return { image: wanted, pulled: true };
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      if (code !== codes.imageUnavailable) throw thrown;
      reason = message;
    }
  }
  // An image without a digest was built on its host, so each host's build has another ID and only the name can match.
  if (tagged === null || pinnedImage !== null) {
    const hint = 'Pull or load the image on this host, or deploy again with "auth".';
    throw new HyperSyncError(codes.imageUnavailable, `The Docker engine lacks ${pinnedImage ?? image}. ${reason}`, {
      hint,
    });
  }
  log('warn', 'Using a local image that differs from the recorded one.', { image, reason });
  return { image, pulled: false };
}
