import { Ledger, Savepoints, StateWriter, WeightTable } from '@hypersync/consensus-kit';
import {
  bundleLimits,
  replicaSetup,
  ReplicaState,
  StoredImage,
  type ReplicaSetup,
} from '@hypersync/consensus-kit/replica';
import { ByzantineGuard } from '@hypersync/governance';
import {
  MECHANISM_FEATURES,
  type DurableImage,
  type MechanismInit,
  type Micros,
  type NodeId,
  type StoreOp,
  type Token,
} from '@hypersync/interface';
import { AttestationPool } from './attestation-pool.ts';
import { makeCheckpoint, type Attestation, type AttestationData } from './chain/attestation.ts';
import { domainOf, genesisRoot, type Block, type Shape, type SignedBlock } from './chain/block.ts';
import type { ChainState, Rules } from './chain/chain-state.ts';
import { awaitsDynasty, isRequestDue, nextRequest, type Request } from './chain/registry.ts';
import { advance, epochOf, genesisState } from './chain/transition.ts';
import { mergeConfig, type Config } from './config.ts';
import { ForkChoice } from './fork-choice.ts';
import { Journal } from './journal.ts';
import type { Message } from './messages.ts';
import { Pacemaker } from './pace/pacemaker.ts';
import { SlotClock } from './pace/slot-clock.ts';
import { MAX_PAYLOAD, offenceOf } from './slashing/offences.ts';
import { SlashProtection } from './slashing/slash-protection.ts';
import { Slasher } from './slashing/slasher.ts';
import { BlockTree } from './tree.ts';
import { trustedCheckpoint, type Anchoring, type TrustedCheckpoint } from './trusted-checkpoint.ts';
import { cappedVotes } from './votes.ts';

/** One of our own statements. It counts once `signature` is set and `token` is durable. */
export type PendingStatement = { readonly token: Token; readonly signature: Uint8Array | null } & (
  | { readonly block: Block; readonly data: null }
  | { readonly block: null; readonly data: AttestationData }
);

/** A finalized block. */
export interface LogEntry {
  readonly signed: SignedBlock;
  /** Index of the last decision in or before this block. */
  readonly endIndex: number;
}

/** A missing chain that a peer referred to. */
export interface Wanted {
  readonly root: Uint8Array;
  readonly from: NodeId;
  /** Blocks up to this slot have been received. */
  readonly after: number;
  /** The slot up to which each peer's replies held only known blocks. */
  readonly skipped: ReadonlyMap<NodeId, number>;
  /** Requests sent since the last progress. */
  readonly attempts: number;
  /** When to send the next request. */
  readonly until: Micros;
}

/** The part of a validator's state that is constant until it restarts. */
export interface Setup extends ReplicaSetup<Config> {
  readonly slotMicros: Micros;
  /** What ends a slot. */
  readonly pace: 'clock' | 'messages';
  readonly rules: Rules;
  readonly trusted: TrustedCheckpoint | null;
  readonly shape: Shape;
  readonly journal: Journal;
  readonly image: DurableImage;
}

/** The operation log after the block that led to `state`. */
export interface Savepoint {
  readonly ledger: Ledger;
  readonly state: ChainState;
}

/** The complete state of a validator. The other modules of this package are functions that update it. */
export class State extends ReplicaState<Setup, Message> {
  clock: SlotClock;
  /** Null if slots follow the clock. */
  pacemaker: Pacemaker | null;
  tree: BlockTree;
  fork: ForkChoice;
  slasher = new Slasher();
  protection = new SlashProtection();
  /** Tracks local suspicion of peers and verified evidence. */
  guard: ByzantineGuard;
  attestations = new AttestationPool();
  /** Attestations of the current or a later slot. Each affects the fork choice once its slot has ended. */
  waitingVotes: Attestation[] = [];
  /** Exit and activation requests that are not scheduled yet. */
  requests = new Map<NodeId, Request>();
  anchoring: Anchoring;
  savepoints: Savepoints<Savepoint>;
  /** The finalized chain since the last snapshot, oldest first. `logKeys` holds the keys of its blocks. */
  log: LogEntry[] = [];
  logKeys = new Set<string>();
  /** The latest slot that has been processed; -1 before the first. */
  slot = -1;
  /** The last slot whose proposer duty was checked, so that it is performed once. Likewise `attesterChecked`. */
  proposerChecked = -1;
  attesterChecked = -1;
  pendingStatements = new Map<string, PendingStatement>();
  /** Our latest signed statement of each kind, and the write that must be durable before it is sent. */
  lastSigned = new Map<'attestation' | 'proposal', { readonly payload: Uint8Array; readonly token: Token }>();
  wanted = new Map<string, Wanted>();
  testimonySentAt = new Map<NodeId, Micros>();

