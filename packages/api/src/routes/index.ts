import type { Handler } from '../call.ts';
import type { OperationId } from '../contract/operations/index.ts';
import * as catalogue from './catalogue.ts';
import * as cluster from './cluster.ts';
import * as data from './data.ts';
import * as migration from './migration.ts';
import * as node from './node.ts';

/** The handler of each operation, named after its operationId. */
export const HANDLERS: Readonly<Record<OperationId, Handler>> = {
  ...catalogue,
  ...cluster,
  ...data,
  ...migration,
  ...node,
};
