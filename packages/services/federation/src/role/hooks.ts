import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Log } from '../protocol/log.ts';

/** A function that runs after a change of role. The role waits for a promise that it returns. */
export type Hook<Event> = (event: Event) => unknown;

export interface HookOptions {
  /** How long the role waits for the hook before it goes on without it, in ms. @default 30000 */
  readonly timeoutMs?: number | undefined;
}

const DEFAULT_TIMEOUT_MS = 30_000;

/**
 * The hooks of one kind, which run one after another. A hook that fails or times out is logged, and the next hook runs.
 */
export class Hooks<Event> {
  readonly #kind: string;
  readonly #log: Log;
  readonly #hooks = new Set<{ readonly hook: Hook<Event>; readonly timeoutMs: number }>();

  constructor(kind: string, log: Log) {
    this.#kind = kind;
    this.#log = log;
  }

  /** Adds a hook, and returns a function that removes it. */
  add(hook: Hook<Event>, { timeoutMs = DEFAULT_TIMEOUT_MS }: HookOptions = {}): () => void {
    if (typeof hook !== 'function')
      throw new HyperSyncError(codes.invalidArgument, `A ${this.#kind} hook must be a function.`, {
        hint: 'Pass the function itself, without calling it.',
      });
    const entry = { hook, timeoutMs };
    this.#hooks.add(entry);
    return () => void this.#hooks.delete(entry);
  }

  /** Runs the hooks, and never rejects. Once `signal` aborts, it stops waiting and skips the remaining ones. */
  async run(event: Event, signal?: AbortSignal): Promise<void> {
    for (const { hook, timeoutMs } of this.#hooks) {
      if (signal?.aborted === true) return;
      const abandoned = Promise.withResolvers<void>();
      const abandon = (): void => abandoned.resolve();
      const timer = setTimeout(() => {
        this.#log('warn', 'A role hook timed out.', { hook: this.#kind, timeoutMs });
        abandon();
      }, timeoutMs);
      signal?.addEventListener('abort', abandon, { once: true });
      await Promise.race([this.#call(hook, event), abandoned.promise]);
      clearTimeout(timer);
      signal?.removeEventListener('abort', abandon);
    }
  }

  async #call(hook: Hook<Event>, event: Event): Promise<void> {
    try {
      await hook(event);
    } catch (error) {
      this.#log('error', 'A role hook failed.', { hook: this.#kind, error: errorFrom(error).message });
    }
  }
}
