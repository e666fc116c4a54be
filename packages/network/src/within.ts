/** What `answer` comes to, or what `late` does when so many milliseconds are over first. It is on the path of every request. */
export function within<T>(answer: Promise<T>, ms: number, late: () => T | Promise<never>): Promise<T> {
  return new Promise((resolve, reject) => {
    // Whole milliseconds: Node keeps one list for all timers of a length.
    const timer = setTimeout(() => resolve(late()), Math.max(1, Math.ceil(ms)));
    answer.then(
      (value) => {
        clearTimeout(timer);
        resolve(value);
      },
      (error: unknown) => {
        clearTimeout(timer);
        reject(error);
      },
    );
  });
}
