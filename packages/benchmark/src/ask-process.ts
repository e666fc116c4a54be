import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';

/**
 * Sends one request to a forked process and returns its `{ answer }`. Rejects if the process exits. Calls must not
 * overlap.
 */
export async function askProcess(child: ChildProcess, question: object): Promise<unknown> {
  child.send(question);
  // Aborting removes the listener that has lost the race. `Promise.race` handles that listener's rejection.
  const gone = new AbortController();
  const died = once(child, 'exit', { signal: gone.signal }).then(() => {
    throw new TypeError(`${child.spawnargs.join(' ')} has died`);
  });
  const answered = once(child, 'message', { signal: gone.signal });
  try {
    const [message] = (await Promise.race([answered, died])) as [{ readonly answer: unknown }];
    return message.answer;
  } finally {
    gone.abort();
  }
}
