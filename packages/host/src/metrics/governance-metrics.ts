import { WeightedVotingSystem, WHOLE, type Metric } from '@hypersync/governance';
import { stabilityOf } from '../lifecycle/peers.ts';
import type { Node } from '../node/node.ts';
import type { NumberedEvent } from '../telemetry/node-stats.ts';
import { counter, histogram } from './family.ts';
import { multisigMetrics } from './multisig-metrics.ts';

const seconds = (): number => performance.now() / 1000;

/**
 * Computes one node's governance metrics under a Byzantine mechanism: voting weights, the adaptive quorum, signature
 * checks and equivocations. They are informational and do not affect what the mechanism decides.
 */
export class GovernanceMetrics {
  readonly #node: Node;
  #epoch = 0;
  #voting = new WeightedVotingSystem();
  /** Number of the last event processed. */
  #seen = 0;

  constructor(node: Node) {
    this.#node = node;
  }

  /**
   * Returns the nineteen governance metrics. Their names have no `hypersync_` prefix, so that existing dashboards can
   * use them.
   */
  metrics(): readonly Metric[] {
    this.#resetForEpoch();
    for (const noted of this.#node.record.noted) if (noted.number > this.#seen) this.#process(noted);
    this.#measure();
    return [
      ...this.#voting.metrics(),
      ...(this.#node.quorum?.metrics() ?? []),
      ...multisigMetrics(this.#node),
      ...this.#forks(),
    ];
  }

  /** Resets the voting system in a new epoch, with each member's configured weight as its stake. */
  #resetForEpoch(): void {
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

  #process({ number, event }: NumberedEvent): void {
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

  #forks(): readonly Metric[] {
    const { record } = this.#node;
    const { found, open, settling } = record.contradictions;
    return [
      counter('fork_detector_forks_detected_total', 'Number of proven equivocations by members.', found),
      counter(
        'fork_detector_forks_resolved_total',
        'Number of equivocations after which the cluster made another decision.',
        found - open,
      ),
      counter(
        'fork_detector_forks_failed_total',
        'Number of times that a peer presented a different record for the current epoch.',
        record.count('stranger'),
      ),
      {
        name: 'fork_detector_active_forks',
        type: 'gauge',
        help: 'Number of equivocations since the last decision.',
        value: open,
      },
      histogram(
        'fork_detector_resolution_duration_seconds',
        'Time from an equivocation until the next decision.',
        settling,
      ),
    ];
  }
}
