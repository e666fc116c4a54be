import type { Metric } from '@hypersync/governance';
import type { Node } from '../node/node.ts';
import { counter, histogram } from './family.ts';

/** Returns the metrics of signatures. Those of multi-signatures stay zero unless these are on. */
export function multisigMetrics(node: Node): readonly Metric[] {
  const { good, bad, certificates, checking, gathering } = node.record.multiSignatures;
  return [
    counter('multisig_signatures_collected_total', 'Number of valid ML-DSA-87 signatures collected.', good),
    counter('multisig_signatures_rejected_total', 'Number of invalid ML-DSA-87 signatures rejected.', bad),
    counter('multisig_aggregations_completed_total', 'Number of ML-DSA-87 certificates completed.', certificates),
    histogram('multisig_verification_duration_seconds', 'Latency of verifying one ML-DSA-87 signature.', checking),
    histogram(
      'multisig_aggregation_duration_seconds',
      'Time from the first signature of an ML-DSA-87 certificate until it is complete.',
      gathering,
    ),
    {
      type: 'gauge',
      name: 'hypersync_multisig_stopped',
      help: 'Whether multi-signatures are on and this node completes no certificates.',
      value: Number(node.multiSignatures?.stopped != null),
    },
    counter(
      'hypersync_signatures_rejected_total',
      'Number of invalid Ed25519 signatures in messages of members.',
      node.record.signatures.bad,
    ),
  ];
}
