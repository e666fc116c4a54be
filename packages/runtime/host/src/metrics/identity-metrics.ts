import { ALARM_KINDS } from '../epoch/identity.ts';
import type { Node } from '../node/node.ts';
import { each, single, type Family } from './family.ts';

/** Returns the metrics about a node's identity. They also exist while it has no epoch. */
export function identityMetrics({ identity: { alarms, waiting } }: Node): readonly Family[] {
  return [
    each(
      [
        'gauge',
        'hypersync_identity_alarms',
        'Number of peers that belong to another cluster, run twice or claim an unproven epoch.',
      ],
      'kind',
      ALARM_KINDS,
      (kind) => [kind, alarms.filter((alarm) => alarm.kind === kind).length],
    ),
    single(
      'gauge',
      'hypersync_rejoining',
      'Whether this node has lost its data and waits to rejoin.',
      waiting !== null,
    ),
  ];
}
