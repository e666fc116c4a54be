import { firstApplicationRecord, type StateMachine } from '@hypersync/state';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import type { Epoch } from './epoch.ts';
import { nextFeatures, withApplication } from './features.ts';
import { firstFormat } from './format.ts';
import { buildOf, firstSettings } from './settings.ts';

/** What the founders of a cluster are given. */
interface Founding {
  readonly config?: Readonly<Record<string, unknown>> | undefined;
  readonly featureVersion?: number | undefined;
  readonly store?: Epoch['store'] | undefined;
  /** The default is the built-in store. */
  readonly machine?: StateMachine | undefined;
}

/** Returns the record of a cluster's first epoch, without governance. Every founder derives the same. */
export function firstRecord(plugin: AdmittedPlugin, members: Epoch['members'], founding: Founding): Epoch {
  const features = nextFeatures(null, founding);
  const settings = firstSettings(buildOf(plugin), founding.config ?? {});
  const format = firstFormat(plugin.descriptor);
  const record = { number: 1, mechanism: plugin.id, ...settings, members, ...features, ...format };
  return withApplication(record, founding.machine === undefined ? null : firstApplicationRecord(founding.machine));
}
