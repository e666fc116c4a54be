import type { Random } from '@hypersync/base';
import type { Descriptor, NodeId } from '@hypersync/interface';
import { refusingEpoch, type PeerState } from '@hypersync/network';
import type { ClusterFile, RememberedCluster } from '../datadir/cluster-file.ts';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { KeyRing } from '../driver/key-ring.ts';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { includesHonestMember, type FaultModel } from '../epoch/fault-model.ts';
import {
  foundingEpochOf,
  hasIdentity,
  incarnationIn,
  type IdentityAlarm,
  type IdentityChange,
  type IdentityReport,
  type Standing,
} from '../epoch/identity.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import { PeerReports } from './peer-reports.ts';

/** How a node behaves when it has no data. Each member decides this for itself. */
export interface IdentitySettings {
  readonly clusterFile: ClusterFile;
  /** Whether the node asks to be readmitted after it has lost its data. */
  readonly rejoins: boolean;
  /** Whether it may found a new cluster once all members of the remembered one are blank. */
  readonly refounds: boolean;
  /** Whether it waits to be called by members that its configuration lacks, before it founds a cluster. */
  readonly listensFirst: boolean;
}

/** The node whose identity is judged. */
export interface IdentifiedNode {
  readonly self: NodeId;
  readonly settings: IdentitySettings;
  /** The first epoch according to the configuration. */
  readonly configured: Epoch;
  readonly storage: Pick<NodeStorage, 'storageIds' | 'keep'>;
  readonly random: Random;
  /** Returns monotonic time, in ms. */
  readonly now: () => number;
  readonly keys: (members: readonly ClusterMember[]) => KeyRing;
  readonly descriptorOf: (mechanism: string) => Descriptor;
  readonly member: () => EpochMember | null;
  readonly peers: () => readonly PeerState[];
  /** Whether a peer has another record of this node's epoch. */
  readonly isMisconfigured: (peer: NodeId) => boolean;
  readonly emit: (change: IdentityChange) => void;
}

/** The members whom a node asks about its cluster. */
export interface KnownCluster extends FaultModel {
  readonly members: readonly ClusterMember[];
  readonly descriptor: Descriptor;
}

/** What a node knows about its own identity and those of its peers. It only draws conclusions, and never acts. */
export class IdentityView {
  readonly node: IdentifiedNode;
  readonly reports: PeerReports;
  /** The content of the cluster file. */
  remembered: RememberedCluster | null;

  constructor(node: IdentifiedNode) {
    this.node = node;
    this.reports = new PeerReports(node.now);
    this.remembered = node.settings.clusterFile.found;
  }

  get incarnation(): string {
    return this.node.storage.storageIds.own;
  }

  /** The ID that the node has, or remembers after the loss of its data. */
  get clusterId(): string | null {
    const member = this.node.member();
    if (member === null) return this.remembered?.clusterId ?? null;
    return member.genesis.epoch.clusterId ?? this.node.storage.storageIds.clusterId;
  }

  get standing(): Standing {
    const { stateLostInEpoch, isRenewed } = this.node.storage.storageIds;
    const member = this.node.member();
    if (member === null) return stateLostInEpoch > 0 ? 'lost' : 'blank';
    const { genesis } = member;
    const isUnfounded = genesis.epoch.number === 1 && hasIdentity(genesis.epoch) && this.clusterId === null;
    if (stateLostInEpoch < logEpochOf(genesis, member.self)) return isUnfounded ? 'founding' : 'member';
    return isUnfounded && isRenewed ? 'blank' : 'lost';
  }

  /** Whether the node has an incarnation that has never voted, and waits for an epoch that admits it. */
  get awaitsAdmission(): boolean {
    if (this.node.member() === null) return true;
    return isWithoutData(this.standing) && this.node.storage.storageIds.isRenewed;
  }

  /** The last epoch in which the node may have voted, with any incarnation, as far as it knows. */
  get lastEpoch(): number {
    const member = this.node.member();
    if (member !== null) return member.genesis.epoch.number;
    return Math.max(this.remembered?.epoch ?? 0, this.node.storage.storageIds.stateLostInEpoch);
  }

