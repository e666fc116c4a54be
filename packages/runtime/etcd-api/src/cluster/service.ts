/** @file The calls that describe the cluster and its members. */
import { permissionsFor } from '@hypersync/access';
import { codes } from '@hypersync/base';
import { idOf } from '../backend.ts';
import { etcdError, statusOf } from '../errors.ts';
import type { Exchange } from '../exchange.ts';
import * as etcd from '../generated/rpc_pb.ts';
import { unary, type Fields, type Service } from '../methods.ts';
import { alarmMethod, describeAlarm, requireHealthAccess } from './alarm.ts';
import { hashService } from './hash.ts';
import type { MemberDirectory } from './member-directory.ts';
import { moveLeaderMethod } from './move-leader.ts';
import { ETCD_VERSION } from './version.ts';

const CLUSTER_READ = permissionsFor('cluster:read');

/** What the calls about the cluster need from the listener. */
export interface ClusterDeps {
  readonly directory: MemberDirectory;
  /** Whether the URLs use HTTPS. Either all members of a cluster have TLS, or none has. */
  readonly hasTls: boolean;
  /** The `host:port` at which members reach this node, if it is configured. */
  readonly peerAddress: string | undefined;
  /** Whether callers need credentials. */
  readonly requiresCredentials: () => boolean;
}

async function memberList(
  { directory, hasTls, peerAddress }: ClusterDeps,
  { linearizable }: etcd.MemberListRequest,
  { backend, guard }: Exchange,
): Promise<Fields<typeof etcd.MemberListResponseSchema>> {
  guard.require(CLUSTER_READ);
  const { node } = backend;
  // A removed member has an outdated list.
  if (node.ended?.code === codes.nodeNotInCluster) throw node.ended;
  if (!node.isMember) throw etcdError('noLeader');
  if (linearizable && node.store.isAvailable) await node.readBarrier();
  await directory.refresh();
  const urlsOf = (address: string | null): string[] => (address ? [`${hasTls ? 'https' : 'http'}://${address}`] : []);
  const hasMoved = node.epoch.members.find(({ id }) => id === node.id)?.hasMoved === true;
  const members = node.health.members.map(({ id, address }) => ({
    id: idOf(id),
    name: id,
    peerUrls: urlsOf(id === node.id && !hasMoved ? (peerAddress ?? address) : address),
    clientUrls: urlsOf(directory.addressOf(id)),
  }));
  return { header: backend.header(0), members };
}

async function memberStatus(
  { directory }: ClusterDeps,
  { backend, guard }: Exchange,
): Promise<Fields<typeof etcd.StatusResponseSchema>> {
  requireHealthAccess(guard);
  await directory.refresh();
  const { node } = backend;
  const { store, leader } = node;
  const { logBytes = 0, bytes = 0 } = store.status ?? {};
  const applied = BigInt(node.isMember ? node.member.state.applied : 0);
  const fault = backend.unsupported ?? (node.isReady ? null : etcdError('noLeader'));
  return {
    header: backend.header(),
    version: ETCD_VERSION,
    // etcdctl 3.6 and later divide by this size, which is unknown while the store is loading.
    dbSize: BigInt(Math.max(logBytes, bytes, 1)),
    dbSizeInUse: BigInt(bytes),
    leader: leader === null ? 0n : idOf(leader),
    raftTerm: backend.term,
    raftIndex: applied,
    raftAppliedIndex: applied,
    errors: [...(fault === null ? [] : [statusOf(fault).message]), ...directory.alarms().map(describeAlarm)],
  };
}

/** Returns the handlers of the Cluster and Maintenance services, except `Snapshot`, and of `AuthStatus`. */
export function clusterService(deps: ClusterDeps): Service {
  return {
    '/etcdserverpb.Cluster/MemberList': unary(
      etcd.MemberListRequestSchema,
      etcd.MemberListResponseSchema,
      (request, exchange) => memberList(deps, request, exchange),
    ),

    '/etcdserverpb.Maintenance/Status': unary(etcd.EmptyRequestSchema, etcd.StatusResponseSchema, (_, exchange) =>
      memberStatus(deps, exchange),
    ),

    '/etcdserverpb.Maintenance/Alarm': alarmMethod(deps.directory),

    '/etcdserverpb.Maintenance/MoveLeader': moveLeaderMethod,

    ...hashService(),

    // The store reclaims space all the time, so there is nothing left to do.
    '/etcdserverpb.Maintenance/Defragment': unary(
      etcd.EmptyRequestSchema,
      etcd.HeaderResponseSchema,
      async (_, { backend, guard }) => {
        guard.require(CLUSTER_READ);
        return { header: backend.header() };
      },
    ),

    '/etcdserverpb.Auth/AuthStatus': unary(
      etcd.EmptyRequestSchema,
      etcd.AuthStatusResponseSchema,
      async (_, { backend }) => ({ header: backend.header(), enabled: deps.requiresCredentials() }),
    ),
  };
}
