import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  Status,
  Token,
} from '@hypersync/interface';
import type { SignedBatch } from '@hypersync/consensus-kit';
import { runHeartbeat } from '@hypersync/consensus-kit/heartbeat';
import { emitSealed } from '@hypersync/governance';
import { compact, installDownload, snapshotSigned } from './compacting.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { countOwn, dutySigned } from './duties.ts';
import { encodeMessage } from './messages.ts';
import { clockDeadline, followClock } from './pace/by-clock.ts';
import { followMessages, messageDeadline } from './pace/by-messages.ts';
import { receive, onVerdict } from './receiving.ts';
import { restore } from './restoring.ts';
import { makeSetup, State } from './state.ts';
import { isValidating } from './chain/registry.ts';
import { fetchWanted, sendStatus } from './sync.ts';
import { advance, convictedIn, proposerOf } from './chain/transition.ts';

/**
 * A Gasper validator (Buterin et al., 2020). Adapts the `ConsensusMechanism` interface to the rules in the other
 * modules.
 */
export class Validator implements ConsensusMechanism<'total-order'> {
  readonly descriptor = DESCRIPTOR;
  readonly #s: State;

  private constructor(state: State) {
    this.#s = state;
  }

  static create(init: MechanismInit, image: DurableImage): Validator {
    return new Validator(new State(makeSetup(init, image), init.now));
  }

  step(now: Micros, inputs: readonly Input<'total-order'>[]): Effects<'total-order'> {
    const s = this.#s;
    s.now = Math.max(s.now, now);
    s.delivered = false;
    if (!s.started) restore(s);
    installDownload(s);
    tick(s);
    for (const input of s.guard.inTurn(s.now, inputs, () => s.malformed++)) this.#take(input);
    s.requestTracker.expire(s.fx, s.now);
    tick(s);
    fetchWanted(s);
    runHeartbeat(s, sendStatus);
    emitSealed(s);
    for (const report of s.guard.takeReports()) s.fx.evidence(report);
    s.requestTracker.flush(s.fx, s.authenticator);
    return s.fx.take();
  }

  #take(input: Input<'total-order'>): void {
    const s = this.#s;
    switch (input.t) {
      case 'message':
        return receive(s, input.from, input.bytes);
      case 'propose':
      case 'read':
      case 'stop':
        return s.requestTracker.accept(s.fx, s.now, input, s.ledger);
      case 'durable':
        s.fx.noteDurable(input.token);
        return countOwn(s);
      case 'verified':
        return onVerdict(s, s.authenticator.verified(input.token, input.valid));
      case 'signed':
        return this.#signed(input.token, input.signature);
      case 'clock':
        s.clock.set(s.now, input.earliest, input.latest);
        return tick(s);
      case 'compact':
        return compact(s, input.index, input.state);
      case 'suspicion':
        return s.pacemaker?.unreachable.report(s.now, input.node, input.phi);
      case 'time':
      case 'transfer': // Proof of Stake does not use these inputs.
      case 'reconfigure':
        return;
    }
  }

  #signed(token: Token, signature: Uint8Array): void {
    const s = this.#s;
    const statement = s.authenticator.signed(s.fx, token, signature);
    if (statement === null) return;
    const bundle = s.requestTracker.signed(statement);
    if (bundle !== null) this.#broadcastBundle(bundle);
    else if (!snapshotSigned(s, statement)) dutySigned(s, statement);
  }

  /** Broadcasts a bundle of local clients' operations, because any validator may be the next proposer. */
  #broadcastBundle(bundle: SignedBatch): void {
    const s = this.#s;
    if (!s.pool.add(bundle, s.ledger)) return;
    s.fx.send('all', encodeMessage({ t: 'bundles', bundles: [bundle] }, s.setup.shape), {
      lane: 'bulk',
      after: s.bootToken,
    });
  }

  nextDeadline(): Micros | null {
    const s = this.#s;
    if (!s.started) return s.now;
    const times = [s.heartbeatAt, s.requestTracker.nextDeadline(), ...[...s.wanted.values()].map(({ until }) => until)];
    if (s.compaction.isComplete) times.push(s.now);
    times.push(s.pacemaker === null ? clockDeadline(s) : messageDeadline(s, s.pacemaker));
    return Math.min(...times.filter((time) => time !== null));
  }

  status(): Status<'total-order'> {
    const s = this.#s;
    const head = s.fork.head(s.tree, s.slot);
    const slot = Math.max(0, s.slot);
    const present = advance(head.state, slot, s.rules);
    const leader = proposerOf(present, slot, s.rules);
    const { ledger, fork, tree } = s;
    return {
      role: leader === s.setup.self ? 'proposer' : 'validator',
      leader,
      term: slot,
      position: ledger.index === 0 ? null : { class: 'total-order', epoch: s.setup.epoch, index: ledger.index },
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
        validating: isValidating(present.registry, s.setup.self, present.epoch),
        validators: present.stakes.size,
        weights: [...present.stakes].map(([id, stake]) => `${id}:${stake}`).join(','),
        weightsFrom: `${present.epoch}/${present.finalized.key}`,
        requests: s.requests.size,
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
        dropped: s.authenticator.dropped + s.malformed,
        sealed: ledger.sealed !== null,
      },
    };
  }

  /** Returns this node's latest durable statements. Used to check that an honest node is never slashable. */
  lastSigned(): readonly Uint8Array[] {
    const { lastSigned, fx } = this.#s;
    return [...lastSigned.values()].flatMap(({ payload, token }) => (token <= fx.durable ? [payload] : []));
  }

  fingerprint(): Uint8Array {
    return this.#s.fingerprint();
  }

  clone(): Validator {
    return new Validator(this.#s.clone());
  }
}

function tick(s: State): void {
  if (s.pacemaker === null) followClock(s);
  else followMessages(s, s.pacemaker);
}

/** Returns the epoch that, with `finalizedRoot`, forms a trusted checkpoint for another node's configuration. */
function finalizedEpoch({ fork, tree, setup }: State): number {
  if (fork.finalized.key === tree.root.key) return fork.finalized.epoch;
  return Math.ceil(Math.max(0, tree.root.slot) / setup.config.slotsPerEpoch);
}
