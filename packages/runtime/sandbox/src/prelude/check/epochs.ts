/** @file Takes a simulated cluster from one epoch to the next, in the ways in which a host does. */
import {
  extendLineage,
  MECHANISM_FEATURES,
  startLineage,
  type Descriptor,
  type Inheritance,
} from '@hypersync/interface';
import type { Cluster, EpochPlan } from './cluster.ts';
import { CheckFailure } from './failure.ts';
import type { Installation, Member } from './member.ts';
import { Values, type Workload } from './workload.ts';

/** Whether a host moves the mechanism's state between epochs through `heritage`. */
export function needsHeritage({ guarantee, capabilities: { stop, snapshot, keyed } }: Descriptor): boolean {
  if (guarantee === 'total-order' || guarantee === 'approximate') return false;
  return stop !== 'none' || snapshot === 'state' || keyed !== undefined;
}

/** Whether the next epoch can continue on the members' own storage. */
export function canContinue({ plan }: Cluster, { capabilities }: Descriptor): boolean {
  return capabilities.continues !== undefined && (plan.featureVersion ?? 1) >= MECHANISM_FEATURES.absentMembers;
}

/** The versions at which an epoch runs. */
export type Versions = Pick<EpochPlan, 'featureVersion' | 'format'>;

/** Starts the next epoch on the members' own storage, without a seal. */
export function continueEpoch(cluster: Cluster, versions: Versions): void {
  const { epoch, lineage, members } = cluster.plan;
  const ids = members.map(({ id }) => id);
  for (const member of cluster.members) cluster.stop(member);
  const next = extendLineage(lineage ?? startLineage(epoch, ids), epoch + 1, ids);
  cluster.plan = { members, epoch: epoch + 1, ...versions, lineage: next };
  for (const member of cluster.members) cluster.start(member);
}

/** Ends the epoch, and returns the final state. */
export function seal(workload: Workload): Uint8Array {
  const { cluster, client } = workload;
  const first = cluster.members[0]!;
  const sign = { nextEpoch: cluster.plan.epoch + 1, metadata: Uint8Array.of(1) };
  // Under a Byzantine mechanism, one member's word does not end an epoch.
  for (const member of cluster.members) {
    const tolerates = (reason: string): boolean => member !== first || reason === 'sealed';
    client.send(member, (ticket) => ({ t: 'stop', ticket, sign }), { tolerates });
  }
  client.finish();
  cluster.runUntil(() => {
    const late = cluster.members.find(({ sealed }) => sealed === null);
    return late === undefined ? null : `${late.name} never sealed the epoch`;
  });
  const { state } = first.sealed!;
  if (workload instanceof Values) checkExport(workload, first, state);
  return state;
}

function checkExport(workload: Values, { build }: Member, state: Uint8Array): void {
  const keys = build.entriesOf(state)?.map(({ key }) => key);
  if (keys === undefined) throw new CheckFailure(`heritage.entries of ${build.name} refused the state that it sealed`);
  if (workload.isKeyed && ![...workload.written.keys()].every((key) => keys.includes(key)))
    throw new CheckFailure(`heritage.entries of ${build.name} left out a key that had been written`);
}

/** Starts the next epoch on empty disks. A mechanism that holds its own state imports the inheritance. */
export function startEpoch(
  workload: Workload,
  installation: Installation,
  versions: Versions,
  inheritance: Inheritance,
): void {
  const { cluster } = workload;
  const { build } = installation;
  cluster.plan = { members: cluster.plan.members, epoch: cluster.plan.epoch + 1, ...versions };
  workload.endEpoch();
  for (const member of cluster.members) {
    cluster.stop(member);
    member.installation = installation;
    const image = workload instanceof Values ? build.imageOf({ inheritance, init: cluster.initOf(member) }) : [];
    if (image === null) {
      const what = inheritance.kind === 'own' ? 'the sealed state of the previous epoch' : 'key-value entries';
      throw new CheckFailure(`heritage.image of ${build.name} refused ${what}`);
    }
    member.disk = new Map(image);
    member.delivered = [];
    member.saved = 0;
    member.sealed = null;
  }
  for (const member of cluster.members) cluster.start(member);
}