  get cluster(): KnownCluster {
    const { member, configured, descriptorOf } = this.node;
    const { members, mechanism, config } = member()?.genesis.epoch ?? { ...configured, ...this.remembered };
    const descriptor = descriptorOf(mechanism);
    return { members, config, descriptor, faults: descriptor.faults };
  }

  /** The other members of `cluster`. */
  get others(): readonly NodeId[] {
    return this.cluster.members.map(({ id }) => id).filter((id) => id !== this.node.self);
  }

  get connected(): readonly NodeId[] {
    return this.node.peers().flatMap(({ id, connected }) => (connected ? id : []));
  }

  /** Whether one of these peers must be honest. If no node is assumed to lie, that includes unknown members. */
  isCredible(peers: readonly NodeId[]): boolean {
    return (
      (peers.length > 0 && this.trustsAnyPeer) || includesHonestMember(this.cluster, ({ id }) => peers.includes(id))
    );
  }

  get trustsAnyPeer(): boolean {
    const { cluster } = this;
    return cluster.faults.model === 'crash' && includesHonestMember(cluster, (one) => one === cluster.members[0]);
  }

  /** Returns the incarnation with which a member votes; null if it is unknown, or this is no member. */
  expectedOf(peer: NodeId): string | null {
    const epoch = this.node.member()?.genesis.epoch;
    if (epoch?.members.some(({ id }) => id === peer) !== true) return null;
    return incarnationIn(epoch, peer) ?? this.node.storage.storageIds.seenOf(peer, incarnationsHoldSince(epoch));
  }

  /** Whether the sender of a report knows this node by another incarnation. */
  isObjection({ standing, expected }: IdentityReport): boolean {
    return !isWithoutData(standing) && expected !== null && expected !== this.incarnation;
  }

  /** Whether any peer says that the cluster has been founded. That is reason enough not to found another. */
  get hasSignsOfCluster(): boolean {
    const knowing = this.reports.where((report) => {
      const hasHistory = report.epoch > (isWithoutData(report.standing) ? 0 : 1);
      return hasHistory || report.clusterId !== null || this.isObjection(report);
    });
    return knowing.length > 0 || this.node.peers().some((peer) => (refusingEpoch(peer) ?? 0) > 1);
  }

  /** Whether a peer has the data of another cluster. */
  isForeign(peer: NodeId): boolean {
    const { clusterId } = this;
    const introduction = this.reports.introductions.get(peer);
    if (clusterId === null || introduction === undefined || introduction.incarnation === '') return false;
    if (introduction.clusterId !== null) return introduction.clusterId !== clusterId;
    // A cluster never loses its ID, so a later epoch without one is not its own.
    const report = this.reports.of(peer);
    return report?.standing === 'member' && report.clusterId === null && report.epoch > this.lastEpoch;
  }

  /** Returns the peers that are left over from a cluster which the operator gave up, unless they are its majority. */
  get leftovers(): readonly NodeId[] {
    const { forgotten } = this.node.settings.clusterFile;
    if (forgotten === null) return [];
    const peers = this.reports.where(({ clusterId }, id) => clusterId === forgotten.clusterId && this.isForeign(id));
    return 2 * peers.length > forgotten.members.length ? [] : peers;
  }

  get alarms(): readonly IdentityAlarm[] {
    const foreign = this.connected.filter((peer) => this.isForeign(peer));
    const duplicated = this.reports.where((_, peer) => this.reports.isDuplicated(peer));
    return [
      ...foreign.map((peer) => ({ kind: 'foreign-cluster', peer }) as const),
      ...duplicated.map((peer) => ({ kind: 'duplicate-member', peer }) as const),
    ];
  }
}

export function isWithoutData(standing: Standing | undefined): boolean {
  return standing === 'blank' || standing === 'lost';
}

/** Returns the epoch since which a member without an entry in the record must have kept its incarnation. */
export function incarnationsHoldSince(epoch: Epoch): number {
  return hasIdentity(epoch) ? foundingEpochOf(epoch) : epoch.number;
}
