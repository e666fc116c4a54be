import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Node } from '../node/node.ts';
import { single, type Family } from './family.ts';

const onCountFailed = bestEffortErrorHandler('Counting the personal values');

/** Returns the metrics of personal data. A node that does not run the service lacks the key of every value. */
export async function personalDataMetrics({ personalData }: Node): Promise<readonly Family[]> {
  const { missingValues, outdatedBackups } = personalData.service?.gauges ?? {
    // A damaged store must not fail the scrape, which reports the damage.
    missingValues: (await personalData.countValues().catch(onCountFailed)) ?? null,
    outdatedBackups: 0,
  };
  return [
    single(
      'gauge',
      'hypersync_personal_values_missing_key',
      'Number of personal values that cannot be read because their data key is missing.',
      missingValues,
    ),
    single(
      'gauge',
      'hypersync_personal_key_backups_outdated',
      'Number of backups of the data keys that may hold a key that has been destroyed since.',
      outdatedBackups,
    ),
  ];
}
