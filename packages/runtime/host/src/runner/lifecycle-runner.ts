import { errorFrom, InvariantError, toHex } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { writerId, type NodeId } from '@hypersync/interface';
import type { HandshakeMessage } from '@hypersync/network';
import type { EpochMember } from '../member/epoch-member.ts';
import { countIn, lineageOf, logEpochOf, writerOf } from '../epoch/lineage.ts';
import { encodePeerMessage, PEER_CHANNEL, type PeerMessage } from '../epoch/peer-messages.ts';
import type { Effect } from '../lifecycle/effects.ts';
import { delayOf } from '../lifecycle/explain.ts';
import { rejoinStatement } from '../lifecycle/readmitting.ts';
import { initialState, type Facts, type Lifecycle } from '../lifecycle/state.ts';
import { step, type LifecycleEvent } from '../lifecycle/step.ts';
import { TICK_MS } from '../lifecycle/timeouts.ts';
import { plainConfig, type PlainConfig } from '../plugins/config.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';

/** The effects that concern the node's members and connections. */
export type EpochEffect = Extract<
  Effect,
  { kind: 'connect' | 'download' | 'cancel-download' | 'enter' | 'correct' | 'deliver-early' | 'retire' }
>;

/** The parts of a node that the runner observes and drives. */
export interface RunningNode {
  readonly facts: () => Omit<Facts, 'now'>;
  readonly member: () => EpochMember | null;
  readonly send: (to: NodeId, message: PeerMessage) => void;
  /** Runs a task after all earlier ones that use the data directory. */
  readonly enqueue: (task: () => Promise<void>) => void;
  readonly carryOut: (effect: EpochEffect) => void;
  readonly report: (thrown: unknown) => void;
  readonly onBrokenInvariant: (error: InvariantError) => void;
}

const onStorageFailed = bestEffortErrorHandler('Storing the identity of the node');

/** Feeds events to the lifecycle's state machine, and carries out its effects. It takes no decision itself. */
export class LifecycleRunner {
  readonly #deps: NodeDeps;
  readonly #events: EpochManagerEvents;
  readonly #node: RunningNode;
  /** The event in progress, followed by those that its effects have caused. */
  readonly #pending: LifecycleEvent[] = [];
  #state: Lifecycle;
  #delay: string | null = null;
  #handshake: HandshakeMessage | null = null;
  #timer: NodeJS.Timeout | undefined;
  #hasLoggedUnrecorded = false;

