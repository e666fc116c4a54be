import { MECHANISM_FEATURES, type MechanismInit } from '@hypersync/interface';

/** Returns what a host adds to a mechanism's initialization at a feature version. The default is the newest. */
export function featuresAt(featureVersion = 5): Pick<MechanismInit, 'featureVersion'> {
  return featureVersion >= MECHANISM_FEATURES.featureVersionInInit ? { featureVersion } : {};
}
