import { errorFrom, sha512Hex, type HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId } from '@hypersync/interface';
import type { PrefetchStatus } from '../epoch/messages/prefetch.ts';
import { CopyDownload, type PartCall, type StateCopy } from './copy-download.ts';
import { COPY_EXPIRY_MS } from './copy-server.ts';

const onDeltaFailed = bestEffortErrorHandler('Fetching the latest changes to the state');

interface Source {
  readonly call: PartCall;
  copy: StateCopy | null;
  download: CopyDownload | null;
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

  /** Starts to fetch a coordinator's copy, or reports on that. After it has reported a failure, it tries again. */
  request(from: NodeId, id: string, call: PartCall): PrefetchStatus {
    const source = this.#sourceOf(from, call);
    const { copy, error } = source;
    if (copy?.id === id) return { phase: 'done', bytes: copy.bytes.length, totalBytes: copy.bytes.length };
    if (source.download?.target !== id) {
      source.download = new CopyDownload(id, copy, call);
      void this.#run(source, source.download);
    } else if (error !== null) {
      void this.#run(source, source.download);
      throw error;
    }
    return { phase: 'fetching', ...source.download.progress };
  }

  /** Builds a genesis from a member's copy and its delta, and drops all copies. Resolves to null if that fails. */
  async fetchGenesis(from: NodeId, digest: string): Promise<Uint8Array | null> {
    const source = this.#sources.get(from);
    if (source === undefined) return null;
    source.download = null;
    try {
      const bytes = await new CopyDownload(digest, source.copy, source.call).run();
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
      source.download = null;
    }
    this.#sources.clear();
  }

  /** Returns what this node has of a member's state, and keeps it for a while longer. */
  #sourceOf(from: NodeId, call: PartCall): Source {
    const source = this.#sources.get(from) ?? { call, copy: null, download: null, error: null };
    clearTimeout(source.expiry);
    source.expiry = setTimeout(() => this.#sources.delete(from), COPY_EXPIRY_MS).unref();
    this.#sources.set(from, source);
    return source;
  }

  async #run(source: Source, download: CopyDownload): Promise<void> {
    source.error = null;
    try {
      const bytes = await download.run(() => source.download === download);
      if (source.download !== download) return;
      // Without a result, the member no longer has the base, so the next request fetches everything.
      source.copy = bytes === null ? null : { id: download.target, bytes };
      source.download = null;
    } catch (thrown) {
      if (source.download === download) source.error = errorFrom(thrown);
    }
  }
}
