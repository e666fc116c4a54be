import { errorFrom, LIMITS, type HyperSyncError } from '@hypersync/base';
import type { HostedAgent } from './agent-table.ts';
import { copyPayload, isPayload } from './checks.ts';
import { handlerFailed } from './errors.ts';
import type { AgentMessage } from './types.ts';

/** Receives a request's reply, or as a string the reason why its handler failed. */
export type Respond = (outcome: Uint8Array | string) => void;

interface Delivery {
  readonly message: AgentMessage;
  readonly respond: Respond | undefined;
}

/** What a queued message counts in addition to its payload, so that empty messages are bounded too. */
export const MESSAGE_OVERHEAD_BYTES = 256;
const MAX_REASON_CHARS = 1000;

/** The bounded queues of a gateway's agents. An idle agent has no queue, so it costs nothing here. */
export class Mailboxes {
  readonly #queues = new Map<HostedAgent, Delivery[]>();
  readonly #onError: (error: HyperSyncError) => void;
  #bytes = 0;
  #isClosed = false;

  constructor(onError: (error: HyperSyncError) => void) {
    this.#onError = onError;
  }

  /** Queues a message, or returns false if a limit is reached. */
  offer(agent: HostedAgent, message: AgentMessage, respond?: Respond): boolean {
    const queue = this.#queues.get(agent);
    const bytes = this.#bytes + sizeOf(message);
    if (bytes > LIMITS.gatewayMailboxBytes || queue?.length === LIMITS.agentMailboxMessages) return false;
    this.#bytes = bytes;
    if (queue === undefined) void this.#drain(agent, [{ message, respond }]);
    else queue.push({ message, respond });
    return true;
  }

  close(): void {
    this.#isClosed = true;
  }

  async #drain(agent: HostedAgent, queue: Delivery[]): Promise<void> {
    this.#queues.set(agent, queue);
    // A handler never runs inside the sender's call.
    await Promise.resolve();
    const { handler } = agent;
    while (queue.length > 0 && !this.#isClosed) {
      const { message, respond } = queue[0]!;
      try {
        const returned = handler(message);
        const reply = returned === undefined ? returned : await returned;
        respond?.(copyPayload(isPayload(reply) ? reply : ''));
      } catch (thrown) {
        const reason = errorFrom(thrown).message.slice(0, MAX_REASON_CHARS);
        if (respond === undefined) this.#onError(handlerFailed(agent.id, reason));
        else respond(reason);
      }
      queue.shift();
      this.#bytes -= sizeOf(message);
    }
    this.#queues.delete(agent);
  }
}

const sizeOf = ({ payload }: AgentMessage): number => payload.length + MESSAGE_OVERHEAD_BYTES;
