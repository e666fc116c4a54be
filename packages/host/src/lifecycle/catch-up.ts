import { concatBytes, errorFrom, LIMITS, sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Greeting } from '@hypersync/network';
import type { Lives } from '../datadir/storage-ids.ts';
import { decodeBeginning, encodeBeginning, encodeEpoch, type Beginning, type Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { isHonest, type Electorate } from '../epoch/fault-model.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { encodePeerMessage, PEER_CHANNEL, type PeerMessage } from '../epoch/peer-messages.ts';
import type { NodeParts } from './deps.ts';
import type { Rehearsal } from './preload.ts';

type Life = Extract<PeerMessage, { t: 'life' }>;

/** One message of a transfer. */
const PART_BYTES = 256 * 1024;
const TELL_EVERY_MS = 100;
const LOOK_MS = 1_000;
/** Nothing came for so long: it is asked for once more, and then of somebody else. */
const REMIND_MS = 3_000;
const GIVE_UP_MS = 10_000;
/** Before what this node could not use is tried again; doubled each time. */
const FIRST_RETRY_MS = 5_000;
const LAST_RETRY_MS = 600_000;

/** So long a member that is behind may still end its epoch with the others, before it is given the next one's beginning. */
export const GRACE_MS = 1_000;

export interface CatchUpOptions {
  readonly now: () => number;
  /** Calls back once. */
  readonly later: (callback: () => void, ms: number) => void;
  readonly send: (to: NodeId, message: PeerMessage) => void;
  /** Called with the encoded beginning of a later epoch that enough peers vouch for. False: that is none, or none for this node. */
  readonly adopt: (from: NodeId, beginning: Uint8Array) => Promise<boolean>;
  readonly lives: Lives;
  /** Whether this node's mechanism does. */
  readonly runs: () => boolean;
  /** Enough members say that this one took part in the epoch with another data folder. */
  readonly forgot: (epoch: number) => void;
}

/** The epoch that this member is in. */
export interface OwnEpoch extends Electorate {
  readonly self: NodeId;
  readonly epoch: number;
  /** Digest of what describes the epoch: the same on every member. */
  readonly record: string;
  /** Digest of the beginning, state included. */
  readonly digest: string;
  /** The beginning, encoded: what others may want. */
  readonly bytes: Uint8Array;
}

export function ownEpoch({
  self,
  beginning,
  descriptor,
}: EpochMember): OwnEpoch & { readonly members: Epoch['members'] } {
  const { number: epoch, members, config } = beginning.epoch;
  const bytes = encodeBeginning(beginning);
  const [record, digest] = [sha512Hex(encodeEpoch(beginning.epoch)), sha512Hex(bytes)];
  return { self, epoch, record, digest, bytes, members, config, faults: descriptor.faults };
}

/** A later epoch's beginning on its way here, all of it from one peer. */
interface Fetch {
  readonly digest: string;
  readonly source: NodeId;
  readonly parts: Uint8Array[];
  length: number;
  /** Since the last part, milliseconds: as often as it was looked at, whatever stood still meanwhile. */
  silentMs: number;
}

/**
 * For members that were away while an epoch ended: they are told where the others are, and follow once so many say the same
 * that one of them must be honest.
 */
export class CatchUp {
  readonly #options: CatchUpOptions;
  readonly #claims = new Map<NodeId, Extract<PeerMessage, { t: 'at' }>>();
  /** The first and the last data folder that a peer showed in an epoch that is still to come here. */
  readonly #livesAhead = new Map<NodeId, readonly [Life, Life]>();
  readonly #strangers = new Set<NodeId>();
  /** Members that came back without what they had promised in this epoch, and those that say so of us. */
  readonly #forgetful = new Set<NodeId>();
  readonly #reminders = new Set<NodeId>();
  /** Who sent something else than what they vouch for: in this epoch they are not asked again. */
  readonly #useless = new Set<NodeId>();
  /** Who did not answer: the others are asked first. */
  readonly #silent = new Set<NodeId>();
  /** Peers in later epochs: our own may end by itself. */
  readonly #ahead = new Set<NodeId>();
  /** When each peer was told last, so that a busy laggard does not cause a flood. */
  readonly #told = new Map<NodeId, number>();
  #own: OwnEpoch | null = null;
  #greeting: Greeting | null = null;
  #fetch: Fetch | null = null;
  /** The beginning that was handed over: it is entered as soon as that is possible. */
  #adopted: string | null = null;
  #retryMs = FIRST_RETRY_MS;

  constructor(options: CatchUpOptions) {
    this.#options = options;
  }

  /** This member is in that epoch now. */
  enter(own: OwnEpoch): void {
    this.#own = own;
    this.#fetch = null;
    this.#adopted = null;
    this.#retryMs = FIRST_RETRY_MS;
    for (const gone of [this.#strangers, this.#forgetful, this.#reminders, this.#useless, this.#silent]) gone.clear();
    const life = { t: 'life', epoch: own.epoch, record: own.record, life: this.#options.lives.own } as const;
    this.#greeting = { channel: PEER_CHANNEL, bytes: encodePeerMessage(life) };
    // Who was there before us has greeted once, and will not again.
    for (const [peer, lives] of this.#livesAhead) for (const said of lives) this.#recognise(own, peer, said);
  }

  /** By which a peer knows, before this member's mechanism says anything, whether that counts. */
  get greeting(): Greeting | null {
    return this.#greeting;
  }

  /** Tells a peer where we are. */
  tell(to: NodeId): void {
    if (this.#own === null) return;
    this.#told.set(to, this.#options.now());
    const { epoch, digest } = this.#own;
    this.#options.send(to, { t: 'at', epoch, digest, runs: this.#options.runs() });
  }

  /** A peer spoke of an epoch that is not ours. */
  meet(peer: NodeId): void {
    if (this.#options.now() - (this.#told.get(peer) ?? -Infinity) >= TELL_EVERY_MS) this.tell(peer);
  }

  /** Members of our epoch that have not said that they are in it, or further. */
  get behind(): readonly NodeId[] {
    const { self, epoch, members } = this.#own ?? { self: '', epoch: 0, members: [] };
    return members.map(({ id }) => id).filter((id) => id !== self && (this.#claims.get(id)?.epoch ?? 0) < epoch);
  }

  /** Whether each other member began this epoch as this one did, state included; null for who has not said so yet. */
  get agreement(): Readonly<Record<NodeId, boolean | null>> {
    const { self, epoch, digest, members } = this.#own ?? { self: '', epoch: 0, digest: '', members: [] };
    const others = members.map(({ id }) => id).filter((id) => id !== self);
    const claimed = (id: NodeId): boolean | null => {
      const claim = this.#claims.get(id);
      return claim?.epoch === epoch ? claim.digest === digest : null;
    };
    return Object.fromEntries(others.map((id) => [id, claimed(id)]));
  }

  /**
   * Why nothing that the peer says counts. `stranger`: it is in this same epoch by number, and not by what it consists of: of another cluster, or
   * configured differently. `forgetful`: it takes part with another data folder than before.
   */
  doubtOf(peer: NodeId): 'stranger' | 'forgetful' | null {
    if (this.#strangers.has(peer)) return 'stranger';
    return this.#forgetful.has(peer) ? 'forgetful' : null;
  }

  /** Why a member that can be reached takes no part; null when it does, as far as is known. */
  absenceOf(peer: NodeId): string | null {
    const doubt = this.doubtOf(peer);
    if (doubt === 'stranger') return 'it is of another cluster, or configured differently';
    if (doubt === 'forgetful') return 'it came back with another data folder';
    return this.#claims.get(peer)?.runs === false ? 'its mechanism does not run' : null;
  }

  receive(from: NodeId, message: Extract<PeerMessage, { t: 'at' | 'want' | 'part' | 'life' | 'forgot' }>): void {
    const own = this.#own;
    if (own === null) return;
    switch (message.t) {
      case 'at':
        this.#claims.set(from, message);
        if (message.epoch < own.epoch) this.meet(from);
        // Its greeting may have come while the lane for the answer was not there.
        if (this.#forgetful.has(from)) this.#options.send(from, { t: 'forgot', epoch: own.epoch });
        if (message.epoch > own.epoch) this.#hear(own, from);
        return;
      case 'life':
        return message.epoch > own.epoch ? this.#keepLife(from, message) : this.#recognise(own, from, message);
      case 'forgot':
        if (message.epoch !== own.epoch || this.#strangers.has(from)) return;
        this.#reminders.add(from);
        if (isHonest(own, ({ id }) => this.#reminders.has(id))) this.#options.forgot(own.epoch);
        return;
      case 'want':
        return this.#serve(own, from, message.digest, message.offset);
      case 'part':
        return this.#take(from, message);
    }
  }

  #keepLife(from: NodeId, said: Life): void {
    const [first = said] = this.#livesAhead.get(from) ?? [];
    if (said.epoch >= first.epoch) this.#livesAhead.set(from, [said.epoch === first.epoch ? first : said, said]);
  }

  #recognise({ epoch, record, members }: OwnEpoch, from: NodeId, said: Life): void {
    if (said.epoch !== epoch || !members.some(({ id }) => id === from)) return;
    if (said.record !== record) return void this.#strangers.add(from);
    this.#strangers.delete(from);
    if (this.#options.lives.recognises(epoch, from, said.life)) return void this.#forgetful.delete(from);
    this.#forgetful.add(from);
    this.#options.send(from, { t: 'forgot', epoch });
  }

  /** A newcomer follows at once; a member first looks whether its own epoch ends by itself. */
  #hear(own: OwnEpoch, from: NodeId): void {
    if (own.epoch === 0) return this.#follow(own, from);
    if (this.#ahead.has(from)) return;
    this.#ahead.add(from);
    this.#options.later(() => {
      this.#ahead.delete(from);
      if (this.#own !== null) this.#follow(this.#own, from);
    }, GRACE_MS);
  }

  /** What was handed over could not be entered after all, and nobody tries again. */
  missed(): void {
    this.#adopted = null;
  }

  #follow(own: OwnEpoch, from: NodeId): void {
    const claim = this.#claims.get(from);
    if (claim === undefined || claim.epoch <= own.epoch) return;
    const { digest } = claim;
    if (this.#fetch?.digest === digest || this.#adopted === digest) return;
    if (isHonest(own, ({ id }) => !this.#strangers.has(id) && this.#claims.get(id)?.digest === digest))
      this.#ask(digest);
  }

  #ask(digest: string): void {
    const source = this.#sourceOf(digest);
    if (source === null) return void (this.#fetch = null);
    const fetch: Fetch = { digest, source, parts: [], length: 0, silentMs: 0 };
    this.#fetch = fetch;
    this.#want(fetch);
    this.#options.later(() => this.#look(fetch), LOOK_MS);
  }

  /** Somebody who vouches for it, and was not asked in vain if there is one. */
  #sourceOf(digest: string): NodeId | null {
    const vouching = [...this.#claims].filter(([id, claim]) => claim.digest === digest && !this.#useless.has(id));
    const sources = vouching.map(([id]) => id);
    const answering = sources.find((id) => !this.#silent.has(id));
    if (answering === undefined) this.#silent.clear();
    return answering ?? sources[0] ?? null;
  }

  #want({ source, digest, length }: Fetch): void {
    this.#options.send(source, { t: 'want', digest, offset: length });
  }

  #look(fetch: Fetch): void {
    if (this.#fetch !== fetch) return;
    fetch.silentMs += LOOK_MS;
    if (fetch.silentMs >= GIVE_UP_MS) {
      this.#silent.add(fetch.source);
      if (this.#sourceOf(fetch.digest) !== fetch.source) return this.#ask(fetch.digest);
      fetch.silentMs = 0;
    }
    if (fetch.silentMs % REMIND_MS === 0) this.#want(fetch);
    this.#options.later(() => this.#look(fetch), LOOK_MS);
  }

  #serve({ bytes, digest: ours }: OwnEpoch, to: NodeId, digest: string, offset: number): void {
    if (digest !== ours || offset >= bytes.length) return this.tell(to);
    const part = bytes.subarray(offset, offset + PART_BYTES);
    this.#options.send(to, { t: 'part', digest, offset, total: bytes.length, bytes: part });
  }

  #take(from: NodeId, { digest, offset, total, bytes }: Extract<PeerMessage, { t: 'part' }>): void {
    const fetch = this.#fetch;
    if (fetch === null || fetch.source !== from || fetch.digest !== digest || fetch.length !== offset) return;
    // As `serve` cuts it: whoever sends it byte by byte has us wait for ever.
    const isWhole = bytes.length > 0 && bytes.length === Math.min(PART_BYTES, total - offset);
    if (!isWhole || total > LIMITS.beginningBytes) return this.#blame(fetch);
    fetch.parts.push(bytes);
    fetch.length += bytes.length;
    fetch.silentMs = 0;
    if (fetch.length < total) return this.#want(fetch);
    const whole = concatBytes(fetch.parts);
    if (sha512Hex(whole) !== digest) return this.#blame(fetch);
    this.#fetch = null;
    this.#adopted = digest;
    void this.#options.adopt(from, whole).then((usable) => {
      // Everybody would send the same: what is wrong is here, and may pass.
      if (!usable) this.#tryAgain(digest);
    });
  }

  #tryAgain(digest: string): void {
    const again = (): void => {
      if (this.#adopted !== digest) return;
      this.#adopted = null;
      this.#ask(digest);
    };
    this.#options.later(again, this.#retryMs);
    this.#retryMs = Math.min(2 * this.#retryMs, LAST_RETRY_MS);
  }

  #blame({ source, digest }: Fetch): void {
    this.#useless.add(source);
    this.#ask(digest);
  }
}

/**
 * The beginning of an epoch as a peer tells it, once this node could work with it: what is durable is gone into after every restart. Null
 * for anything else, which is told to `emit`.
 */
export async function offeredBeginning(
  from: NodeId,
  bytes: Uint8Array,
  { self, plugin, admit }: Pick<NodeParts, 'self' | 'plugin' | 'admit'>,
  rehearsal: Pick<Rehearsal, 'check'>,
  emit: (event: NodeEvent) => void,
): Promise<Beginning | null> {
  let beginning: Beginning;
  try {
    beginning = decodeBeginning(bytes, `What ${from} sent`);
  } catch {
    const report = { culprit: from, kind: 'no-beginning', provable: false, proof: new Uint8Array() };
    emit({ type: 'evidence', node: self, report });
    return null;
  }
  const { epoch } = beginning;
  // Nothing runs here of an epoch without this node.
  if (!epoch.members.some(({ id }) => id === self)) return beginning;
  try {
    admit(epoch, null);
    await rehearsal.check(plugin(epoch.mechanism), epoch);
    return beginning;
  } catch (thrown) {
    emit({ type: 'node-failed', node: self, error: errorFrom(thrown) });
    return null;
  }
}
