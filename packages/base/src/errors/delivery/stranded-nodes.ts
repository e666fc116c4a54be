import type { ErrorTable } from '../entry.ts';

/** The errors of checking a change of the installation against the nodes of its host. */
export const STRANDED_NODE_ERRORS = {
  'HS-1652': {
    title: 'A node could not start after this change',
    cause:
      'A node of this host needs a plugin, a feature version or a cluster size that the new generation or license does not support.',
    hint: 'Migrate or shrink the cluster first, or choose another release, tier or license. If the node is no longer needed, pass --abandon-nodes with its name.',
    exit: 78,
    http: 409,
  },
  'HS-1653': {
    title: 'The upgrade would stop the cluster',
    cause:
      "A node of this host is running at a feature version that the new runtime does not serve. Upgraded members would refuse applications' requests until every member is upgraded.",
    hint: 'The page "Older versions" of the manual describes both ways. A cluster that you have stopped needs no consent.',
    exit: 78,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const STRANDED_NODE_CODES = {
  nodeWouldBeStranded: 'HS-1652',
  upgradeNeedsDowntime: 'HS-1653',
} as const satisfies Record<string, keyof typeof STRANDED_NODE_ERRORS>;
