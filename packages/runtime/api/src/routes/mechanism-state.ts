/** @file The REST handlers for a mechanism's own operations, and for restoring its state. */
import type { JsonObject } from '@hypersync/base';
import { callFor, restoreFor } from '@hypersync/host';
import { fromJson } from '../bytes-as-json.ts';
import type { Handler } from '../call.ts';
import type { SnapshotPart } from '../rest.ts';
import { optionsOf } from '../store/parameters.ts';
import { sessionAfter } from '../store/session-token.ts';

export const listOperations: Handler = async (_call, { node }) => node().mechanism.operations;

export const callOperation: Handler = async (call, { node }) => {
  const request = { name: String(call.parameters['name']), input: call.body as JsonObject };
  const answer = await callFor(
    { guard: call.guard, write: call.once, room: call.memory.room },
    node(),
    request,
    optionsOf(call),
  );
  return { ...answer, ...sessionAfter(call, answer.position) };
};

export const restoreSnapshot: Handler = async ({ body, caller, guard }, { node, audit }) => {
  const { id = '', offset = 0, data, more = false, exact = false, allowWeaker = false } = body as SnapshotPart;
  const part = { id, offset, data: fromJson(data, '$.data'), more, exact, allowWeaker };
  return restoreFor({ by: caller.name, guard, audit }, node(), part);
};
