/**
 * @file Keeps deployment records readable for agents of version 0.3.0. Those agents refuse a container with a mount or
 * an option that they do not know, but ignore unknown top-level fields. A record therefore has its full list of mounts
 * in a top-level field, and a reduced list in the container.
 */
import { apiNeededBy } from '../spec/portable-mounts.ts';
import type { ContainerSpec, Mount } from '../spec/spec.ts';

/** The requirement that keeps an agent without the full list from starting the container with mounts missing. */
export const EXTENDED_MOUNTS = 'ExtendedMounts';

interface Settings {
  readonly spec: ContainerSpec;
  readonly requires: readonly string[];
}

/** Whether the container would not work with the reduced list. */
export function needsExtendedMounts({ mounts }: ContainerSpec): boolean {
  return mounts.some((mount) => apiNeededBy(mount) !== null);
}

/** Returns the settings as version 0.3.0 can read them, or null if it can read them as they are. */
export function reduceMounts({ spec, requires }: Settings): Settings | null {
  const isNeeded = needsExtendedMounts(spec);
  const hasOptions = spec.mounts.some(
    (mount) => mount.VolumeOptions ?? mount.BindOptions ?? mount.TmpfsOptions?.Options,
  );
  if (!isNeeded && !hasOptions) return null;
  const mounts = spec.mounts
    .filter((mount) => apiNeededBy(mount) === null)
    .map(({ Type, Source, Target, ReadOnly, TmpfsOptions: tmpfs }) => {
      const TmpfsOptions = tmpfs && { SizeBytes: tmpfs.SizeBytes, Mode: tmpfs.Mode };
      return { Type, Source, Target, ReadOnly, TmpfsOptions };
    });
  return { spec: { ...spec, mounts }, requires: isNeeded ? [...requires, EXTENDED_MOUNTS] : requires };
}

/** Undoes {@link reduceMounts}. */
export function restoreMounts({ spec, requires }: Settings, mounts: readonly Mount[]): Settings {
  return { spec: { ...spec, mounts }, requires: requires.filter((name) => name !== EXTENDED_MOUNTS) };
}
