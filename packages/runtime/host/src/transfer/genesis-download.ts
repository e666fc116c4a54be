import { LIMITS, sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerMessage } from '../epoch/peer-messages.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import type { CopyFetcher } from './copy-fetcher.ts';
import { Download } from './download.ts';
import type { TransferProgress } from './progress.ts';
import type { TransferPeers } from './links.ts';
import { PartRequests, POLL_MS } from './part-requests.ts';

type GenesisPart = Extract<PeerMessage, { t: 'part' }>;

const PART_BYTES = 256 * 1024;

export interface GenesisDownloadDeps {
  readonly peers: TransferPeers;
  /** Returns the peers that have announced a genesis. */
  readonly sourcesOf: (digest: string) => readonly NodeId[];
  /** The copies of the state that this node has fetched before it was added. */
  readonly copies: Pick<CopyFetcher, 'sources' | 'fetchGenesis'>;
  /** Receives the encoded genesis, which has the wanted digest. */
  readonly onDone: (from: NodeId, genesis: Uint8Array) => void;
}

/** Returns the answer to a request for a genesis, or null if the offset is beyond its end. */
export function genesisPart(genesis: Uint8Array, digest: string, offset: number): GenesisPart | null {
  const bytes = genesis.subarray(offset, offset + PART_BYTES);
  return bytes.length === 0 ? null : { t: 'part', digest, offset, total: genesis.length, bytes };
}

/** Downloads one genesis at a time, from the peers that announce it, until it has arrived or is cancelled. */
export class GenesisDownload {
  readonly #deps: GenesisDownloadDeps;
  readonly #requests: PartRequests;
  readonly #cancellations = new ChangeNotifier();
  /** Peers that sent data other than what they announced. They are not asked again before `cancel`. */
  readonly #faulty = new Set<NodeId>();
  #current: { readonly download: Download; readonly controller: AbortController } | null = null;

  constructor(deps: GenesisDownloadDeps) {
    this.#deps = deps;
    this.#requests = new PartRequests(deps.peers);
  }

  /** Null unless parts of a genesis are arriving. */
  get progress(): TransferProgress | null {
    const progress = this.#current?.download.progress;
    return progress === undefined || progress.totalBytes === 0 ? null : progress;
  }

  /** Replaces the download in progress. */
  async start(digest: string): Promise<void> {
    const isIntact = (genesis: Uint8Array): boolean => sha512Hex(genesis) === digest;
    const download = new Download({ size: { atMost: LIMITS.beginningBytes }, minPartBytes: PART_BYTES, isIntact });
    const controller = new AbortController();
    this.#stop();
    this.#current = { download, controller };
    const found = (await this.#fetchDelta(digest)) ?? (await this.#fetchWhole(digest, download, controller.signal));
    if (found === null || controller.signal.aborted) return;
    this.#current = null;
    this.#deps.onDone(found.from, found.genesis);
  }

  cancel(): void {
    this.#stop();
    this.#faulty.clear();
  }

  receive(from: NodeId, part: GenesisPart): void {
    this.#requests.receive(from, part.digest, part.offset, part);
  }

  #stop(): void {
    this.#current?.controller.abort();
    this.#current = null;
    this.#cancellations.notify();
  }

  /** Fetches only what a genesis adds to this node's copy of a member's state, if it has one. */
  async #fetchDelta(digest: string): Promise<Fetched | null> {
    const { copies, sourcesOf } = this.#deps;
    const from = copies.sources.find((id) => sourcesOf(digest).includes(id));
    const genesis = from === undefined ? null : await copies.fetchGenesis(from, digest);
    return from === undefined || genesis === null ? null : { from, genesis };
  }

  /** Tries the sources in turn until one delivers the genesis. Returns null if the signal aborts first. */
  async #fetchWhole(digest: string, download: Download, signal: AbortSignal): Promise<Fetched | null> {
    while (!signal.aborted) {
      for (const from of this.#deps.sourcesOf(digest)) {
        if (this.#faulty.has(from) || !this.#deps.peers.connected().includes(from)) continue;
        const transfer = await download.from(from, (offset) =>
          this.#requests.request(from, { t: 'want', digest, offset }, signal),
        );
        if (transfer.kind === 'done') return { from, genesis: transfer.content };
        if (transfer.kind !== 'silent') this.#faulty.add(from);
      }
      await this.#cancellations.until(() => signal.aborted, POLL_MS);
    }
    return null;
  }
}

interface Fetched {
  readonly from: NodeId;
  readonly genesis: Uint8Array;
}
