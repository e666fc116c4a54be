import type { Client, Lock } from '../src/index.ts';

export interface DelayedContender {
  readonly delayMs: number;
  readonly blockingLease: number;
  readonly acquired: Promise<Lock>;
}

/** Asks for a lock, and resolves once it has to wait for a former holder. It fails if it gets the lock at once. */
export function delayedContender(client: Client, name: string, ttlSeconds = 30): Promise<DelayedContender> {
  return new Promise((resolve, reject) => {
    const onDelay = (delayMs: number, blockingLease: number): void => resolve({ delayMs, blockingLease, acquired });
    const acquired = client.lock(name, { ttlSeconds, onDelay });
    acquired.then(() => reject(new Error('The contender did not wait for the former holder.')), reject);
  });
}
