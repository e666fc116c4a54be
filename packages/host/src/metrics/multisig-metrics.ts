import type { Metric } from '@hypersync/governance';
import type { Node } from '../node/node.ts';
import { counter, histogram } from './family.ts';

/** Returns the five `multisig_*` metrics. */
export function multisigMetrics(node: Node): readonly Metric[] {
  const { good, bad, certificates, checking, gathering } = node.record.signatures;
  return [
    counter('multisig_signatures_collected_total', 'Number of valid member signatures verified.', good),
    counter('multisig_signatures_rejected_total', 'Number of invalid member signatures rejected.', bad),
    counter(
      'multisig_aggregations_completed_total',
      'Number of decisions delivered with a quorum certificate.',
      certificates,
    ),
    histogram('multisig_verification_duration_seconds', 'Latency of verifying one signature.', checking),
    histogram(
      'multisig_aggregation_duration_seconds',
      'Time from the first valid signature after a certificate until the next certificate.',
      gathering,
    ),
  ];
}
