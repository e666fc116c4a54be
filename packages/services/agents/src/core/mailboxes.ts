import { errorFrom, LIMITS, type HyperSyncError } from '@hypersync/base';
import type { Delivery, HostedAgent, Respond } from './agent-table.ts';
import { copyPayload } from './checks.ts';
import { handlerFailed } from './errors.ts';
import type { AgentMessage, Payload } from './types.ts';

/**
 * The bytes that a queued message counts in addition to its payload, so that the number of empty messages is bounded
 * too.
 */
const MESSAGE_OVERHEAD_BYTES = 256;
const MAX_REASON_CHARS = 1000;

/** The bounded message queues of a gateway's messaging agents. */
export class Mailboxes {
  readonly #woken: HostedAgent[] = [];
  readonly #onError: (error: HyperSyncError) => void;
  #bytes = 0;
  #isClosed = false;

  constructor(onError: (error: HyperSyncError) => void) {
    this.#onError = onError;
  }

  /** Queues a message, or returns false if a limit is reached. */
  offer(agent: HostedAgent, message: AgentMessage, respond?: Respond): boolean {
    const queue = agent.mailbox;
    const bytes = this.#bytes + sizeOf(message);
    if (bytes > LIMITS.gatewayMailboxBytes || queue?.length === LIMITS.agentMailboxMessages) return false;
    this.#bytes = bytes;
    if (queue === null) this.#wake(agent, { message, respond });
    else queue.push({ message, respond });
    return true;
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Creates an agent's queue. Its handler starts in a microtask, so that it never runs inside the sender's call. */
  #wake(agent: HostedAgent, delivery: Delivery): void {
    agent.mailbox = [delivery];
    if (this.#woken.push(agent) > 1) return;
    queueMicrotask(() => {
      for (const woken of this.#woken.splice(0)) this.#drain(woken);
    });
  }

  /** Handles an agent's messages until none is left or a handler has to be awaited. */
  #drain(agent: HostedAgent): void {
    const queue = agent.mailbox!;
    while (queue.length > 0 && !this.#isClosed) {
      const running = this.#handle(agent, queue[0]!);
      if (running !== undefined) {
        void running.then(() => {
          this.#dequeue(queue);
          this.#drain(agent);
        });
        return;
      }
      this.#dequeue(queue);
    }
    agent.mailbox = null;
  }

  #dequeue(queue: Delivery[]): void {
    this.#bytes -= sizeOf(queue.shift()!.message);
  }

  /** Runs a handler. The common case, a synchronous handler that has nothing to reply, needs no promise. */
  #handle({ id, handler }: HostedAgent, { message, respond }: Delivery): Promise<void> | undefined {
    let returned: unknown;
    try {
      returned = handler(message);
      if (returned === undefined && respond === undefined) return undefined;
    } catch (thrown) {
      returned = Promise.reject(thrown);
    }
    return Promise.resolve(returned)
      .then((reply) => respond?.({ kind: 'reply', payload: copyPayload((reply ?? '') as Payload) }))
      .catch((thrown: unknown) => {
        const reason = errorFrom(thrown).message.slice(0, MAX_REASON_CHARS);
        if (respond === undefined) this.#onError(handlerFailed(id, reason));
        else respond({ kind: 'failure', reason });
      });
  }
}

/** Returns what a message counts toward the limit of a queue. */
export const sizeOf = ({ payload }: Pick<AgentMessage, 'payload'>): number => payload.length + MESSAGE_OVERHEAD_BYTES;