  constructor(setup: Setup, now: Micros) {
    const { self, epoch, table, config, slotMicros, rules } = setup;
    const root = rules.genesis;
    super(setup, now, {
      signing: { domain: domainOf(root), maxPayload: MAX_PAYLOAD, queuePerPeer: 4096, cache: 8192 },
      servingInterval: slotMicros,
      downloadPatience: 2 * slotMicros,
    });
    const genesis = genesisState(rules);
    this.anchoring = setup.trusted === null ? 'none' : 'awaited';
    this.guard = new ByzantineGuard({ self, members: table, epoch, conflict: offenceOf, maxPayload: MAX_PAYLOAD });
    this.tree = new BlockTree(genesis);
    this.clock = new SlotClock(slotMicros, config.genesisTimeMs * 1000);
    this.pacemaker = setup.pace === 'messages' ? new Pacemaker(self, table.ids) : null;
    const { slotsPerEpoch, proposerBoostPercent } = config;
    // The boost is a share of one committee. If slots follow messages, an epoch's committees all attest together.
    const boostPercent = proposerBoostPercent * (setup.pace === 'messages' ? slotsPerEpoch : 1);
    this.fork = new ForkChoice({ slotsPerEpoch, boostPercent }, makeCheckpoint(0, root), genesis.stakes);
    this.savepoints = new Savepoints(this.savepoint(genesis));
  }

  /** Captures a starting point for log replay. `state` is that of the last delivered block. */
  savepoint(state: ChainState): Savepoint {
    return { ledger: this.ledger.clone(), state };
  }

  /** Writes one atomic batch without an fsync, so a crash may lose it. */
  persistWithoutSync(writes: readonly StoreOp[]): void {
    this.fx.persist(writes, false);
  }

  get rules(): Rules {
    return this.setup.rules;
  }

  epochAt(slot: number): number {
    return epochOf(slot, this.setup.config.slotsPerEpoch);
  }

  /** The head's state in the current slot. */
  get present(): ChainState {
    return advance(this.fork.head(this.tree, this.slot).state, this.slot, this.rules);
  }

  /** Whether an operation or request is pending. Otherwise the chain is idle and produces no blocks or attestations. */
  get isActive(): boolean {
    return (this.pool.size > 0 || this.requests.size > 0 || awaitsChange(this)) && this.ledger.sealed === null;
  }

  /** Whether the configuration lets this member validate. */
  get wantsToValidate(): boolean {
    return !this.setup.config.standby.split(',').includes(this.setup.self);
  }

  /** Sequence number of the exit or activation request that the configuration calls for; null if none. */
  get neededRequest(): number | null {
    return nextRequest(this.tree.root.state.registry, this.setup.self, this.wantsToValidate);
  }

  /** `neededRequest`, if we can make it now. Without dynasties we never can, because it could fork the chain. */
  get ownRequest(): number | null {
    const sequence = this.neededRequest;
    if (sequence === null || !this.rules.hasDynasties) return null;
    return this.wantsRequest({ validator: this.setup.self, sequence, signature: new Uint8Array(0) }) ? sequence : null;
  }

  /** Returns whether the finalized chain would accept a request, or contains it but has not scheduled it. */
  wantsRequest(request: Request): boolean {
    const state = advance(this.tree.root.state, this.slot, this.rules);
    const entry = state.registry.get(request.validator);
    return entry?.sequence === request.sequence ? entry.due === null : isRequestDue(state, request, this.rules);
  }

  /** Discards requests that are scheduled or can no longer be accepted. */
  pruneRequests(): void {
    for (const [id, request] of this.requests) if (!this.wantsRequest(request)) this.requests.delete(id);
  }

