import { successorLabel } from '@hypersync/entitlement';
import { licenseToken } from '../../src/licenses.ts';
import { tokenDigest } from '../../src/licenses/records.ts';
import type { VendorBox } from '../test-vendor.ts';

/** Returns the name with which the sealed successors of a license begin. */
export function entryName({ workspace }: VendorBox, serial: string): string {
  return successorLabel(tokenDigest(licenseToken(workspace, serial)), '').replace(/\..*/, '');
}
