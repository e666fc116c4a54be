import { featureVersionOf, storeSettingsOf, type Epoch } from '@hypersync/host';

/** Returns an epoch's feature version, and the settings of the store that are in force in it. */
export function featuresAsJson(epoch: Epoch): object {
  const featureVersion = featureVersionOf(epoch);
  return featureVersion === 1 ? { featureVersion } : { featureVersion, store: storeSettingsOf(epoch) };
}
