import { AdaptiveQuorumManager, THREAT_LEVELS, WHOLE, type Metric } from '@hypersync/governance';
import { threatOf } from '../epoch/threat.ts';
import { stabilityOf } from '../runner/addresses.ts';
import { governanceReportOf, type GovernanceReport } from '../node/governance-report.ts';
import type { Node } from '../node/node.ts';
import { counter, each, histogram, type Family } from './family.ts';
import { multisigMetrics } from './multisig-metrics.ts';

/**
 * Returns the metrics of a Byzantine mechanism: voting weights, the adaptive quorum, signatures and forks. Most of
 * their names have no `hypersync_` prefix, so that existing dashboards can use them.
 */
export function governanceMetrics(node: Node): readonly Family[] {
  const report = governanceReportOf(node);
  const metrics = [...voting(node, report), ...adaptiveQuorum(node), ...multisigMetrics(node), ...forks(node)];
  return [
    each(
      ['gauge', 'hypersync_voting_weight_ratio', 'Fraction of the voting weight that the mechanism gives a member.'],
      'member',
      report.members.filter(({ isMember }) => isMember),
      ({ id, weight }) => [id, weight],
    ),
    ...metrics.map(({ value, ...metric }) => ({ ...metric, samples: [{ labels: {}, value }] })),
  ];
}

function voting({ epoch, record }: Node, { state, members }: GovernanceReport): readonly Metric[] {
  const stakes =
    state === 'active'
      ? members.map(({ isMember, stake }) => (isMember ? (stake ?? 0) : 0))
      : epoch.members.map(({ weight }) => weight);
  const voters = members.filter(({ weight }) => weight > 0).length;
  return [
    gauge(
      'weighted_voting_total_stake',
      'Total stake of the members. Without governance, the sum of their configured weights.',
      stakes.reduce((sum, stake) => sum + stake, 0),
    ),
    gauge('weighted_voting_eligible_voters', 'Number of members whose votes the mechanism counts.', voters),
    gauge(
      'weighted_voting_avg_weight',
      'Average fraction of the total voting weight per voter, from 0 to 1.',
      voters === 0 ? 0 : 1 / voters,
    ),
    histogram(
      'weighted_voting_calc_duration_seconds',
      'Time taken to calculate the voting weights of a new epoch. Empty without governance.',
      record.weightLatencies,
    ),
  ];
}

function adaptiveQuorum({ member, epoch, peers }: Node): readonly Metric[] {
  const { level, threshold, detectionRate, levelChanges } = threatOf(member.genesis);
  const network = new AdaptiveQuorumManager(epoch.members);
  network.updateStability(stabilityOf(peers));
  return [
    gauge(
      'adaptive_quorum_threshold',
      'Fraction of the voting weight that a certificate waits for, from 0 to 1.',
      threshold / WHOLE,
    ),
    gauge(
      'adaptive_quorum_threat_level',
      'Current threat level: 0 is normal, 1 is elevated and 2 is high.',
      THREAT_LEVELS.indexOf(level),
    ),
    gauge(
      'adaptive_quorum_detection_rate',
      'Fraction of members that were convicted in recent epochs, from 0 to 1.',
      detectionRate / WHOLE,
    ),
    gauge(
      'adaptive_quorum_stability',
      "Stability of this node's connections to its peers, from 0 to 1.",
      network.stats().stability / WHOLE,
    ),
    counter('adaptive_quorum_level_changes_total', 'Number of threat level changes in all epochs.', levelChanges),
  ];
}

function forks({ record }: Node): readonly Metric[] {
  const { found, open, failed, settling } = record.contradictions;
  return [
    counter('fork_detector_forks_detected_total', 'Number of proven equivocations, one per member and epoch.', found),
    counter(
      'fork_detector_forks_resolved_total',
      'Number of equivocations after which the member lost its vote.',
      found - open - failed,
    ),
    counter(
      'fork_detector_forks_failed_total',
      'Number of equivocations after which the member kept its vote in the next epoch, and of times that a peer presented a different record for the current epoch.',
      failed + record.count('stranger'),
    ),
    gauge('fork_detector_active_forks', 'Number of members that have equivocated in the current epoch.', open),
    histogram(
      'fork_detector_resolution_duration_seconds',
      'Time from the proof of an equivocation until the member lost its vote.',
      settling,
    ),
  ];
}

function gauge(name: string, help: string, value: number): Metric {
  return { name, type: 'gauge', help, value };
}
