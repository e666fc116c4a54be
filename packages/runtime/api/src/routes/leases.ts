/** @file The REST handlers for leases. */
import { randomInt } from 'node:crypto';
import { toJson } from '../bytes-as-json.ts';
import type { Call, Handler } from '../call.ts';
import type { LeaseRequest } from '../rest.ts';
import { execute } from '../store/parameters.ts';

/** A random lease ID is below this number, so that every JSON parser represents it exactly. */
const LEASE_ID_LIMIT = 2 ** 48;

const leaseIn = ({ parameters }: Call): number => Number(parameters['lease']);

function withoutType(response: { readonly type: string }): object {
  const { type: _, ...fields } = response;
  return fields;
}

/** A retry with an Idempotency-Key draws another ID, but the cluster answers it with the lease of the first attempt. */
export const grantLease: Handler = async (call, context) => {
  const { ttlSeconds, lease = randomInt(1, LEASE_ID_LIMIT) } = call.body as LeaseRequest;
  return withoutType(await execute(call, context, { type: 'grant', lease, ttlSeconds }));
};

export const listLeases: Handler = async (call, context) =>
  withoutType(await execute(call, context, { type: 'leases' }));

export const getLease: Handler = async (call, context) => {
  const keys = call.parameters['keys'] === true;
  const response = await execute(call, context, { type: 'lease', lease: leaseIn(call), keys });
  return { ...withoutType(response), keys: response.keys.map(toJson) };
};

export const keepLeaseAlive: Handler = async (call, context) =>
  withoutType(await execute(call, context, { type: 'keep-alive', lease: leaseIn(call) }));

export const revokeLease: Handler = async (call, context) =>
  withoutType(await execute(call, context, { type: 'revoke', lease: leaseIn(call) }));
