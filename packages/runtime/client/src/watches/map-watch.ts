/** Converts the items of a watch. Unlike a generator, the result can end while it waits. */
export function mapWatch<From, To>(
  source: AsyncIterableIterator<From>,
  convert: (item: From) => To,
): AsyncIterableIterator<To> {
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    async next() {
      const item = await source.next();
      return item.done === true ? item : { done: false, value: convert(item.value) };
    },
    async return() {
      await source.return?.();
      return { done: true, value: undefined };
    },
  };
}
