import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';

const UNAVAILABLE = [codes.nodeNotReady, codes.nodeNotRunning, codes.unsupportedOperation] as const;

/** Operations on the license of the cluster. Any member answers them, also without a quorum. */
export const LICENSE = {
  getLicense: {
    method: 'GET',
    path: '/v1/cluster/license',
    tag: 'cluster',
    summary: 'Get the license of each member',
    role: 'read',
    action: 'cluster:read',
    answers: { 200: { description: 'The licenses, without their tokens.', schema: 'LicenseStatus' } },
    errors: UNAVAILABLE,
  },
  setLicense: {
    method: 'PUT',
    path: '/v1/cluster/license',
    tag: 'cluster',
    summary: 'Give the cluster a license',
    description:
      'Responds once this node uses the license. The members pass it on, also to those that are down or join later. Under a Byzantine mechanism, send it to members that together hold more than a third of the weight.',
    role: 'admin',
    action: 'cluster:admin',
    body: { schema: 'LicenseChange', example: { license: 'TOKEN' } },
    answers: { 200: { description: 'The terms of the license.', schema: 'LicenseGiven' } },
    errors: [...UNAVAILABLE, codes.clusterStopped, codes.nodeNotInCluster, codes.licenseRefused, codes.storageFailed],
  },
} as const satisfies Readonly<Record<string, Operation>>;
