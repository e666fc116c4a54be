/** @file Ends waits and iterations on an `AbortSignal`. */

/** Settles like `result`, or rejects with the signal's reason if that comes first. */
export function abortable<T>(result: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return result;
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort, { once: true });
    void result.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

/** Returns a signal that aborts with the first of these. Node.js has that function only from 20.3 on. */
export function anySignal(signals: AbortSignal[]): AbortSignal {
  if (typeof AbortSignal.any === 'function') return AbortSignal.any(signals);
  const controller = new AbortController();
  const check = (): void => {
    const first = signals.find(({ aborted }) => aborted);
    if (first === undefined) return;
    for (const signal of signals) signal.removeEventListener('abort', check);
    controller.abort(first.reason);
  };
  for (const signal of signals) signal.addEventListener('abort', check);
  check();
  return controller.signal;
}

/** Resolves after `ms`, or as soon as `signal` aborts. */
export function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted === true ? 0 : ms);
    signal?.addEventListener('abort', end);
  });
}

/** Starts a generator with a signal that also aborts on `return`, which would otherwise wait for the next item. */
export function endable<T>(
  start: (signal: AbortSignal) => AsyncGenerator<T, void>,
  signal: AbortSignal | undefined,
): AsyncGenerator<T, void> {
  const ended = new AbortController();
  const generator = start(signal === undefined ? ended.signal : anySignal([ended.signal, signal]));
  const finish = generator.return.bind(generator);
  generator.return = () => {
    ended.abort();
    return finish();
  };
  return generator;
}

/** Converts the items of a watch, and ends it when `signal` aborts. Unlike a generator, it can end while it waits. */
export function mapWatch<From, To>(
  source: AsyncIterableIterator<From>,
  convert: (item: From) => To,
  signal?: AbortSignal,
): AsyncIterableIterator<To> {
  const end = async (): Promise<IteratorResult<To>> => {
    signal?.removeEventListener('abort', abort);
    await source.return?.();
    return { done: true, value: undefined };
  };
  const abort = (): void => void end();
  if (signal?.aborted === true) abort();
  else signal?.addEventListener('abort', abort, { once: true });
  const watch: AsyncIterableIterator<To> & AsyncDisposable = {
    [Symbol.asyncIterator]() {
      return this;
    },
    [Symbol.asyncDispose]: async () => {
      await end();
    },
    async next() {
      try {
        const item = await source.next();
        return item.done === true ? await end() : { done: false, value: convert(item.value) };
      } catch (error) {
        await end();
        throw error;
      }
    },
    return: end,
  };
  return watch;
}
