import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';
import { CALL_ERRORS, option, positive, QUERY, TIMEOUT, WRITE_ERRORS } from './store-parameters.ts';

const LEASE = { lease: { in: 'path', description: 'Lease ID.', schema: positive(), example: 7001 } } as const;

/** Operations on leases. */
export const LEASES = {
  grantLease: {
    method: 'POST',
    path: '/v1/leases',
    tag: 'leases',
    summary: 'Grant a lease',
    role: 'write',
    action: 'leases:write',
    parameters: TIMEOUT,
    body: { schema: 'LeaseRequest', example: { ttlSeconds: 60, lease: 7001 } },
    idempotent: 'cluster',
    answers: { 200: { description: 'The new lease.', schema: 'Granted' } },
    errors: [...WRITE_ERRORS, codes.leaseExists],
  },
  listLeases: {
    method: 'GET',
    path: '/v1/leases',
    tag: 'leases',
    summary: 'List the leases',
    role: 'read',
    action: 'leases:read',
    parameters: QUERY,
    answers: {
      200: { description: 'All leases, except those that an access policy gives to another owner.', schema: 'Leases' },
    },
    errors: CALL_ERRORS,
  },
  getLease: {
    method: 'GET',
    path: '/v1/leases/{lease}',
    tag: 'leases',
    summary: 'Get the remaining time and the keys of a lease',
    role: 'read',
    action: 'leases:read',
    parameters: { ...LEASE, keys: option('Lists the attached keys.'), ...QUERY },
    answers: { 200: { description: 'The lease.', schema: 'Lease' } },
    errors: [...CALL_ERRORS, codes.leaseNotFound],
  },
  keepLeaseAlive: {
    method: 'POST',
    path: '/v1/leases/{lease}/keep-alive',
    tag: 'leases',
    summary: 'Start the TTL of a lease again',
    description: 'It is safe to repeat, and every request renews the lease, so it takes no Idempotency-Key.',
    role: 'write',
    action: 'leases:write',
    parameters: { ...LEASE, ...TIMEOUT },
    answers: { 200: { description: 'The lease was renewed.', schema: 'Granted' } },
    errors: [...WRITE_ERRORS, codes.leaseNotFound],
  },
  revokeLease: {
    method: 'DELETE',
    path: '/v1/leases/{lease}',
    tag: 'leases',
    summary: 'Revoke a lease and delete its keys',
    role: 'write',
    action: 'leases:write',
    parameters: { ...LEASE, ...TIMEOUT },
    idempotent: 'cluster',
    answers: { 200: { description: 'The lease has ended.', schema: 'Revoked' } },
    errors: [...WRITE_ERRORS, codes.leaseNotFound],
  },
} as const satisfies Readonly<Record<string, Operation>>;
