/** @file The mounts, and the options of a mount, that another host may take from a stored record. */
import {
  checkBoolean,
  checkTarget,
  checkText,
  isAbsolutePath,
  isVolumeName,
  listOf,
  objectOf,
  oneOf,
  passes,
  rule,
  wholeNumber,
  type Check,
} from './checks.ts';
import type { Mount } from './spec.ts';

function form(type: string, fields: Readonly<Record<string, Check>>, required: readonly string[] = []): Check {
  const common = { Type: oneOf(type), Target: checkTarget, ReadOnly: checkBoolean };
  return objectOf({ ...common, ...fields }, ['Type', 'Target', ...required]);
}

const checkSubpath = rule('a relative path', (value) => typeof value === 'string' && isAbsolutePath(`/${value}`));
const checkTmpfsOptions = objectOf({
  SizeBytes: wholeNumber(-1),
  Mode: wholeNumber(-1),
  Options: listOf(listOf(oneOf('exec', 'noexec'))),
});
const checkVolumeOptions = objectOf({ NoCopy: checkBoolean }, ['NoCopy']);
const checkBindOptions = objectOf({ ReadOnlyForceRecursive: checkBoolean });

/** The permitted forms of a mount. None gives a container more access to its host than a deploy request can. */
const FORMS: readonly Check[] = [
  form('volume', { Source: rule('a name', isVolumeName), VolumeOptions: checkVolumeOptions }),
  form('bind', { Source: rule('a path', isAbsolutePath), BindOptions: checkBindOptions }, ['Source']),
  form('tmpfs', { TmpfsOptions: checkTmpfsOptions }),
  form('image', { Source: checkText, ImageOptions: objectOf({ Subpath: checkSubpath }) }, ['Source']),
];

/** Checks the mounts in a stored record. */
export const checkPortableMounts: Check = listOf(
  rule('a volume, a host path, a tmpfs or an image', (mount) => FORMS.some((check) => passes(check, mount))),
);

/**
 * Returns a mount as a record holds it, or null if only a host's operator can make it, as with a cluster volume or a
 * named pipe.
 */
export function toPortableMount(mount: Mount): Mount | null {
  const { Type, Source, Target, ReadOnly, TmpfsOptions, ImageOptions } = mount;
  const isAnonymous = Type === 'volume' && /^[0-9a-f]{64}$/.test(Source ?? '');
  const isNoCopy = mount.VolumeOptions?.NoCopy ?? mount.bind?.split(':')[2]?.split(',').includes('nocopy');
  const portable: Mount = {
    Type,
    ...(Source && !isAnonymous && { Source }),
    Target,
    ...(ReadOnly !== undefined && { ReadOnly }),
    ...(TmpfsOptions && { TmpfsOptions }),
    ...(ImageOptions && { ImageOptions }),
    ...(isNoCopy && { VolumeOptions: { NoCopy: true } }),
    ...(mount.BindOptions?.ReadOnlyForceRecursive && { BindOptions: { ReadOnlyForceRecursive: true } }),
  };
  return passes(checkPortableMounts, [portable]) ? portable : null;
}

/** Returns the minor API version without which a mount does not work, or null if any will do. */
export function apiNeededBy({ Type, TmpfsOptions }: Mount): number | null {
  if (Type === 'image') return 48;
  return TmpfsOptions?.Options?.length ? 46 : null;
}