  constructor(deps: NodeDeps, events: EpochManagerEvents, node: RunningNode) {
    const { self, joins, identity = null, configuredPeers = [], storage, random, plugin, bootstrap } = deps;
    this.#deps = deps;
    this.#events = events;
    this.#node = node;
    const process = identity === null ? '' : toHex(random.bytes(16));
    const descriptorOf = (mechanism: string): EpochMember['descriptor'] => plugin(mechanism).descriptor;
    const defaultsOf = (mechanism: string): PlainConfig => plainConfig(plugin(mechanism).entry.config);
    const [address, configured] = [deps.addressOf(self) || deps.reporting?.address, bootstrap.epoch];
    this.#state = initialState(
      { self, address, process, configured, configuredPeers, joins, identity, descriptorOf, defaultsOf },
      { identity: storage.storageIds.identity, cluster: identity?.clusterFile.found ?? null, exclusion: null },
      storage.storageIds.seen,
    );
  }

  get state(): Lifecycle {
    return this.#state;
  }

  /** The result of `delayOf`. It is kept because every request asks for it. */
  get delay(): string | null {
    return this.#delay;
  }

  /** The message that precedes all others on a connection. */
  get handshake(): HandshakeMessage | null {
    return this.#handshake;
  }

  /**
   * Applies an event. If another event is in progress, the new event is queued behind it. While the node starts, a
   * failure is thrown to the caller.
   */
  dispatch(event: LifecycleEvent): void {
    if (this.#pending.push(event) > 1) return;
    try {
      for (const next of this.#pending) this.#handle(next);
    } finally {
      this.#pending.length = 0;
    }
  }

  /** Makes the state's memory durable. Call it from a task of the queue, or after the queue has stopped. */
  async save(): Promise<void> {
    const { storage, identity } = this.#deps;
    const { memory, saved } = this.#state;
    const exclusion = await durable(memory.exclusion, saved.exclusion, () => storage.writeExclusion(memory.exclusion));
    const stored = await durable(memory.identity, saved.identity, () => storage.storageIds.flush());
    // A failure to write the cluster file is only logged, because existing configurations may place the file in a
    // read-only folder.
    if (memory.cluster !== saved.cluster) await identity?.clusterFile.write(memory.cluster).catch(this.#logUnrecorded);
    const hasFailed = exclusion !== memory.exclusion || stored !== memory.identity;
    this.dispatch({ kind: 'saved', memory: { ...memory, exclusion, identity: stored }, hasFailed });
  }

  startTicking(): void {
    this.#timer = setTimeout(() => this.startTicking(), TICK_MS).unref();
    this.dispatch({ kind: 'tick' });
  }

  stopTicking(): void {
    clearTimeout(this.#timer);
  }

  #handle(event: LifecycleEvent): void {
    const { time, random } = this.#deps;
    const [before, delay] = [this.#state.phase, this.#delay];
    try {
      const facts = { ...this.#node.facts(), now: time.monotonic() / 1000 };
      const { next, effects } = step(this.#state, event, facts, () => random.bytes(16));
      this.#state = next;
      this.#delay = delayOf(next);
      for (const effect of effects) this.#carryOut(effect);
    } catch (thrown) {
      if (before.kind === 'starting') throw thrown;
      if (thrown instanceof InvariantError) this.#node.onBrokenInvariant(thrown);
      else this.#node.report(thrown);
    }
    if (this.#state.phase !== before || this.#delay !== delay || event.kind === 'message')
      this.#events.notifier.notify();
  }

  #carryOut(effect: Effect): void {
    const { self, storage } = this.#deps;
    switch (effect.kind) {
      case 'send':
        return this.#node.send(effect.to, effect.message);
      case 'greet':
        this.#handshake = { channel: PEER_CHANNEL, bytes: encodePeerMessage(effect.message) };
        return;
      case 'set-identity':
        return storage.storageIds.setIdentity(effect.identity);
      case 'set-seen':
        return storage.storageIds.setSeen(effect.seen);
      case 'save':
        return this.#node.enqueue(() => this.save());
      case 'sign':
        return void this.#sign(effect.storageId);
      case 'verify':
        return void this.#verify(effect);
      case 'inspect-log':
        return this.#node.enqueue(() => this.#inspectLog(this.#node.member()!));
      case 'readmit':
        return this.#events.readmit?.(this.#node.member()!, effect.readmission);
      case 'report':
        return this.#node.report(effect.error);
      case 'log':
        return this.#events.emit({ type: 'identity', node: self, identity: effect.change });
      case 'connect':
      case 'download':
      case 'cancel-download':
      case 'enter':
      case 'correct':
      case 'deliver-early':
      case 'retire':
        return this.#node.carryOut(effect);
    }
  }

  /**
   * Signs the request to rejoin. If signing fails, as it does without a key, the signature is empty. Only the TLS
   * certificate then authenticates the node.
   */
  async #sign(storageId: string): Promise<void> {
    const { self, keys } = this.#deps;
    const [signed] = await Promise.allSettled([keys([]).sign(self, rejoinStatement(self, storageId))]);
    this.dispatch({ kind: 'signed', storageId, signature: signed.status === 'fulfilled' ? toHex(signed.value) : '' });
  }

  async #verify({ member, storageId, signature }: Extract<Effect, { kind: 'verify' }>): Promise<void> {
    const statement = rejoinStatement(member.id, storageId);
    const verifying = this.#deps.keys([member]).verify(member.id, statement, Buffer.from(signature, 'hex'));
    const [verified] = await Promise.allSettled([verifying]);
    const isValid = verified.status === 'fulfilled' && verified.value;
    this.dispatch({ kind: 'verified', member: member.id, storageId, isValid });
  }

  async #inspectLog(member: EpochMember): Promise<void> {
    try {
      // If the log is set aside, the member's next log starts with its intact part, so no write is discarded.
      const isSetAside = await this.#deps.storage.setAsideIfDamaged?.(logEpochOf(member.genesis, member.self));
      const hasOwnWrites = isSetAside !== true && (await mayHaveOwnWrites(member));
      if (isSetAside !== true && !hasOwnWrites && member.recordsAtStart > 0) await this.#deps.storage.keep?.();
      this.dispatch({ kind: 'inspected', result: hasOwnWrites ? 'has-own-writes' : 'dispensable' });
    } catch (thrown) {
      onStorageFailed(thrown);
      this.dispatch({ kind: 'inspected', result: 'failed' });
    }
  }

  readonly #logUnrecorded = (thrown: unknown): void => {
    const identity = { kind: 'unrecorded', problem: errorFrom(thrown).message } as const;
    if (!this.#hasLoggedUnrecorded) this.#events.emit({ type: 'identity', node: this.#deps.self, identity });
    this.#hasLoggedUnrecorded = true;
  };
}

/** Writes a part of the node's memory if it has changed, and returns the version that is durable afterwards. */
async function durable<Part>(wanted: Part, saved: Part, write: () => Promise<void>): Promise<Part> {
  try {
    if (wanted !== saved) await write();
    return wanted;
  } catch (thrown) {
    onStorageFailed(thrown);
    return saved;
  }
}

/** Whether the member may have the only copy of a write. That is possible only under a mechanism without a quorum. */
async function mayHaveOwnWrites(member: EpochMember): Promise<boolean> {
  if (member.kind.waitsFor !== 'nobody') return false;
  if (member.driver.lastStatus === null) return member.recordsAtStart > 0;
  const [frontier] = await Promise.allSettled([member.readFrontier()]);
  if (frontier.status === 'rejected') return true;
  const lineage = lineageOf(member.genesis);
  return countIn(frontier.value ?? {}, writerId(lineage, writerOf(lineage, member.self)!)) > 0;
}
