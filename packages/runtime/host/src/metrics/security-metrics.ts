import type { Node } from '../node/node.ts';
import { SECURITY_PROBLEM_KINDS } from '../security/api.ts';
import { each, single, type Family } from './family.ts';

/** Returns a node's metrics about its security settings. A node that is not served has no samples of them. */
export function securityMetrics({ security, peers }: Node): readonly Family[] {
  const report = security?.report;
  const differing = new Set([
    ...(report?.differences.map(({ member }) => member) ?? []),
    ...(report?.tokenDifferences ?? []),
  ]);
  return [
    single(
      'gauge',
      'hypersync_security_settings_in_log',
      'Whether the cluster decides the security settings, instead of the files of each member.',
      report === undefined ? null : report.source === 'cluster',
    ),
    single(
      'gauge',
      'hypersync_security_members_differing',
      'Number of members whose security settings or token files differ from those of this node.',
      report === undefined ? null : differing.size,
    ),
    each(
      [
        'gauge',
        'hypersync_security_peer_differs',
        "Whether a peer's security settings or token file differ from those of this node.",
      ],
      'peer',
      report === undefined ? [] : peers,
      ({ id }) => [id, differing.has(id)],
    ),
    each(
      [
        'gauge',
        'hypersync_security_problem',
        'Whether this node has a problem of this kind, such as a refused reload of its policy file.',
      ],
      'kind',
      report === undefined ? [] : SECURITY_PROBLEM_KINDS,
      (kind) => [kind, report?.problems.some((problem) => problem.kind === kind) === true],
    ),
    {
      type: 'gauge',
      name: 'hypersync_certificate_due_timestamp_seconds',
      help: 'Expiry time of each certificate of a client, member or CA that needs a renewal.',
      samples: (security?.expiring ?? []).map(({ expires, ...labels }) => ({ labels, value: expires / 1000 })),
    },
  ];
}
