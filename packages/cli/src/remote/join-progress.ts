import type { Migration } from '@hypersync/api/rest';
import { formatSize, isHyperSyncError } from '@hypersync/base';
import { plain } from '../report.ts';
import type { Remote } from './remote.ts';

type JoinProgress = NonNullable<Migration['joining']>[number];

const POLL_MS = 2000;
/** How long the rest of a migration may take after the new members have caught up. */
const FINISH_MS = 60_000;

/** Describes how much of the state a new member has fetched. */
export function describeJoining({ id, bytes, totalBytes }: JoinProgress): string {
  const amount = totalBytes === 0 ? '' : `: ${formatSize(bytes)} of ${formatSize(totalBytes)}`;
  return `Node "${plain(id)}" is fetching the state${amount}.`;
}

/** Prints how far the new members of a migration are, until it is disposed of. */
export class JoinMonitor {
  readonly #remote: Remote;
  readonly #note: (text: string) => void;
  readonly #timer = setTimeout(() => void this.#poll(), POLL_MS);
  #seenAt = Number.NEGATIVE_INFINITY;
  #lines: readonly string[] = [];
  #isDisposed = false;

  constructor(remote: Remote, note: (text: string) => void) {
    this.#remote = remote;
    this.#note = note;
  }

  /** Whether the node has recently waited for new members. The node gives up by itself if they stall. */
  get isWorking(): boolean {
    return performance.now() - this.#seenAt < FINISH_MS;
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    clearTimeout(this.#timer);
  }

  async #poll(): Promise<void> {
    const lines = (await this.#read()).map(describeJoining);
    if (this.#isDisposed) return;
    if (lines.length > 0) this.#seenAt = performance.now();
    for (const line of lines) if (!this.#lines.includes(line)) this.#note(line);
    this.#lines = lines;
    this.#timer.refresh();
  }

  async #read(): Promise<readonly JoinProgress[]> {
    try {
      const { joining = [] } = await this.#remote.call('getMigration');
      return joining;
    } catch (thrown) {
      // The request for the migration reports what is wrong with the node.
      if (isHyperSyncError(thrown)) return [];
      throw thrown;
    }
  }
}
