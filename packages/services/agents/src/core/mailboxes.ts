import { AsyncLocalStorage } from 'node:async_hooks';
import { errorFrom, LIMITS, type HyperSyncError } from '@hypersync/base';
import type { HostedAgent, Mailbox } from './agent-table.ts';
import { copyPayload } from './checks.ts';
import type { Delivery } from './delivery.ts';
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
  /** What has become of the messages that were offered. */
  readonly outcomes = { handled: 0, failed: 0, expired: 0, abandoned: 0, refused: 0 };
  /** Each mailbox either waits for its handler to start or for it to finish. */
  readonly #woken: Mailbox[] = [];
  readonly #running = new Map<Mailbox, { readonly since: number }>();
  /** Tells which handler, if any, the current code runs for. */
  readonly #turn = new AsyncLocalStorage<{ readonly mailbox: Mailbox; readonly delivery: Delivery }>();
  readonly #onError: (error: HyperSyncError) => void;
  #messages = 0;
  #bytes = 0;

  constructor(onError: (error: HyperSyncError) => void) {
    this.#onError = onError;
  }

  get areDrained(): boolean {
    return this.#woken.length === 0 && this.#running.keys().every(isDrained);
  }

  /** The agent whose unfinished handler has made the current call, if one has. */
  get callingAgent(): HostedAgent | undefined {
    const turn = this.#turn.getStore();
    return turn !== undefined && turn.mailbox.queue[0] === turn.delivery ? turn.mailbox.agent : undefined;
  }

  busyAgents(): HostedAgent[] {
    return [...this.#running.keys(), ...this.#woken].map(({ agent }) => agent);
  }

  /** Expired requests are dropped first, because they take no room from a new message. */
  measure(): { readonly messages: number; readonly bytes: number; readonly longestHandlerMs: number } {
    for (const mailbox of this.#running.keys()) this.#dropExpired(mailbox);
    const now = performance.now();
    const oldest = this.#running.values().reduce((least, { since }) => Math.min(least, since), now);
    return { messages: this.#messages, bytes: this.#bytes, longestHandlerMs: now - oldest };
  }

  /** Queues a message, or returns false if a limit is reached. */
  offer(agent: HostedAgent, delivery: Delivery): boolean {
    const { mailbox } = agent;
    const size = sizeOf(delivery.message);
    const hasRoom = (): boolean =>
      mailbox?.queue.length !== LIMITS.agentMailboxMessages && fits((mailbox?.bytes ?? 0) + size, this.#bytes + size);
    if (mailbox !== null && !hasRoom()) this.#dropExpired(mailbox);
    if (!hasRoom()) {
      this.outcomes.refused++;
      return false;
    }
    if (mailbox === null) this.#wake({ agent, queue: [delivery], bytes: size });
    else {
      mailbox.queue.push(delivery);
      mailbox.bytes += size;
    }
    this.#messages++;
    this.#bytes += size;
    return true;
  }

  /** Lets the next messages pass the calling handler, which would otherwise wait for its own end. */
  passCallingHandler(): void {
    const turn = this.#turn.getStore();
    if (turn !== undefined) this.#endTurn(turn.mailbox, turn.delivery);
  }

  /**
   * Discards an agent's messages, and aborts its handler. Returns how many were lost, which excludes the requests that
   * had expired.
   */
  abandon(agent: HostedAgent, reason: HyperSyncError): number {
    const { mailbox } = agent;
    if (mailbox === null) return 0;
    agent.mailbox = null;
    this.#running.delete(mailbox);
    this.#messages -= mailbox.queue.length;
    this.#bytes -= mailbox.bytes;
    const discarded = mailbox.queue.splice(0);
    const lost = discarded.filter(({ isExpired }) => !isExpired).length;
    this.outcomes.abandoned += lost;
    this.outcomes.expired += discarded.slice(1).filter(({ isExpired }) => isExpired).length;
    discarded[0]?.abort(reason);
    return lost;
  }

  /** Gives an agent its mailbox. Its handler starts in a microtask, so that it never runs inside the sender's call. */
  #wake(mailbox: Mailbox): void {
    mailbox.agent.mailbox = mailbox;
    if (this.#woken.push(mailbox) === 1)
      queueMicrotask(() => {
        for (const woken of this.#woken.splice(0)) this.#work(woken);
      });
  }

  /** Handles an agent's messages until none is left or a handler has to be awaited. */
  #work(mailbox: Mailbox): void {
    while (mailbox.queue.length > 0) {
      if (this.#start(mailbox, mailbox.queue[0]!) === 'running') {
        this.#running.set(mailbox, { since: performance.now() });
        return;
      }
      this.#dequeue(mailbox);
    }
    mailbox.agent.mailbox = null;
  }

  #endTurn(mailbox: Mailbox, delivery: Delivery): void {
    if (mailbox.queue[0] !== delivery) return;
    this.#running.delete(mailbox);
    this.#dequeue(mailbox);
    this.#work(mailbox);
  }

  /** Frees the space of the expired requests that wait behind the first message, whose handler may be running. */
  #dropExpired(mailbox: Mailbox): void {
    for (let place = mailbox.queue.length - 1; place > 0; place--) {
      if (!mailbox.queue[place]!.isExpired) continue;
      this.#release(mailbox, mailbox.queue.splice(place, 1)[0]!);
      this.outcomes.expired++;
    }
  }

  #dequeue(mailbox: Mailbox): void {
    this.#release(mailbox, mailbox.queue.shift()!);
  }

  #release(mailbox: Mailbox, { message }: Delivery): void {
    const size = sizeOf(message);
    mailbox.bytes -= size;
    this.#messages--;
    this.#bytes -= size;
  }

  /** Starts a handler. The common case, a synchronous handler that has nothing to reply, needs no promise. */
  #start(mailbox: Mailbox, delivery: Delivery): 'done' | 'running' {
    const { message, caller } = delivery;
    if (caller !== undefined && delivery.isExpired) {
      this.outcomes.expired++;
      return 'done';
    }
    let returned: unknown;
    try {
      returned = this.#turn.run({ mailbox, delivery }, mailbox.agent.handler, message);
    } catch (thrown) {
      returned = Promise.reject(thrown);
    }
    if (returned === undefined && caller === undefined) {
      this.outcomes.handled++;
      return 'done';
    }
    void this.#finish(mailbox, delivery, returned);
    return 'running';
  }

  /** Waits for a handler and passes its outcome on. The message has left the mailbox before its caller resumes. */
  async #finish(mailbox: Mailbox, delivery: Delivery, returned: unknown): Promise<void> {
    const { message, caller } = delivery;
    try {
      const reply = await returned;
      caller?.respond({ kind: 'reply', payload: copyPayload((reply ?? '') as Payload) });
      this.outcomes.handled++;
    } catch (thrown) {
      this.outcomes.failed++;
      // A handler that gives up when it is told to is no news, and its caller must see a timeout.
      if (delivery.isAborted) return;
      const reason = errorFrom(thrown).message.slice(0, MAX_REASON_CHARS);
      if (caller === undefined) this.#onError(handlerFailed(message.to, reason));
      else caller.respond({ kind: 'failure', reason });
    } finally {
      delivery.finish();
      this.#endTurn(mailbox, delivery);
    }
  }
}

/** Whether nothing in a mailbox is worth waiting for. Nobody waits for an expired request, even if it has started. */
export const isDrained = (mailbox: Mailbox | null): boolean =>
  mailbox?.queue.every(({ isExpired }) => isExpired) ?? true;

/**
 * Whether one mailbox may hold `own` bytes while all hold `total`. Backlogs share half of the buffer, and each may be
 * only a third as large as what is left of that half, so a share shrinks as more handlers hang. The other half is kept
 * for mailboxes that hold no more than the largest message.
 */
function fits(own: number, total: number): boolean {
  if (own <= LIMITS.agentPayloadBytes + MESSAGE_OVERHEAD_BYTES) return total <= LIMITS.gatewayMailboxBytes;
  return 3 * own <= LIMITS.gatewayMailboxBytes / 2 - total;
}

/** Returns what a message counts toward the limit of a queue. */
export const sizeOf = ({ payload }: Pick<AgentMessage, 'payload'>): number => payload.length + MESSAGE_OVERHEAD_BYTES;
