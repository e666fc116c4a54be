/** @file `MoveLeader` of the Maintenance service. Unlike in etcd, a follower takes the request too. */
import { permissionsFor } from '@hypersync/access';
import { idOf } from '../backend.ts';
import * as etcd from '../generated/rpc_pb.ts';
import { unary, type Handler } from '../methods.ts';

/** The handler of `MoveLeader`. */
export const moveLeaderMethod: Handler = unary(
  etcd.MoveLeaderRequestSchema,
  etcd.HeaderResponseSchema,
  async ({ targetId }, { backend, guard, clientName }) => {
    guard.require(permissionsFor('cluster:admin'));
    const target = backend.node.epoch.members.find(({ id }) => idOf(id) === targetId);
    // An unknown ID is refused and audited like any other name that no member has.
    await backend.moveLeader(clientName, target?.id ?? `#${targetId.toString(16)}`);
    return { header: backend.header() };
  },
);
