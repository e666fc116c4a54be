import {
  MECHANISM_FEATURES,
  type ConsensusMechanism,
  type DurableImage,
  type Input,
  type MechanismInit,
  type Micros,
  type NodeId,
  type Status,
} from '@hypersync/interface';
import type { Signed, SignedBatch } from '@hypersync/consensus-kit';
import { ByzantineReplica, type CheckedMessage } from '@hypersync/consensus-kit/replica';
import { runHeartbeat } from '@hypersync/consensus-kit/heartbeat';
import { emitSealed } from '@hypersync/governance';
import { snapshots } from './compacting.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { countOwn, dutySigned } from './duties.ts';
import { encodeMessage, type Message } from './messages.ts';
import { clockDeadline, followClock } from './pace/by-clock.ts';
import { followMessages, messageDeadline } from './pace/by-messages.ts';
import { receive, onChecked } from './receiving.ts';
import { restore } from './restoring.ts';
import { makeSetup, State } from './state.ts';
import { isValidating } from './chain/registry.ts';
import { fetchWanted, sendStatus } from './sync.ts';
import { advance, convictedIn, proposerOf } from './chain/transition.ts';

const STANDBY_REFUSED = `Exits and activations need feature version ${MECHANISM_FEATURES.dynasties}. Once every member runs this release, run hypersync feature-version raise.`;

/**
 * A Gasper validator (Buterin et al., 2020). Adapts the `ConsensusMechanism` interface to the rules in the other
 * modules.
 */
export class Validator extends ByzantineReplica<State, Message> implements ConsensusMechanism<'total-order'> {
  readonly descriptor = DESCRIPTOR;
  protected readonly snapshots = snapshots;

  static create(init: MechanismInit, image: DurableImage): Validator {
    return new Validator(new State(makeSetup(init, image), init.now));
  }

  protected restore(): void {
    restore(this.state);
  }

  protected onMessage(from: NodeId, bytes: Uint8Array): void {
    receive(this.state, from, bytes);
  }

  protected onChecked(checked: CheckedMessage<Message>): void {
    onChecked(this.state, checked);
  }

  protected onBundleSigned(bundle: SignedBatch): void {
    const s = this.state;
    if (s.pool.add(bundle, s.ledger))
      s.broadcastBundle(encodeMessage({ t: 'bundles', bundles: [bundle] }, s.setup.shape));
  }

  protected onStatementSigned(statement: Signed): void {
    dutySigned(this.state, statement);
  }

  protected onDurable(): void {
    countOwn(this.state);
  }

  /** Enters the current slot first, because the slot decides whether a message is timely. */
  protected override takeInputs(inputs: readonly Input<'total-order'>[]): void {
    tick(this.state);
    super.takeInputs(inputs);
  }

  protected override take(input: Input<'total-order'>): void {
    const s = this.state;
    if (input.t === 'suspicion') return s.pacemaker?.unreachable.report(s.now, input.node, input.phi);
    if (input.t !== 'clock') return super.take(input);
    s.clock.set(s.now, input.earliest, input.latest);
    tick(s);
  }

  protected advance(): void {
    const s = this.state;
    tick(s);
    fetchWanted(s);
    runHeartbeat(s, sendStatus);
    emitSealed(s);
    s.emitReports();
  }

  protected deadlines(): (Micros | null)[] {
    const s = this.state;
    const slotDeadline = s.pacemaker === null ? clockDeadline(s) : messageDeadline(s, s.pacemaker);
    return [slotDeadline, s.heartbeatAt, ...s.wanted.values().map(({ until }) => until)];
  }

  status(): Status<'total-order'> {
    const s = this.state;
    const head = s.fork.head(s.tree, s.slot);
    const slot = Math.max(0, s.slot);
    const present = advance(head.state, slot, s.rules);
    const leader = proposerOf(present, slot, s.rules);
    const { ledger, fork, tree } = s;
    return {
      role: leader === s.setup.self ? 'proposer' : 'validator',
      leader,
      term: slot,
      position: s.position,
      ready: s.started && (s.pacemaker !== null || s.clock.isKnown) && s.isAnchored && ledger.sealed === null,
      detail: {
        rotatesLeader: true,
        pace: s.setup.pace,
        slot,
        headSlot: head.slot,
        headRoot: head.key,
        justifiedEpoch: fork.justified.epoch,
        finalizedEpoch: finalizedEpoch(s),
        finalizedSlot: tree.root.slot,
        finalizedRoot: tree.root.key,
        stalledEpochs: head.state.stalled,
        leaking: head.state.leaked.size > 0,
        validating: isValidating(present, s.setup.self, present.epoch),
        validators: present.stakes.size,
        weights: [...present.stakes].map(([id, stake]) => `${id}:${stake}`).join(','),
        weightsFrom: `${present.epoch}/${present.finalized.key}`,
        dynastyAge: present.epoch - (present.dynasty ?? present).epoch,
        requests: s.requests.size,
        ...(s.neededRequest !== null && !s.rules.hasDynasties && { standbyRefused: STANDBY_REFUSED }),
        convicted: convictedIn(present).join(','),
        quarantined: s.guard.quarantined(s.now).join(','),
        checkpoint: s.anchoring,
        boostedSlot: tree.get(fork.boosted ?? '')?.slot ?? -1,
        forks: tree.forks,
        resting: !s.isActive,
        unfinalizedBlocks: tree.size - 1,
        logBlocks: s.log.length,
        checkpointIndex: s.compaction.stableIndex,
        undecidedBundles: s.pool.size,
        pending: s.requestTracker.pending,
        dropped: s.authenticator.dropped + s.refused,
        sealed: ledger.sealed !== null,
      },
    };
  }

  /** Returns this node's latest durable statements. Used to check that an honest node is never slashable. */
  lastSigned(): readonly Uint8Array[] {
    const { lastSigned, fx } = this.state;
    return [...lastSigned.values()].flatMap(({ payload, token }) => (token <= fx.durable ? [payload] : []));
  }

  clone(): Validator {
    return new Validator(this.state.clone());
  }
}

function tick(s: State): void {
  if (s.pacemaker === null) followClock(s);
  else followMessages(s, s.pacemaker);
}

/**
 * Returns the staking epoch that, with `finalizedRoot`, forms a trusted checkpoint for another node's configuration.
 */
function finalizedEpoch({ fork, tree, setup }: State): number {
  if (fork.finalized.key === tree.root.key) return fork.finalized.epoch;
  return Math.ceil(Math.max(0, tree.root.slot) / setup.config.slotsPerEpoch);
}
