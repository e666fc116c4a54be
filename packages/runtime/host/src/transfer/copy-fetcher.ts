import { errorFrom, LIMITS, sha512Hex, type HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId } from '@hypersync/interface';
import type { PrefetchStatus } from '../epoch/messages/prefetch.ts';
import { COPY_EXPIRY_MS, NO_BASE } from './copy-server.ts';
import { applyDelta } from './delta.ts';
import { Download } from './download.ts';
import { readerOfCalls, STATE_LIMITS, type PartCall } from './part-calls.ts';

const onDeltaFailed = bestEffortErrorHandler('Fetching the latest changes to the state');

/** A member's state at some time, in the form in which a genesis would contain it. */
interface StateCopy {
  readonly id: string;
  readonly bytes: Uint8Array;
}

/** The download of a copy or a genesis. If the node has an earlier copy, only the difference is transferred. */
interface Fetch {
  readonly target: string;
  readonly download: Download;
}

interface Source {
  readonly id: NodeId;
  readonly call: PartCall;
  copy: StateCopy | null;
  fetch: Fetch | null;
  /** Why the download has stopped, until that has been reported. */
  error: HyperSyncError | null;
  expiry?: NodeJS.Timeout;
}

/**
 * Fetches copies of the state into the memory of a node that is about to be added, one for each coordinator. A copy
 * only shortens the download of the genesis, whose digest decides from which state the node starts.
 */
export class CopyFetcher {
  readonly #sources = new Map<NodeId, Source>();

  /** The members of whose state this node has a copy. */
  get sources(): readonly NodeId[] {
    return [...this.#sources].flatMap(([id, { copy }]) => (copy === null ? [] : id));
  }

  /**
   * Starts to fetch a coordinator's copy, or returns the progress of that download. After a failure, it throws the
   * error once and starts another attempt.
   */
  request(from: NodeId, id: string, call: PartCall): PrefetchStatus {
    const source = this.#sourceOf(from, call);
    const { copy, error } = source;
    if (copy?.id === id) return { phase: 'done', bytes: copy.bytes.length, totalBytes: copy.bytes.length };
    if (source.fetch?.target !== id) {
      source.fetch = createFetch(id);
      void this.#run(source, source.fetch);
    } else if (error !== null) {
      void this.#run(source, source.fetch);
      throw error;
    }
    const held = copy?.bytes.length ?? 0;
    const { bytes, totalBytes } = source.fetch.download.progress;
    return { phase: 'fetching', bytes: held + bytes, totalBytes: held + totalBytes };
  }

  /** Builds a genesis from a member's copy and its delta, and drops all copies. Resolves to null if that fails. */
  async fetchGenesis(from: NodeId, digest: string): Promise<Uint8Array | null> {
    const source = this.#sources.get(from);
    if (source === undefined) return null;
    source.fetch = createFetch(digest);
    try {
      const bytes = await finish(source, source.fetch);
      return bytes !== null && sha512Hex(bytes) === digest ? bytes : null;
    } catch (thrown) {
      onDeltaFailed(thrown);
      return null;
    } finally {
      this.clear();
    }
  }

  clear(): void {
    for (const source of this.#sources.values()) {
      clearTimeout(source.expiry);
      source.fetch = null;
    }
    this.#sources.clear();
  }

  /** Returns what this node has of a member's state, and keeps it for a while longer. */
  #sourceOf(from: NodeId, call: PartCall): Source {
    const source = this.#sources.get(from) ?? { id: from, call, copy: null, fetch: null, error: null };
    clearTimeout(source.expiry);
    source.expiry = setTimeout(() => this.#sources.delete(from), COPY_EXPIRY_MS).unref();
    this.#sources.set(from, source);
    return source;
  }

  async #run(source: Source, fetch: Fetch): Promise<void> {
    source.error = null;
    try {
      const bytes = await finish(source, fetch);
      if (source.fetch !== fetch) return;
      // Without a result, the member no longer has the base, so the next request fetches everything.
      source.copy = bytes === null ? null : { id: fetch.target, bytes };
      source.fetch = null;
    } catch (thrown) {
      if (source.fetch === fetch) source.error = errorFrom(thrown);
    }
  }
}

/**
 * Creates an unverified download. A copy has no digest, so only the genesis that is built from the copy can be
 * verified.
 */
function createFetch(target: string): Fetch {
  return { target, download: new Download({ ...STATE_LIMITS, isIntact: () => true }) };
}

/** Resolves to the target, or to null if the member does not provide it or another fetch has replaced this one. */
async function finish(source: Source, fetch: Fetch): Promise<Uint8Array | null> {
  const { id, call, copy: base } = source;
  const read = readerOfCalls(call, { target: fetch.target, base: base?.id ?? NO_BASE }, () => source.fetch === fetch);
  const transfer = await fetch.download.from(id, read);
  if (transfer.kind !== 'done') return null;
  return base === null ? transfer.content : applyDelta(base.bytes, transfer.content, LIMITS.beginningBytes);
}
