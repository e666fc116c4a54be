import { isHyperSyncError } from '@hypersync/base';
import { CommandOp, type Committed, type ProposeOptions } from '../requests/calls.ts';
import { digestOfCommand, PART_BYTES } from '../store/command-parts.ts';
import type { Locator } from '../store/record.ts';
import { decodePartResult } from '../store/responses.ts';
import type { StoreHost } from './store-host.ts';

/** Commands whose parts are being proposed or joined. Together they stay within what the store remembers. */
const MAX_IN_FLIGHT = 4;
/** The parts of one command that are proposed at once, which keeps the mechanism's queues short for other writes. */
const PARTS_IN_FLIGHT = 2;
/** Parts are lost only if the history is compacted and cleaned before they are joined. */
const ATTEMPTS = 3;

/** Proposes commands that exceed the size of a proposal, so that no mechanism has to carry a larger one. */
export class LargeCommands {
  readonly #node: StoreHost;
  #inFlight = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(node: StoreHost) {
    this.#node = node;
  }

  /**
   * The command takes effect at once, with the last of several proposals. Each of them has the timeout of `options`.
   * @throws The errors of `Node.propose`.
   */
  async propose(encoded: Uint8Array, options: ProposeOptions): Promise<Committed> {
    if (this.#inFlight < MAX_IN_FLIGHT) this.#inFlight++;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await this.#attempt(encoded, options, ATTEMPTS);
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#inFlight--;
      else next();
    }
  }

  async #attempt(encoded: Uint8Array, options: ProposeOptions, attempts: number): Promise<Committed> {
    const parts = await this.#proposeParts(encoded, options);
    try {
      return await this.#node.propose(
        new CommandOp({ type: 'join', parts, digest: digestOfCommand(encoded) }),
        options,
      );
    } catch (thrown) {
      const isLost = isHyperSyncError(thrown) && thrown.details['reason'] === 'part-missing';
      // Under the caller's session, another attempt would only fetch the same refusal.
      if (!isLost || attempts === 1 || options.session !== undefined) throw thrown;
      return this.#attempt(encoded, options, attempts - 1);
    }
  }

  async #proposeParts(encoded: Uint8Array, { timeoutMs }: ProposeOptions): Promise<Locator[]> {
    const options = timeoutMs === undefined ? {} : { timeoutMs };
    const locators: Locator[] = [];
    for (let at = 0; at < encoded.length;) {
      const proposals: Promise<Committed>[] = [];
      for (; at < encoded.length && proposals.length < PARTS_IN_FLIGHT; at += PART_BYTES) {
        const bytes = encoded.subarray(at, at + PART_BYTES);
        proposals.push(this.#node.propose(new CommandOp({ type: 'part', bytes }), options));
      }
      for (const { answer } of await Promise.all(proposals)) locators.push(decodePartResult(answer));
    }
    return locators;
  }
}
