import type { NodeId } from '@hypersync/interface';
import type { IdentityAlarm } from '../epoch/identity.ts';
import type { Identity } from '../identity/identity.ts';
import { isWithoutData } from '../identity/view.ts';
import { explainWaiting } from '../identity/waiting.ts';
import { describeAlarm } from '../telemetry/identity-texts.ts';

/** Which cluster a node belongs to, and what is wrong with its identity or those of its peers. */
export interface IdentityStatus {
  readonly clusterId: string | null;
  /** If the node has lost its data, why it has not rejoined yet and what to do; otherwise null. */
  readonly waiting: string | null;
  /** The connected members that have lost their data. */
  readonly withoutData: readonly NodeId[];
  readonly alarms: readonly (IdentityAlarm & { readonly message: string })[];
}

export function identityStatusOf(identity: Identity | null): IdentityStatus {
  if (identity === null) return { clusterId: null, waiting: null, withoutData: [], alarms: [] };
  const { view } = identity;
  const alarms = view.alarms.map((alarm) => ({ ...alarm, message: describeAlarm(alarm) }));
  const withoutData = view.others.filter(
    (id) => view.connected.includes(id) && isWithoutData(view.reports.of(id)?.standing),
  );
  return { clusterId: view.clusterId, waiting: explainWaiting(view), withoutData, alarms };
}
