/** @file The routes of etcd's JSON gateway. */
import type { DescMessage } from '@bufbuild/protobuf';
import * as etcd from '../generated/rpc_pb.ts';

/** The gRPC method behind a path of the gateway. */
export interface Route {
  /** The path of the gRPC method. */
  readonly method: string;
  readonly request: DescMessage;
  readonly response: DescMessage;
  /** Which directions carry any number of messages. */
  readonly streams: 'none' | 'responses' | 'both';
}

type Row = readonly [
  path: string,
  method: string,
  request: DescMessage,
  response: DescMessage,
  streams?: Route['streams'],
];

const EMPTY = etcd.EmptyRequestSchema;
const HEADER = etcd.HeaderResponseSchema;

const SERVICES: Readonly<Record<string, readonly Row[]>> = {
  'etcdserverpb.KV': [
    ['kv/range', 'Range', etcd.RangeRequestSchema, etcd.RangeResponseSchema],
    ['kv/put', 'Put', etcd.PutRequestSchema, etcd.PutResponseSchema],
    ['kv/deleterange', 'DeleteRange', etcd.DeleteRangeRequestSchema, etcd.DeleteRangeResponseSchema],
    ['kv/txn', 'Txn', etcd.TxnRequestSchema, etcd.TxnResponseSchema],
    ['kv/compaction', 'Compact', etcd.CompactionRequestSchema, HEADER],
  ],
  'etcdserverpb.Watch': [['watch', 'Watch', etcd.WatchRequestSchema, etcd.WatchResponseSchema, 'both']],
  'etcdserverpb.Lease': [
    ['lease/grant', 'LeaseGrant', etcd.LeaseGrantRequestSchema, etcd.LeaseResponseSchema],
    ['lease/keepalive', 'LeaseKeepAlive', etcd.LeaseIdSchema, etcd.LeaseResponseSchema, 'both'],
    ...['lease', 'kv/lease'].flatMap((prefix): readonly Row[] => [
      [`${prefix}/revoke`, 'LeaseRevoke', etcd.LeaseIdSchema, HEADER],
      [
        `${prefix}/timetolive`,
        'LeaseTimeToLive',
        etcd.LeaseTimeToLiveRequestSchema,
        etcd.LeaseTimeToLiveResponseSchema,
      ],
      [`${prefix}/leases`, 'LeaseLeases', EMPTY, etcd.LeaseLeasesResponseSchema],
    ]),
  ],
  'etcdserverpb.Cluster': [
    ['cluster/member/list', 'MemberList', etcd.MemberListRequestSchema, etcd.MemberListResponseSchema],
  ],
  'etcdserverpb.Maintenance': [
    ['maintenance/alarm', 'Alarm', etcd.AlarmRequestSchema, etcd.AlarmResponseSchema],
    ['maintenance/status', 'Status', EMPTY, etcd.StatusResponseSchema],
    ['maintenance/defragment', 'Defragment', EMPTY, HEADER],
    ['maintenance/hash', 'Hash', EMPTY, etcd.HashResponseSchema],
    ['maintenance/hashkv', 'HashKV', etcd.HashKVRequestSchema, etcd.HashKVResponseSchema],
    ['maintenance/transfer-leadership', 'MoveLeader', etcd.MoveLeaderRequestSchema, HEADER],
    ['maintenance/snapshot', 'Snapshot', etcd.SnapshotRequestSchema, etcd.SnapshotResponseSchema, 'responses'],
  ],
  'etcdserverpb.Auth': [
    ['auth/authenticate', 'Authenticate', etcd.AuthenticateRequestSchema, etcd.AuthenticateResponseSchema],
    ['auth/status', 'AuthStatus', EMPTY, etcd.AuthStatusResponseSchema],
  ],
  'v3lockpb.Lock': [
    ['lock/lock', 'Lock', etcd.LockRequestSchema, etcd.LockResponseSchema],
    ['lock/unlock', 'Unlock', etcd.UnlockRequestSchema, HEADER],
  ],
  'v3electionpb.Election': [
    ['election/campaign', 'Campaign', etcd.CampaignRequestSchema, etcd.CampaignResponseSchema],
    ['election/proclaim', 'Proclaim', etcd.ProclaimRequestSchema, HEADER],
    ['election/leader', 'Leader', etcd.LeaderRequestSchema, etcd.LeaderResponseSchema],
    ['election/observe', 'Observe', etcd.LeaderRequestSchema, etcd.LeaderResponseSchema, 'responses'],
    ['election/resign', 'Resign', etcd.ResignRequestSchema, HEADER],
  ],
};

/** The routes by their path after the version prefix. */
export const ROUTES: ReadonlyMap<string, Route> = new Map(
  Object.entries(SERVICES).flatMap(([service, rows]) =>
    rows.map(([path, name, request, response, streams = 'none']): [string, Route] => [
      path,
      { method: `/${service}/${name}`, request, response, streams },
    ]),
  ),
);

/** The routes of etcd's other methods, which fail as unimplemented. */
export const UNSERVED_ROUTES =
  /^(cluster\/member\/(add|remove|update|promote)|maintenance\/downgrade|auth\/(enable|disable|(user|role)\/(add|get|list|delete|grant|revoke)|user\/changepw))$/;
