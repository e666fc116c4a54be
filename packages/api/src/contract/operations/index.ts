import { CATALOGUE } from './catalogue.ts';
import { CLUSTER } from './cluster.ts';
import { DATA } from './data.ts';
import { NODE } from './node.ts';

/** All operations by operationId, from which code generators derive method names. */
export const OPERATIONS = { ...CATALOGUE, ...CLUSTER, ...DATA, ...NODE } as const;

export type OperationId = keyof typeof OPERATIONS;
