import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { pickOptions } from '@hypersync/base/options';
import { decodePartResult, digestOfCommand, PART_BYTES, type Locator } from '@hypersync/state';
import { ChangeNotifier } from '../primitives/notifier.ts';
import { PROPOSE_OPTIONS, CommandOp, type Committed, type ProposeOptions } from '../requests/calls.ts';
import type { StoreHost } from './store-host.ts';

/** A command waits while this many parts are undecided, which keeps the mechanism's queues short for other writes. */
const PARTS_IN_FLIGHT = 8;
/** How long a command without a timeout of its own waits for its turn. */
const QUEUE_MS = 30_000;
/** Parts are lost only if the history is compacted and cleaned before they are joined. */
const ATTEMPTS = 3;

/** Proposes commands that exceed the size of a proposal, so that no mechanism has to carry a larger one. */
export class LargeCommands {
  readonly #node: StoreHost;
  readonly #released = new ChangeNotifier();
  #partsInFlight = 0;

  constructor(node: StoreHost) {
    this.#node = node;
  }

  /**
   * Proposes the parts, and then the command that joins them. Only that last command has an effect. Without a timeout
   * in `options`, each of the two steps has the node's default.
   *
   * @throws The errors of `Node.propose`.
   */
  async propose(whole: CommandOp, options: ProposeOptions, isProposal = false): Promise<Committed> {
    const { value: encoded, request } = whole;
    const deadline = options.timeoutMs === undefined ? null : performance.now() + options.timeoutMs;
    const digest = digestOfCommand(encoded);
    for (let attempt = 1; ; attempt++) {
      const parts = await this.#proposeParts(split(encoded), deadline);
      const join = new CommandOp({ type: 'join', parts, digest }, { request, isProposal });
      try {
        return await this.#node.propose(join, { ...pickOptions(options, PROPOSE_OPTIONS), ...timeoutUntil(deadline) });
      } catch (thrown) {
        const isLost = isHyperSyncError(thrown) && thrown.details['reason'] === 'part-missing';
        // Under the caller's session, another attempt would only fetch the same refusal.
        if (!isLost || attempt === ATTEMPTS || options.session !== undefined) throw thrown;
      }
    }
  }

  async #proposeParts(parts: readonly Uint8Array[], deadline: number | null): Promise<Locator[]> {
    const { timeoutMs = QUEUE_MS } = timeoutUntil(deadline);
    if (!(await this.#released.until(() => this.#tryAcquire(parts.length), timeoutMs)))
      throw new HyperSyncError(codes.requestTimeout, 'The request timed out behind other large requests.');
    try {
      const proposeOne = async (bytes: Uint8Array): Promise<Locator> => {
        const { answer } = await this.#node.propose(new CommandOp({ type: 'part', bytes }), timeoutUntil(deadline));
        return decodePartResult(answer);
      };
      return await Promise.all(parts.map(proposeOne));
    } finally {
      this.#partsInFlight -= parts.length;
      this.#released.notify();
    }
  }

  #tryAcquire(parts: number): boolean {
    if (this.#partsInFlight >= PARTS_IN_FLIGHT) return false;
    this.#partsInFlight += parts;
    return true;
  }
}

/** Parts of equal size fill a mechanism's blocks better than full ones and a remainder. */
function split(encoded: Uint8Array): Uint8Array[] {
  const count = Math.ceil(encoded.length / PART_BYTES);
  const size = Math.ceil(encoded.length / count);
  return Array.from({ length: count }, (_, i) => encoded.subarray(i * size, (i + 1) * size));
}

function timeoutUntil(deadline: number | null): { readonly timeoutMs?: number } {
  return deadline === null ? {} : { timeoutMs: Math.max(1, Math.ceil(deadline - performance.now())) };
}
