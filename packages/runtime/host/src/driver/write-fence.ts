import type { Descriptor, Input } from '@hypersync/interface';
import type { OutcomeListener } from './outcome-listener.ts';

/** Keeps clients' writes from a mechanism for a time. They are rejected as retryable, so their callers wait. */
export class WriteFence {
  /** While it is set, writes are refused even if nothing holds the fence. */
  isClosed = false;
  readonly #api: NonNullable<Descriptor['api']>;
  #holders = 0;
  #pending = 0;
  #onIdle: PromiseWithResolvers<void> | null = null;

  constructor({ api = {} }: Pick<Descriptor, 'api'>) {
    this.#api = api;
  }

  /** Refuses writes until every result of this method has been disposed. */
  hold(): Disposable {
    const held = new DisposableStack();
    this.#holders++;
    held.defer(() => {
      this.#holders--;
    });
    return held;
  }

  /** Resolves when every write that was let through has its outcome. */
  async idle(): Promise<void> {
    if (this.#pending === 0) return;
    this.#onIdle ??= Promise.withResolvers();
    await this.#onIdle.promise;
  }

  /** Returns the listener with which to submit the input, or null if it must be refused. */
  admit(input: Input, listener: OutcomeListener): OutcomeListener | null {
    if (!this.#isWrite(input)) return listener;
    if (this.isClosed || this.#holders > 0) return null;
    this.#pending++;
    return {
      resolve: (outcome) => {
        this.#onAnswered();
        listener.resolve(outcome);
      },
    };
  }

  #onAnswered(): void {
    this.#pending--;
    if (this.#pending > 0) return;
    this.#onIdle?.resolve();
    this.#onIdle = null;
  }

  #isWrite(input: Input): boolean {
    if (input.t !== 'request') return input.t === 'propose';
    const { request } = input;
    if (request.type === 'call') return this.#api[request.name]?.access !== 'read';
    return request.type === 'delete' || request.type === 'import';
  }
}
