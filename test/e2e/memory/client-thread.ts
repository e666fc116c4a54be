import { Worker } from 'node:worker_threads';
import type { Answer, Order, Results } from './client-thread.worker.ts';
import type { ListenerClient, Target } from './listeners.ts';

export type ThreadClient = Pick<ListenerClient, 'name' | 'put' | 'list'> & Disposable;

/**
 * Runs clients on an event loop of their own. A large write over HTTP/2 needs a turn of its client's loop for each
 * flow-control window, and on a busy machine one turn of the loop that makes a flood takes seconds.
 */
export class ClientThread implements AsyncDisposable {
  readonly #worker = new Worker(new URL('client-thread.worker.ts', import.meta.url), { execArgv: [] });
  readonly #pending = new Map<number, (answer: Answer) => void>();
  #crash: Error | null = null;
  #lastId = 0;

  constructor() {
    this.#worker.on('message', (answer: Answer) => this.#pending.get(answer.id)?.(answer));
    this.#worker.on('error', (crash: Error) => {
      this.#crash = crash;
      for (const [id, settle] of this.#pending) settle({ id, failure: { text: String(crash.stack) } });
    });
  }

  /** Like `clientsOf`. */
  async clientsOf(target: Target): Promise<ThreadClient[]> {
    const opened = await this.#ask({ type: 'open', target });
    return opened.map(({ client, name }) => ({
      name,
      put: (key, bytes, previous) => this.#ask({ type: 'put', client, key, bytes, previous }),
      list: (prefix) => this.#ask({ type: 'list', client, prefix }),
      [Symbol.dispose]: () => void this.#send({ type: 'close', client }),
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker.terminate();
  }

  /** Returns the ID that the answer will have. */
  #send(order: Order): number {
    this.#worker.postMessage({ id: ++this.#lastId, order }, []);
    return this.#lastId;
  }

  async #ask<T extends Order>(order: T): Promise<Results[T['type']]> {
    if (this.#crash !== null) throw this.#crash;
    const id = this.#send(order);
    const answer = await new Promise<Answer>((resolve) => this.#pending.set(id, resolve));
    this.#pending.delete(id);
    if ('failure' in answer) throw Object.assign(new Error(answer.failure.text), { code: answer.failure.code });
    return answer.result as Results[T['type']];
  }
}
