/** @file `MemberList` of the Cluster service and `Status` of the Maintenance service. */
import { permissionsFor } from '@hypersync/access';
import { idOf } from './backend.ts';
import { etcdError, statusOf } from './errors.ts';
import * as etcd from './generated/rpc_pb.ts';
import { unary, type Service } from './methods.ts';

/** The first etcd 3.5 whose progress notifications follow the events, which Kubernetes infers from the version. */
const ETCD_VERSION = '3.5.13';

const CLUSTER_READ = permissionsFor('cluster:read');

/** @param url Returns the URL of this node's listener. Those of other members are not known. */
export function clusterService(url: () => string): Service {
  return {
    '/etcdserverpb.Cluster/MemberList': unary(
      etcd.EmptyRequestSchema,
      etcd.MemberListResponseSchema,
      async (_, { backend, guard }) => {
        guard.require(CLUSTER_READ);
        const { node } = backend;
        if (!node.isMember) throw etcdError('noLeader');
        const members = node.epoch.members.map(({ id }) => ({
          id: idOf(id),
          name: id,
          clientUrls: id === node.id ? [url()] : [],
        }));
        return { header: backend.header(0), members };
      },
    ),

    '/etcdserverpb.Maintenance/Status': unary(
      etcd.EmptyRequestSchema,
      etcd.StatusResponseSchema,
      async (_, { backend, guard }) => {
        guard.require(CLUSTER_READ);
        const { node } = backend;
        const { store, leader } = node;
        const { logBytes = 0, bytes = 0 } = store.status ?? {};
        const applied = BigInt(node.isMember ? node.member.state.applied : 0);
        const fault = backend.unsupported ?? (node.isReady ? null : etcdError('noLeader'));
        return {
          header: backend.header(),
          version: ETCD_VERSION,
          dbSize: BigInt(Math.max(logBytes, bytes)),
          dbSizeInUse: BigInt(bytes),
          leader: leader === null ? 0n : idOf(leader),
          raftTerm: BigInt(backend.epoch),
          raftIndex: applied,
          raftAppliedIndex: applied,
          errors: fault === null ? [] : [statusOf(fault).message],
        };
      },
    ),
  };
}
