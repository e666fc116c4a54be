import type { Schema } from '../operation.ts';
import { CATALOGUE_SCHEMAS } from './catalogue.ts';
import { CLUSTER_SCHEMAS } from './cluster.ts';
import { GOVERNANCE_SCHEMAS } from './governance.ts';
import { LEADER_SCHEMAS } from './leader.ts';
import { LICENSE_SCHEMAS } from './license.ts';
import { MECHANISM_STATE_SCHEMAS } from './mechanism-state.ts';
import { NODE_SCHEMAS } from './node.ts';
import { PERSONAL_DATA_SCHEMAS } from './personal-data.ts';
import { SECURITY_SCHEMAS } from './security.ts';
import { STORE_SCHEMAS } from './store.ts';
import { UPGRADE_SCHEMAS } from './upgrade.ts';
import { UNATTENDED_SCHEMAS } from './unattended.ts';
import { VALUE_SCHEMAS } from './values.ts';

/** All schema components. They appear in the published documents and validate request bodies. */
export const SCHEMAS: Readonly<Record<string, Schema>> = {
  ...NODE_SCHEMAS,
  ...VALUE_SCHEMAS,
  ...STORE_SCHEMAS,
  ...MECHANISM_STATE_SCHEMAS,
  ...PERSONAL_DATA_SCHEMAS,
  ...CLUSTER_SCHEMAS,
  ...LEADER_SCHEMAS,
  ...GOVERNANCE_SCHEMAS,
  ...LICENSE_SCHEMAS,
  ...UPGRADE_SCHEMAS,
  ...UNATTENDED_SCHEMAS,
  ...SECURITY_SCHEMAS,
  ...CATALOGUE_SCHEMAS,
};
