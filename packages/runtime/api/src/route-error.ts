import { codes, HyperSyncError } from '@hypersync/base';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { pathPatternOf, type Operation } from './contract/operation.ts';
import { OPERATIONS } from './contract/operations/index.ts';

const ROUTES = (Object.values(OPERATIONS) as Operation[]).map((operation) => ({
  method: operation.method,
  pattern: pathPatternOf(operation),
}));

/** Paths that users of etcd, Consul and other servers try, each with what serves that purpose here. */
const GUESSES: readonly (readonly [path: RegExp, hint: string])[] = [
  [
    /^(\/v1)?\/(health|healthz|healthcheck|ready|live|ping)(\/|$)/,
    'Request /readyz to learn whether the node can serve clients, /livez for whether it is alive, or /v1/cluster for the health of the cluster.',
  ],
  [/^(\/v1)?\/(status|members|leader)(\/|$)/, 'Request /v1/cluster for the status, the leader and the members.'],
  [/^(\/v1)?\/version$/, 'Request /v1/node for the version.'],
  [
    /^(\/v[123])?\/(kv|keys?|value)(\/|$)|^\/values(\/|$)/,
    'Read, write and delete a key at /v1/values/{key}, and list keys with /v1/values?prefix=.',
  ],
  [/^(\/v[13])?\/(lease|session)(\/|$)/, 'Leases are at /v1/leases.'],
  [/^(\/v1)?\/txn$/, 'Send a transaction to POST /v1/transactions.'],
  [/^\/(ui|dashboard)\/?$/, 'The dashboard is at /.'],
];

/** Returns HS-2304 if the path exists with another method, and otherwise HS-2303. */
export function routeError({ method, url }: FastifyRequest, reply: FastifyReply): HyperSyncError {
  const path = url.split('?', 1)[0]!;
  const allowed = ROUTES.filter(({ pattern }) => pattern.test(path)).map((address) => address.method);
  if (allowed.length === 0) {
    const [, hint] = GUESSES.find(([guess]) => guess.test(path)) ?? [];
    const message = `The path ${path.slice(0, 200)} does not exist.`;
    return new HyperSyncError(codes.routeNotFound, message, hint === undefined ? {} : { hint });
  }
  void reply.header('allow', allowed.join(', '));
  return new HyperSyncError(
    codes.methodNotAllowed,
    `The path ${path.slice(0, 200)} supports ${new Intl.ListFormat('en-GB').format(allowed)}, not ${method}.`,
  );
}
