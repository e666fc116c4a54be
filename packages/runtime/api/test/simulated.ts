/** @file What the tests of the API and of the CLI share on the simulated cluster. */
import { request, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { aroundAll, beforeEach } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import { inServedCluster, type ServedCluster, type ServedOptions } from '../../../../test/world/served-cluster.ts';
import { ask, type Answered, type Asking, type Sent } from './running.ts';

/**
 * Runs the tests of the current suite on one simulated cluster, which `setUp` receives. Simulations take turns, so
 * these tests cannot start another.
 */
export function shareCluster(
  options: ServedOptions,
  setUp: (cluster: ServedCluster, opened: AsyncDisposableStack) => unknown,
): void {
  aroundAll((runSuite) =>
    inServedCluster(options, async (cluster) => {
      await using opened = new AsyncDisposableStack();
      await setUp(cluster, opened);
      await runSuite();
    }),
  );
  // The error of a test does not pass through the simulation, which would name the seed.
  beforeEach(({ onTestFailed }) =>
    onTestFailed(({ task }) => {
      for (const error of task.result?.errors ?? []) error.message = `seed ${options.seed ?? SEED}: ${error.message}`;
    }),
  );
}

/** Sends a request without `fetch`, whose timers would outlive a simulation. */
export function open(url: string, { method, headers, body }: Sent): Promise<IncomingMessage> {
  const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) };
  return new Promise((resolve, reject) => {
    request(url, { method, headers: { ...headers, ...length }, agent: false }, resolve)
      .on('error', reject)
      .end(body);
  });
}

/** Does what `ask` does, in a simulation. */
export function askAt(address: string, path: string, asking: Asking = {}): Promise<Answered> {
  return ask({ address }, path, asking, async (url, sent) => {
    const response = await open(url, sent);
    const headers = new Headers(response.headers as Record<string, string>);
    return { status: response.statusCode!, headers, text: () => text(response) };
  });
}
