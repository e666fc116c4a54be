import type { HyperSyncError } from '@hypersync/base';
import type { Sealed } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import { KeyValue, ReplicatedState } from '@hypersync/state';
import { openMemberLog } from '../datadir/member-log.ts';
import type { Genesis } from '../epoch/epoch.ts';
import { EpochMember, type MemberEvents } from '../member/epoch-member.ts';
import { formerSignersOf, logEpochOf } from '../epoch/lineage.ts';
import type { Snapshots } from '../member/snapshots.ts';
import { cleanUpOnError } from '../primitives/clean-up-on-error.ts';
import type { Links } from '../transfer/links.ts';
import { sendToMembers } from './addresses.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';
import type { EpochReports } from './epoch-reports.ts';
import type { NodeState } from './node-state.ts';
import type { Preloader } from './preload.ts';
import { exportState } from './state-export.ts';

/** The parts of a node that each of its members works with. */
export interface MemberSurroundings {
  readonly deps: NodeDeps;
  readonly events: Pick<EpochManagerEvents, 'emit' | 'notifier'>;
  readonly state: NodeState;
  readonly preloader: Preloader;
  readonly reports: EpochReports;
  readonly send: Transport['send'];
  readonly links: Pick<Links, 'clock' | 'repairs'>;
  readonly seed: () => number;
  /** Returns the node's member in the current epoch, if it has one. */
  readonly current: () => EpochMember | null;
  /** Called when the member has opened its log, before anybody can hear from it. */
  readonly onLoaded: (member: EpochMember) => Promise<void>;
  readonly onSealed: (member: EpochMember, end: Sealed) => void;
  readonly onFailure: (member: EpochMember, error: HyperSyncError) => void;
}

/** Creates a member with the stored state of an epoch, and loads its mechanism without running it. */
export async function loadMember(genesis: Genesis, node: MemberSurroundings): Promise<EpochMember> {
  const { self, plugin, keys, plan, record } = node.deps;
  const { epoch } = genesis;
  const sender = { self, send: node.send };
  const { state, ...snapshots } = await node.state.enter(genesis, plugin(epoch.mechanism).descriptor);
  const member: EpochMember = new EpochMember(self, genesis, state, {
    ...snapshots,
    exportState,
    plugin: plugin(epoch.mechanism),
    keys: keys(epoch.members),
    plan,
    formerKeys: formerSignersOf(genesis).map((former) => [former.id, keys([former])]),
    time: node.links.clock.enter(plugin(epoch.mechanism).descriptor),
    seed: node.seed,
    dedupSince: node.current()?.dedupSince,
    openRealm: (wanted, stateBytes) => node.preloader.openRealm(wanted, stateBytes),
    ...(record === undefined ? {} : { record }),
    openDisk: (number) =>
      openMemberLog(genesis, node.deps, () => node.preloader.openDisk(number, logEpochOf(genesis, self))),
    send: (to, bytes, lane) => {
      const send = (): void => sendToMembers(sender, epoch, to, bytes, lane);
      if (lane === 'bulk' && to !== 'all' && member.kind.repairsFromAnyMember(member.descriptor))
        node.links.repairs.offer(to, bytes, send);
      else send();
    },
    events: eventsOf(() => member, node),
  });
  // On failure, close what was opened so far, which would block the next attempt.
  const loaded = member.load().then(() => node.onLoaded(member));
  await cleanUpOnError(loaded, (error) => member.end(error));
  return member;
}

const ignore = (): void => {};

/**
 * The snapshots of a former member. The application state is already in a later epoch, so it counts as including every
 * entry.
 */
const WITHOUT_STATE: Snapshots = {
  prepare: () => null,
  install: ignore,
  includes: () => true,
  isCheckpointDue: () => false,
  applied: ignore,
};

/** Creates a member of an epoch that this node has left. Its mechanism answers peers, and its decisions are dropped. */
export function createFormerMember(genesis: Genesis, node: MemberSurroundings): EpochMember {
  const { self, plugin, keys, plan, time, openRealm, storage } = node.deps;
  const { epoch } = genesis;
  const member: EpochMember = new EpochMember(self, genesis, new ReplicatedState(new KeyValue()), {
    snapshots: () => WITHOUT_STATE,
    exportState,
    plugin: plugin(epoch.mechanism),
    keys: keys(epoch.members),
    plan,
    time,
    seed: node.seed,
    openRealm,
    openDisk: (number) => storage.openDisk(number),
    send: (to, bytes, lane) => sendToMembers({ self, send: node.send }, epoch, to, bytes, lane),
    events: { ...eventsOf(() => member, node), decided: ignore, evidence: ignore, membership: ignore, sealed: ignore },
  });
  return member;
}

function eventsOf(member: () => EpochMember, node: MemberSurroundings): MemberEvents {
  const { deps, events, reports, current, onSealed, onFailure } = node;
  return {
    decided: (decision, applied) => reports.decision(decision, applied),
    evidence: (report) => reports.evidence(report),
    membership: (membership) => events.emit({ type: 'membership', node: deps.self, membership }),
    sealed: (end) => onSealed(member(), end),
    status: (status) => {
      if (member() === current()) reports.status(status);
    },
    stepped: () => events.notifier.notify(),
    failed: (error) => onFailure(member(), error),
  };
}

/**
 * Returns a function that ends a member. A closure at the caller would keep the member in memory for as long as any
 * other closure of that scope lives.
 */
export function createCleanUp(member: EpochMember | null): EpochMember['end'] {
  return async (error) => member?.end(error);
}
