import { concatBytes, LIMITS, sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerMessage } from '../epoch/peer-messages.ts';
import type { CopyFetcher } from './copy-fetcher.ts';
import type { TransferProgress } from './progress.ts';
import { Silence } from './silence.ts';

type Part = Extract<PeerMessage, { t: 'part' }>;

const PART_BYTES = 256 * 1024;
const POLL_MS = 1_000;
/** After this long without a byte, the request is repeated. After `GIVE_UP_MS`, another peer is asked. */
const RESEND_MS = 3_000;
const GIVE_UP_MS = 10_000;

export interface GenesisDownloadDeps {
  readonly send: (to: NodeId, message: PeerMessage) => void;
  /** Returns a number that changes while a large message from the peer is arriving. */
  readonly progress: (from: NodeId) => number;
  /** Returns the peers that have announced a genesis. */
  readonly sourcesOf: (digest: string) => readonly NodeId[];
  /** The copies of the state that this node has fetched before it was added. */
  readonly copies: Pick<CopyFetcher, 'sources' | 'fetchGenesis'>;
  /** Receives the encoded genesis, which has the wanted digest. */
  readonly onDone: (from: NodeId, genesis: Uint8Array) => void;
}

/** The transfer from one peer, which may continue that from another. */
interface Fetch {
  readonly digest: string;
  /** Null while no peer is left to ask. */
  readonly source: NodeId | null;
  readonly parts: Uint8Array[];
  length: number;
  total: number;
  /** The bytes that came from other peers, which may be to blame for a wrong digest. */
  readonly inherited: number;
  silence: Silence;
}

/** Returns the answer to a request for a genesis, or null if the offset is beyond its end. */
export function genesisPart(genesis: Uint8Array, digest: string, offset: number): Part | null {
  const bytes = genesis.subarray(offset, offset + PART_BYTES);
  return bytes.length === 0 ? null : { t: 'part', digest, offset, total: genesis.length, bytes };
}

/** Downloads one genesis at a time. It changes its source after silence or bad data, and continues where it was. */
export class GenesisDownload {
  readonly #deps: GenesisDownloadDeps;
  /** Peers that sent data other than what they announced. They are not asked again before `cancel`. */
  readonly #badSources = new Set<NodeId>();
  /** Peers that did not answer. Others are asked first. */
  readonly #unresponsive = new Set<NodeId>();
  #fetch: Fetch | null = null;

  constructor(deps: GenesisDownloadDeps) {
    this.#deps = deps;
  }

  /** Null unless parts of a genesis are arriving. */
  get progress(): TransferProgress | null {
    const { length = 0, total = 0 } = this.#fetch ?? {};
    return total === 0 ? null : { bytes: length, totalBytes: total };
  }

  /** Replaces the download in progress. */
  start(digest: string): void {
    const announcers = this.#deps.sourcesOf(digest);
    const copied = this.#deps.copies.sources.find((id) => announcers.includes(id));
    if (copied === undefined) this.#startFetch(digest);
    else void this.#fetchDelta(copied, digest);
  }

  cancel(): void {
    this.#fetch = null;
    this.#badSources.clear();
    this.#unresponsive.clear();
  }

  receive(from: NodeId, { digest, offset, total, bytes }: Part): void {
    const fetch = this.#fetch;
    if (fetch?.source !== from || fetch.digest !== digest || fetch.length !== offset) return;
    // Require full-sized chunks. Otherwise a peer could stall the download indefinitely by sending single bytes.
    const isWhole = bytes.length > 0 && bytes.length === Math.min(PART_BYTES, total - offset);
    if (!isWhole || total > LIMITS.beginningBytes) return this.#rejectSource(from, digest);
    fetch.parts.push(bytes);
    fetch.length += bytes.length;
    fetch.total = total;
    fetch.silence = this.#silenceOf(from);
    if (fetch.length < total) return this.#requestChunk(fetch);
    const whole = concatBytes(fetch.parts);
    if (sha512Hex(whole) !== digest)
      return fetch.inherited > 0 ? this.#startFetch(digest, from) : this.#rejectSource(from, digest);
    this.#fetch = null;
    this.#deps.onDone(from, whole);
  }

  /** A faulty peer may have sent more than the genesis holds. The next source then only announces itself. */
  onAnnouncement(from: NodeId, digest: string): void {
    const fetch = this.#fetch;
    if (fetch?.source !== from || fetch.digest !== digest || fetch.silence.ms < RESEND_MS) return;
    if (fetch.inherited > 0 && fetch.inherited === fetch.length) this.#startFetch(digest, from);
  }

  /** Fetches only what a genesis adds to this node's copy of a member's state. If that fails, it fetches everything. */
  async #fetchDelta(source: NodeId, digest: string): Promise<void> {
    const fetch = (this.#fetch = this.#createFetch(digest, null));
    const genesis = await this.#deps.copies.fetchGenesis(source, digest);
    if (this.#fetch !== fetch) return;
    this.#fetch = null;
    if (genesis === null) this.#startFetch(digest);
    else this.#deps.onDone(source, genesis);
  }

  #startFetch(digest: string, source = this.#chooseSource(digest), earlier?: Fetch): void {
    const fetch = (this.#fetch = this.#createFetch(digest, source, earlier));
    this.#requestChunk(fetch);
    this.#pollLater(fetch);
  }

  #createFetch(digest: string, source: NodeId | null, earlier?: Fetch): Fetch {
    const { parts = [], length = 0, total = 0 } = earlier ?? {};
    return { digest, source, parts, length, total, inherited: length, silence: this.#silenceOf(source) };
  }

  #chooseSource(digest: string): NodeId | null {
    const sources = this.#deps.sourcesOf(digest).filter((id) => !this.#badSources.has(id));
    const answering = sources.find((id) => !this.#unresponsive.has(id));
    if (answering === undefined) this.#unresponsive.clear();
    return answering ?? sources[0] ?? null;
  }

  #silenceOf(source: NodeId | null): Silence {
    return new Silence(() => (source === null ? 0 : this.#deps.progress(source)));
  }

  #requestChunk({ source, digest, length }: Fetch): void {
    if (source !== null) this.#deps.send(source, { t: 'want', digest, offset: length });
  }

  #pollLater(fetch: Fetch): void {
    setTimeout(() => this.#fetch === fetch && this.#poll(fetch), POLL_MS).unref();
  }

  #poll(fetch: Fetch): void {
    if (fetch.source === null) return this.#startFetch(fetch.digest);
    fetch.silence.poll(POLL_MS);
    if (fetch.silence.ms >= GIVE_UP_MS) {
      this.#unresponsive.add(fetch.source);
      const source = this.#chooseSource(fetch.digest);
      if (source !== fetch.source) return this.#startFetch(fetch.digest, source, source === null ? undefined : fetch);
      fetch.silence.ms = 0;
      this.#requestChunk(fetch);
    }
    if (fetch.silence.hasCompleted(RESEND_MS)) this.#requestChunk(fetch);
    this.#pollLater(fetch);
  }

  #rejectSource(source: NodeId, digest: string): void {
    this.#badSources.add(source);
    this.#startFetch(digest);
  }
}
