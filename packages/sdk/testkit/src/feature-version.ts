import { formatsOf, MECHANISM_FEATURES, type Descriptor, type MechanismInit } from '@hypersync/interface';

/** Returns what a host adds to a mechanism's initialization at a feature version. The default is the newest. */
export function featuresAt(featureVersion = 6): Pick<MechanismInit, 'featureVersion'> {
  return featureVersion >= MECHANISM_FEATURES.featureVersionInInit ? { featureVersion } : {};
}

/** The format that a mechanism assumes if it is given none. */
const DEFAULT_FORMAT = 1;

/**
 * Returns the format as a host passes it, which leaves out format 1. The default is the build's newest. A cluster whose
 * feature version predates formats runs the oldest.
 */
export function formatAt(
  descriptor: Descriptor,
  options: Pick<MechanismInit, 'featureVersion' | 'format'> = {},
): Pick<MechanismInit, 'format'> {
  const { min, max } = formatsOf(descriptor);
  const { featureVersion = MECHANISM_FEATURES.ownFormats, format: wanted = max } = options;
  if (wanted < min || wanted > max)
    throw new RangeError(`${descriptor.id} declares the formats ${min} to ${max}, so it cannot run format ${wanted}.`);
  const format = featureVersion < MECHANISM_FEATURES.ownFormats ? min : wanted;
  return format === DEFAULT_FORMAT ? {} : { format };
}
