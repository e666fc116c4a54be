import { concatBytes, errorFrom, LIMITS, sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { HandshakeMessage } from '@hypersync/network';
import type { StorageIds } from '../datadir/storage-ids.ts';
import { decodeGenesis, encodeEpoch, encodeGenesis, type Epoch, type Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { includesHonestMember, majorityClaim, type FaultModel } from '../epoch/fault-model.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { encodePeerMessage, PEER_CHANNEL, type PeerMessage } from '../epoch/peer-messages.ts';
import type { CopyFetcher } from '../transfer/copy-fetcher.ts';
import type { TransferProgress } from '../transfer/progress.ts';
import { Silence } from '../transfer/silence.ts';
import type { NodeDeps } from './deps.ts';
import type { Preloader } from './preload.ts';

type Handshake = Extract<PeerMessage, { t: 'life' }>;

/** Size of one chunk of a genesis transfer. */
const PART_BYTES = 256 * 1024;
const ANNOUNCE_INTERVAL_MS = 100;
const POLL_MS = 1_000;
/** After this long without a byte, the request is repeated. After `GIVE_UP_MS`, another peer is asked. */
const RESEND_MS = 3_000;
const GIVE_UP_MS = 10_000;
/** Delay before fetching again a genesis that this node could not use. It doubles with each attempt. */
const FIRST_RETRY_MS = 5_000;
const MAX_RETRY_MS = 600_000;

/** How long a lagging member gets to finish its epoch normally before it fetches the next epoch's genesis. */
export const GRACE_MS = 1_000;

export interface CatchUpOptions {
  readonly now: () => number;
  /** Calls `callback` once after a delay. */
  readonly later: (callback: () => void, ms: number) => void;
  readonly send: (to: NodeId, message: PeerMessage) => void;
  /** Returns a number that changes while a large message from the peer is arriving. */
  readonly progress?: (from: NodeId) => number;
  /**
   * Called with the encoded genesis of a later epoch that enough peers have announced, or with the majority's genesis
   * of this epoch. Resolves to false if it is malformed or this node cannot run it.
   */
  readonly adopt: (from: NodeId, genesis: Uint8Array) => Promise<boolean>;
  /** The copies of the state that this node has fetched before it was added. */
  readonly copies?: Pick<CopyFetcher, 'sources' | 'fetchGenesis'>;
  /** Whether a peer is connected only because it may be added. */
  readonly isProspective?: (peer: NodeId) => boolean;
  readonly storageIds: Pick<StorageIds, 'own' | 'matches'>;
  /** Whether this node's mechanism is running. */
  readonly isRunning: () => boolean;
  /** Called when enough members report that this node used a different data directory earlier in the epoch. */
  readonly onStateLost: (epoch: number) => void;
  /** Called when a majority has started this epoch from another state. Its genesis is then fetched. */
  readonly onDiverged?: () => void;
}

/** The epoch that this node is in. */
export interface OwnEpoch extends FaultModel {
  readonly self: NodeId;
  readonly epoch: number;
  /** Digest of the epoch record, which is the same on every member. */
  readonly record: string;
  /** Digest of the genesis, including the initial state. */
  readonly digest: string;
  /** The encoded genesis, which is served to lagging peers. */
  readonly bytes: Uint8Array;
  /** Whether the genesis holds a checkpoint, which must be the same on every member. */
  readonly hasCheckpoint?: boolean;
  /** Nodes that are trusted to announce a later epoch, although they are not members of this one. */
  readonly newcomers?: readonly NodeId[];
}

export function ownEpoch({
  self,
  genesis,
  descriptor,
}: EpochMember): OwnEpoch & { readonly members: Epoch['members'] } {
  const { number: epoch, members, config } = genesis.epoch;
  const bytes = encodeGenesis(genesis);
  const [record, digest] = [sha512Hex(encodeEpoch(genesis.epoch)), sha512Hex(bytes)];
  const hasCheckpoint = genesis.transferred.kind === 'checkpoint';
  return { self, epoch, record, digest, bytes, hasCheckpoint, members, config, faults: descriptor.faults };
}

/** A download of a later epoch's genesis from one peer. */
interface Fetch {
  readonly digest: string;
  readonly source: NodeId;
  readonly parts: Uint8Array[];
  length: number;
  total: number;
  /** The bytes that came from other peers, which may be to blame for a wrong digest. */
  readonly inherited: number;
  silence: Silence;
}

/**
 * Brings a member that missed the end of an epoch up to date. Members announce their epoch to each other. When enough
 * of them announce the same later genesis that one must be honest, this node downloads and enters it. The class also
 * checks peers' handshakes for a configuration mismatch or lost state.
 */
export class CatchUp {
  readonly #options: CatchUpOptions;
  readonly #announcements = new Map<NodeId, Extract<PeerMessage, { t: 'at' }>>();
  /** The first and the latest handshake of each peer for an epoch that this node has not entered yet. */
  readonly #earlyHandshakes = new Map<NodeId, readonly [Handshake, Handshake]>();
  readonly #mismatched = new Set<NodeId>();
  /** Members that rejoined this epoch with lost state, and members that report the same of this node. */
  readonly #lostState = new Set<NodeId>();
  readonly #reportingOurLoss = new Set<NodeId>();
  /** Peers that sent data other than what they announced. They are not asked again in this epoch. */
  readonly #badSources = new Set<NodeId>();
  /** Peers that did not answer a download request. Others are asked first. */
  readonly #unresponsive = new Set<NodeId>();
  /** Peers in a later epoch for which a grace period is running. */
  readonly #ahead = new Set<NodeId>();
  /** When we last announced our epoch to each peer. It limits the rate of announcements to a busy lagging peer. */
  readonly #announcedAt = new Map<NodeId, number>();
  #own: OwnEpoch | null = null;
  #handshake: HandshakeMessage | null = null;
  #fetch: Fetch | null = null;
  /** Digest of the genesis that was passed to `adopt`, and that the node will enter as soon as it can. */
  #adopted: string | null = null;
  #isFetchingDelta = false;
  #retryMs = FIRST_RETRY_MS;

  constructor(options: CatchUpOptions) {
    this.#options = options;
  }

  /** Call when this node has entered an epoch. */
  enter(own: OwnEpoch): void {
    this.#own = own;
    this.#fetch = null;
    this.#adopted = null;
    this.#retryMs = FIRST_RETRY_MS;
    for (const set of [this.#mismatched, this.#lostState, this.#reportingOurLoss, this.#badSources, this.#unresponsive])
      set.clear();
    this.renewHandshake();
    // Peers that entered this epoch before us have already sent their handshake and will not repeat it.
    for (const [peer, storageIds] of this.#earlyHandshakes)
      for (const handshake of storageIds) this.#checkHandshake(own, peer, handshake);
    this.#compareGenesis(own);
  }

  /** Makes every connection start its next message with a new handshake. */
  renewHandshake(): void {
    if (this.#own === null) return;
    const { epoch, record } = this.#own;
    const bytes = encodePeerMessage({ t: 'life', epoch, record, life: this.#options.storageIds.own });
    this.#handshake = { channel: PEER_CHANNEL, bytes };
  }

  /** Call when this node has replaced the genesis of its epoch. What it knows about its peers still holds. */
  replace(own: OwnEpoch): void {
    this.#own = own;
    this.#adopted = null;
  }

  /** The handshake message. It precedes all mechanism messages, so that a peer knows whether to accept them. */
  get handshake(): HandshakeMessage | null {
    return this.#handshake;
  }

  /** Null unless a genesis is being fetched. */
  get progress(): TransferProgress | null {
    const { length = 0, total = 0 } = this.#fetch ?? {};
    return total === 0 ? null : { bytes: length, totalBytes: total };
  }

  /** Returns the encoded genesis of our epoch if it has this digest. */
  genesisOf(digest: string): Uint8Array | null {
    return this.#own?.digest === digest ? this.#own.bytes : null;
  }

  /** Announces our epoch to a peer. */
  announce(to: NodeId): void {
    if (this.#own === null) return;
    // A node that waits to be added would download this epoch's initial state, only to find that it is not a member.
    if (this.#options.isProspective?.(to) === true && (this.#announcements.get(to)?.epoch ?? 0) === 0) return;
    this.#announcedAt.set(to, this.#options.now());
    const { epoch, digest } = this.#own;
    this.#options.send(to, { t: 'at', epoch, digest, runs: this.#options.isRunning() });
  }

  /** Announces our epoch to a peer that is in another one, with a rate limit. */
  announceThrottled(peer: NodeId): void {
    if (this.#options.now() - (this.#announcedAt.get(peer) ?? -Infinity) >= ANNOUNCE_INTERVAL_MS) this.announce(peer);
  }

  /** The members of our epoch that have not announced it or a later one. */
  get behind(): readonly NodeId[] {
    const { self, epoch, members } = this.#own ?? { self: '', epoch: 0, members: [] };
    return members.map(({ id }) => id).filter((id) => id !== self && (this.#announcements.get(id)?.epoch ?? 0) < epoch);
  }

  /**
   * For each other member, whether it started this epoch from the same genesis; null if it has not announced this
   * epoch.
   */
  get agreement(): Readonly<Record<NodeId, boolean | null>> {
    const { self, epoch, digest, members } = this.#own ?? { self: '', epoch: 0, digest: '', members: [] };
    const others = members.map(({ id }) => id).filter((id) => id !== self);
    const claimed = (id: NodeId): boolean | null => {
      const announcement = this.#announcements.get(id);
      return announcement?.epoch === epoch ? announcement.digest === digest : null;
    };
    return Object.fromEntries(others.map((id) => [id, claimed(id)]));
  }

  /**
   * Returns why a peer's messages are ignored, or null if they are accepted.
   *
   * - `stranger`: it has the same epoch number but a different record, so it belongs to another cluster or is
   *   configured differently.
   * - `forgetful`: it rejoined the epoch with a different data directory.
   */
  reasonToIgnore(peer: NodeId): 'stranger' | 'forgetful' | null {
    if (this.#mismatched.has(peer)) return 'stranger';
    return this.#lostState.has(peer) ? 'forgetful' : null;
  }

  /** Returns why a reachable member is not participating, or null if no reason is known. */
  absenceOf(peer: NodeId): string | null {
    const reason = this.reasonToIgnore(peer);
    if (reason === 'stranger') return 'it belongs to another cluster or is configured differently';
    if (reason === 'forgetful') return 'it rejoined with a different data directory';
    return this.#announcements.get(peer)?.runs === false
      ? 'its mechanism is not running, or it is still fetching the state'
      : null;
  }

  receive(from: NodeId, message: Extract<PeerMessage, { t: 'at' | 'want' | 'part' | 'life' | 'forgot' }>): void {
    const own = this.#own;
    if (own === null) return;
    switch (message.t) {
      case 'at':
        this.#announcements.set(from, message);
        if (message.epoch < own.epoch) this.announceThrottled(from);
        // Repeat the notice: the lane for it may not have been connected when the peer's handshake arrived.
        if (this.#lostState.has(from)) this.#options.send(from, { t: 'forgot', epoch: own.epoch });
        this.#restartIfOverrun(from, message.digest);
        if (message.epoch > own.epoch) this.#onLaterEpoch(own, from);
        if (message.epoch === own.epoch) this.#compareGenesis(own);
        return;
      case 'life':
        return message.epoch > own.epoch
          ? this.#keepHandshake(from, message)
          : this.#checkHandshake(own, from, message);
      case 'forgot':
        if (message.epoch !== own.epoch || this.#mismatched.has(from)) return;
        this.#reportingOurLoss.add(from);
        if (includesHonestMember(own, ({ id }) => this.#reportingOurLoss.has(id))) this.#options.onStateLost(own.epoch);
        return;
      case 'want':
        return this.#serve(own, from, message.digest, message.offset);
      case 'part':
        return this.#receiveChunk(from, message);
    }
  }

  #compareGenesis(own: OwnEpoch): void {
    if (own.hasCheckpoint !== true || this.#fetch !== null || this.#adopted !== null) return;
    const peers = [...this.#announcements].filter(
      ([id, { epoch }]) => epoch === own.epoch && !this.#mismatched.has(id),
    );
    const digest = majorityClaim(own, new Map(peers.map(([id, announcement]) => [id, announcement.digest])));
    if (digest === null || digest === own.digest) return;
    this.#options.onDiverged?.();
    this.#startFetch(digest);
  }

  #keepHandshake(from: NodeId, handshake: Handshake): void {
    const [first = handshake] = this.#earlyHandshakes.get(from) ?? [];
    if (handshake.epoch >= first.epoch)
      this.#earlyHandshakes.set(from, [handshake.epoch === first.epoch ? first : handshake, handshake]);
  }

  #checkHandshake({ epoch, record, members }: OwnEpoch, from: NodeId, handshake: Handshake): void {
    if (handshake.epoch !== epoch || !members.some(({ id }) => id === from)) return;
    if (handshake.record !== record) return void this.#mismatched.add(from);
    this.#mismatched.delete(from);
    if (this.#options.storageIds.matches(epoch, from, handshake.life)) return void this.#lostState.delete(from);
    this.#lostState.add(from);
    this.#options.send(from, { t: 'forgot', epoch });
  }

  /**
   * Handles the announcement of a later epoch. A member first waits out the grace period. A joining node follows at
   * once, unless it is waiting for another member, of whose state it has a copy.
   */
  #onLaterEpoch(own: OwnEpoch, from: NodeId): void {
    const sources = this.#options.copies?.sources ?? [];
    if (sources.length === 0 ? own.epoch === 0 : sources.includes(from)) return this.#fetchIfTrusted(own, from);
    if (this.#ahead.has(from)) return;
    this.#ahead.add(from);
    this.#options.later(() => {
      this.#ahead.delete(from);
      if (this.#own !== null) this.#fetchIfTrusted(this.#own, from);
    }, GRACE_MS);
  }

  /** Call when the adopted genesis could not be entered and will not be retried, so that it can be fetched again. */
  adoptionFailed(): void {
    this.#adopted = null;
  }

  #fetchIfTrusted(own: OwnEpoch, from: NodeId): void {
    const announcement = this.#announcements.get(from);
    if (announcement === undefined || announcement.epoch <= own.epoch) return;
    const { digest } = announcement;
    if (this.#isFetchingDelta || this.#adopted === digest) return;
    const announcesIt = (id: NodeId): boolean =>
      !this.#mismatched.has(id) && this.#announcements.get(id)?.digest === digest;
    if (own.newcomers?.includes(from) !== true && !includesHonestMember(own, ({ id }) => announcesIt(id))) return;
    const source = this.#options.copies?.sources.find(announcesIt);
    if (source !== undefined) void this.#fetchDelta(own, source, digest);
    else if (this.#fetch?.digest !== digest) this.#startFetch(digest);
  }

  /** Fetches only what a genesis adds to this node's copy of a member's state. If that fails, it fetches everything. */
  async #fetchDelta(own: OwnEpoch, source: NodeId, digest: string): Promise<void> {
    this.#fetch = null;
    this.#isFetchingDelta = true;
    const genesis = (await this.#options.copies?.fetchGenesis(source, digest)) ?? null;
    this.#isFetchingDelta = false;
    if (genesis !== null) return this.#adopt(source, digest, genesis);
    for (const peer of this.#announcements.keys()) this.#fetchIfTrusted(this.#own ?? own, peer);
  }

  #startFetch(digest: string, source = this.#chooseSource(digest), earlier?: Fetch): void {
    if (source === null) return void (this.#fetch = null);
    const { parts = [], length = 0, total = 0 } = earlier ?? {};
    const silence = this.#silenceOf(source);
    const fetch: Fetch = { digest, source, parts, length, total, inherited: length, silence };
    this.#fetch = fetch;
    this.#requestChunk(fetch);
    this.#options.later(() => this.#poll(fetch), POLL_MS);
  }

  /** Chooses a peer that has announced the digest, preferring one that has not timed out. */
  #chooseSource(digest: string): NodeId | null {
    const announcing = [...this.#announcements].filter(
      ([id, announcement]) => announcement.digest === digest && !this.#badSources.has(id),
    );
    const sources = announcing.map(([id]) => id);
    const answering = sources.find((id) => !this.#unresponsive.has(id));
    if (answering === undefined) this.#unresponsive.clear();
    return answering ?? sources[0] ?? null;
  }

  #silenceOf(source: NodeId): Silence {
    return new Silence(() => this.#options.progress?.(source) ?? 0);
  }

  #requestChunk({ source, digest, length }: Fetch): void {
    this.#options.send(source, { t: 'want', digest, offset: length });
  }

  #poll(fetch: Fetch): void {
    if (this.#fetch !== fetch) return;
    fetch.silence.poll(POLL_MS);
    if (fetch.silence.ms >= GIVE_UP_MS) {
      this.#unresponsive.add(fetch.source);
      const source = this.#chooseSource(fetch.digest);
      if (source !== fetch.source) return this.#startFetch(fetch.digest, source, fetch);
      fetch.silence.ms = 0;
      this.#requestChunk(fetch);
    }
    if (fetch.silence.hasCompleted(RESEND_MS)) this.#requestChunk(fetch);
    this.#options.later(() => this.#poll(fetch), POLL_MS);
  }

  /** A faulty peer may have sent more than the genesis holds. The next source then only announces itself. */
  #restartIfOverrun(from: NodeId, digest: string): void {
    const fetch = this.#fetch;
    if (fetch?.source !== from || fetch.digest !== digest || fetch.silence.ms < RESEND_MS) return;
    if (fetch.inherited > 0 && fetch.inherited === fetch.length) this.#startFetch(digest, from);
  }

  #serve({ bytes, digest: ours }: OwnEpoch, to: NodeId, digest: string, offset: number): void {
    if (digest !== ours || offset >= bytes.length) return this.announce(to);
    const part = bytes.subarray(offset, offset + PART_BYTES);
    this.#options.send(to, { t: 'part', digest, offset, total: bytes.length, bytes: part });
  }

  #receiveChunk(from: NodeId, { digest, offset, total, bytes }: Extract<PeerMessage, { t: 'part' }>): void {
    const fetch = this.#fetch;
    if (fetch === null || fetch.source !== from || fetch.digest !== digest || fetch.length !== offset) return;
    // Require full-sized chunks. Otherwise a peer could stall the download indefinitely by sending single bytes.
    const isWhole = bytes.length > 0 && bytes.length === Math.min(PART_BYTES, total - offset);
    if (!isWhole || total > LIMITS.beginningBytes) return this.#rejectSource(fetch);
    fetch.parts.push(bytes);
    fetch.length += bytes.length;
    fetch.total = total;
    fetch.silence = this.#silenceOf(from);
    if (fetch.length < total) return this.#requestChunk(fetch);
    const whole = concatBytes(fetch.parts);
    if (sha512Hex(whole) !== digest)
      return fetch.inherited > 0 ? this.#startFetch(digest, from) : this.#rejectSource(fetch);
    this.#adopt(from, digest, whole);
  }

  #adopt(from: NodeId, digest: string, genesis: Uint8Array): void {
    this.#fetch = null;
    this.#adopted = digest;
    void this.#options.adopt(from, genesis).then((usable) => {
      // Every peer would send the same bytes, so the problem is local and may be temporary.
      if (!usable) this.#tryAgain(digest);
    });
  }

  #tryAgain(digest: string): void {
    const again = (): void => {
      if (this.#adopted !== digest) return;
      this.#adopted = null;
      if (this.#fetch === null) this.#startFetch(digest);
    };
    this.#options.later(again, this.#retryMs);
    this.#retryMs = Math.min(2 * this.#retryMs, MAX_RETRY_MS);
  }

  #rejectSource({ source, digest }: Fetch): void {
    this.#badSources.add(source);
    this.#startFetch(digest);
  }
}

/**
 * Decodes a downloaded genesis and checks that this node can run it. The check precedes storing it, because a stored
 * epoch is resumed at every restart. On failure, emits an event and returns null.
 */
export async function validateGenesis(
  from: NodeId,
  bytes: Uint8Array,
  { self, plugin, admit }: Pick<NodeDeps, 'self' | 'plugin' | 'admit'>,
  preloader: Pick<Preloader, 'check'>,
  emit: (event: NodeEvent) => void,
): Promise<Genesis | null> {
  let genesis: Genesis;
  try {
    genesis = decodeGenesis(bytes, `The data from node "${from}"`);
  } catch {
    const report = { culprit: from, kind: 'no-beginning', provable: false, proof: new Uint8Array() };
    emit({ type: 'evidence', node: self, report });
    return null;
  }
  const { epoch } = genesis;
  // This node will not run an epoch of which it is not a member, so there is nothing to check.
  if (!epoch.members.some(({ id }) => id === self)) return genesis;
  try {
    admit(epoch, null);
    await preloader.check(plugin(epoch.mechanism), epoch);
    return genesis;
  } catch (thrown) {
    emit({ type: 'node-failed', node: self, error: errorFrom(thrown) });
    return null;
  }
}
