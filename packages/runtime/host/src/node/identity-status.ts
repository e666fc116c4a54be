import type { NodeId } from '@hypersync/interface';
import type { IdentityAlarm } from '../epoch/identity.ts';
import { alarmsOf, explainWaiting } from '../lifecycle/explain.ts';
import { clusterIdOf, connectedOf, isWithoutData, othersOf } from '../lifecycle/knowledge.ts';
import { peerOf } from '../lifecycle/peer.ts';
import type { Lifecycle } from '../lifecycle/state.ts';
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

/** Derives a node's identity status from its lifecycle. */
export function identityStatusOf(node: Lifecycle): IdentityStatus {
  const alarms = alarmsOf(node).map((alarm) => ({ ...alarm, message: describeAlarm(alarm) }));
  const blank = connectedOf(node).filter((id) => isWithoutData(peerOf(node, id).report?.status));
  const withoutData = othersOf(node).filter((id) => blank.includes(id));
  return { clusterId: clusterIdOf(node), waiting: explainWaiting(node), withoutData, alarms };
}
