import type { Handler } from '../call.ts';
import type { OperationId } from '../contract/operations/index.ts';
import * as catalogue from './catalogue.ts';
import * as cluster from './cluster.ts';
import * as data from './data.ts';
import * as dataKeys from './data-keys.ts';
import * as governance from './governance.ts';
import * as keys from './keys.ts';
import * as leader from './leader.ts';
import * as leases from './leases.ts';
import * as mechanismState from './mechanism-state.ts';
import * as migration from './migration.ts';
import * as node from './node.ts';
import * as personalData from './personal-data.ts';
import * as security from './security.ts';
import * as snapshot from './snapshot.ts';
import * as license from './license.ts';
import * as upgrade from './upgrade.ts';
import * as unattended from './unattended.ts';

/** The handler of each operation, named after its operationId. */
export const HANDLERS: Readonly<Record<OperationId, Handler>> = {
  ...catalogue,
  ...cluster,
  ...data,
  ...dataKeys,
  ...governance,
  ...keys,
  ...leader,
  ...leases,
  ...mechanismState,
  ...migration,
  ...node,
  ...personalData,
  ...security,
  ...snapshot,
  ...license,
  ...upgrade,
  ...unattended,
};
