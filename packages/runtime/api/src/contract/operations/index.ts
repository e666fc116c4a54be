import { CATALOGUE } from './catalogue.ts';
import { CLUSTER } from './cluster.ts';
import { DATA } from './data.ts';
import { GOVERNANCE } from './governance.ts';
import { KEYS } from './keys.ts';
import { LEADER } from './leader.ts';
import { LEASES } from './leases.ts';
import { MECHANISM_STATE } from './mechanism-state.ts';
import { NODE } from './node.ts';
import { PERSONAL_DATA } from './personal-data.ts';
import { LICENSE } from './license.ts';
import { UPGRADE } from './upgrade.ts';
import { SECURITY } from './security.ts';
import { UNATTENDED } from './unattended.ts';

/** All operations by operationId, from which code generators derive method names. */
export const OPERATIONS = {
  ...CATALOGUE,
  ...CLUSTER,
  ...LEADER,
  ...GOVERNANCE,
  ...LICENSE,
  ...UPGRADE,
  ...UNATTENDED,
  ...SECURITY,
  ...DATA,
  ...KEYS,
  ...LEASES,
  ...MECHANISM_STATE,
  ...NODE,
  ...PERSONAL_DATA,
} as const;

export type OperationId = keyof typeof OPERATIONS;
