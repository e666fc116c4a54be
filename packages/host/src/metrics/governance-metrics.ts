import { WeightedVotingSystem, WHOLE, type Metric } from '@hypersync/governance';
import { stabilityOf } from '../lifecycle/peers.ts';
import type { Node } from '../node/node.ts';
import type { Latencies } from '../telemetry/latencies.ts';
import type { Noted } from '../telemetry/node-stats.ts';

const seconds = (): number => performance.now() / 1000;

/**
 * Governance as one node sees it, where a Byzantine mechanism runs: who would weigh how much, how much agreement the evidence
 * of late asks for, what signatures and contradictions came in. It only tells: what counts is what the mechanism decides.
 */
export class Oversight {
  readonly #node: Node;
  #epoch = 0;
  #voting = new WeightedVotingSystem();
  /** Number of the last event that was looked at. */
  #seen = 0;

  constructor(node: Node) {
    this.#node = node;
  }

  /** The nineteen metrics, under the names that dashboards of other installations use. */
  metrics(): readonly Metric[] {
    this.#enter();
    for (const noted of this.#node.record.noted) if (noted.number > this.#seen) this.#consider(noted);
    this.#measure();
    return [
      ...this.#voting.metrics(),
      ...(this.#node.quorum?.metrics() ?? []),
      ...this.#signatures(),
      ...this.#forks(),
    ];
  }

  /** New members, new accounts: a stake is the weight that the configuration gives. */
  #enter(): void {
    const { number, members } = this.#node.epoch;
    if (number === this.#epoch) return;
    this.#epoch = number;
    this.#voting = new WeightedVotingSystem(
      { minimumStake: 1n, initialReputation: WHOLE, initialUptime: WHOLE },
      { stopwatch: seconds },
    );
    for (const { id, weight } of members) this.#voting.registerNode(id, BigInt(weight));
    this.#voting.calculateWeights();
  }

  #consider({ number, event }: Noted): void {
    this.#seen = number;
    if (event.type !== 'evidence' || !event.report.provable) return;
    this.#voting.updateReputation(event.report.culprit, 0);
  }

  #measure(): void {
    const { peers } = this.#node;
    for (const { id, connected } of peers) this.#voting.updateUptime(id, connected ? WHOLE : 0);
    this.#voting.calculateWeights();
    this.#node.quorum?.updateStability(stabilityOf(peers));
  }

  #signatures(): readonly Metric[] {
    const { good, bad, certificates, checking, gathering } = this.#node.record.signatures;
    return [
      counter('multisig_signatures_collected_total', 'Signatures of members that were good.', good),
      counter('multisig_signatures_rejected_total', 'Signatures of members that were bad.', bad),
      counter('multisig_aggregations_completed_total', 'Decisions with a certificate of a quorum.', certificates),
      histogram('multisig_verification_duration_seconds', 'Time to check a signature.', checking),
      histogram(
        'multisig_aggregation_duration_seconds',
        'From the first signature after a certificate to the next.',
        gathering,
      ),
    ];
  }

  #forks(): readonly Metric[] {
    const { record } = this.#node;
    const { found, open, settling } = record.contradictions;
    return [
      counter('fork_detector_forks_detected_total', 'Provable contradictions of members for one place.', found),
      counter('fork_detector_forks_resolved_total', 'Contradictions after which the cluster decided.', found - open),
      counter(
        'fork_detector_forks_failed_total',
        'Peers found with another history of the epoch.',
        record.count('stranger'),
      ),
      { name: 'fork_detector_active_forks', type: 'gauge', help: 'Contradictions not resolved.', value: open },
      histogram('fork_detector_resolution_duration_seconds', 'From a contradiction to the next decision.', settling),
    ];
  }
}

function counter(name: string, help: string, value: number): Metric {
  return { name, type: 'counter', help, value };
}

function histogram(name: string, help: string, latencies: Latencies): Metric {
  return { name, type: 'histogram', help, value: latencies.distribution() };
}