  /** False while the trusted checkpoint is awaited or stale. No block or attestation is signed in that state. */
  get isAnchored(): boolean {
    return this.anchoring === 'none' || this.anchoring === 'reached';
  }

  fingerprint(): Uint8Array {
    const writer = new StateWriter();
    for (const part of [
      this.fx,
      this.authenticator,
      this.inbox,
      this.served,
      this.requestTracker,
      this.pool,
      this.ledger,
      this.clock,
      this.tree,
      this.fork,
      this.slasher,
      this.protection,
      this.guard,
      this.attestations,
      this.compaction,
      this.savepoints.base.ledger,
    ]) {
      part.writeTo(writer);
    }
    this.pacemaker?.writeTo(writer);
    writer.data([this.now, this.started, this.slot, this.proposerChecked, this.attesterChecked]);
    writer.data([this.bootToken, this.heartbeatAt, this.sealedTold, this.refused, this.statusRepliedAt]);
    writer.data([this.log.at(-1)?.signed.block.root, this.log.length, this.floor, this.delivered]);
    writer.data([this.savepoints.base.state.key]);
    writer.data([this.waitingVotes.map(({ signature }) => signature)]);
    writer.map(this.requests, (w, { sequence }) => void w.varint(sequence));
    writer.data([this.anchoring, this.testimonySentAt]);
    writer.map(this.lastSigned, (w, { payload, token }) => void w.data([payload, token]));
    writer.map(this.pendingStatements, (w, { token, signature }) => void w.data([token, signature]));
    writer.map(this.wanted, (w, { from, after, skipped, attempts, until }) => {
      w.data([from, after, skipped, attempts, until]);
    });
    return writer.digest();
  }
}

/** Whether a scheduled exit or activation needs further blocks, to reach its staking epoch or to end a dynasty. */
function awaitsChange({ pacemaker, tree, slot, rules }: State): boolean {
  if (tree.root.state.registry.size === 0) return false;
  const state = advance(tree.root.state, slot, rules);
  if (awaitsDynasty(state)) return true;
  return pacemaker !== null && state.registry.values().some(({ due }) => due !== null && due > state.epoch);
}

/** The inactivity leak and the age of a trusted checkpoint measure time in staking epochs, so they need the clock. */
function paceOf({ featureVersion = 0 }: MechanismInit, config: Config): Setup['pace'] {
  const needsClock = config.leakAfterEpochs > 0 || config.weakSubjectivityEpochs > 0;
  return featureVersion >= MECHANISM_FEATURES.slotsFollowMessages && !needsClock ? 'messages' : 'clock';
}

/** Derives the constants of a run from the host's parameters and the durable image. */
export function makeSetup(init: MechanismInit, image: DurableImage): Setup {
  const config = mergeConfig(init.config);
  const table = new WeightTable(init.members);
  const pace = paceOf(init, config);
  const shape = { table, limits: bundleLimits(config), hasEpochInStatus: pace === 'messages' };
  const journal = new Journal(shape);
  journal.restore(image); // A damaged image must fail the creation of the mechanism, and not its first step.
  const { slotsPerEpoch, leakAfterEpochs, weighting, activationDelayEpochs, exitDelayEpochs } = config;
  const isCapped = weighting === 'capped' && (init.featureVersion ?? 0) >= MECHANISM_FEATURES.cappedVotes;
  const votes = isCapped ? cappedVotes(table) : table;
  const rules: Rules = {
    table,
    genesis: genesisRoot(init.epoch, table.members),
    slotsPerEpoch,
    leakAfterEpochs,
    weighting,
    activationDelayEpochs,
    exitDelayEpochs,
    hasDynasties: (init.featureVersion ?? 0) >= MECHANISM_FEATURES.dynasties,
    keepsProofs: (init.featureVersion ?? 0) >= MECHANISM_FEATURES.keptProofs,
    memo: new WeakMap(),
  };
  const shared = replicaSetup(init, new StoredImage('proof-of-stake', image), { config, table, votes });
  const slotMicros = config.slotMs * 1000;
  return { ...shared, slotMicros, pace, rules, trusted: trustedCheckpoint(config), shape, journal, image };
}
