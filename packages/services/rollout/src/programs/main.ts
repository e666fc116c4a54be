/** @file The program of the rollout's pod: `node main.mjs STATEFULSET`. */
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../https.ts';
import { Rollout } from '../rollout.ts';

const BUSY_MS = 1000;
const IDLE_MS = 2000;
/** Every request of a step has a timeout of seconds, so a step that takes this long is stuck. */
const STUCK_MS = 300_000;
const PROBE_PORT = 8080;

// The first process of a container has no default action for a signal.
process.once('SIGTERM', () => process.exit(0));

let last = { kind: 'error', message: '', at: performance.now() };

// A rollout that is blocked still works, so only an error makes it unready.
createServer(({ url }, response) => {
  const isFine = performance.now() - last.at < STUCK_MS && (url === '/livez' || last.kind !== 'error');
  response.writeHead(isFine ? 200 : 503).end();
}).listen(PROBE_PORT);

const rollout = new Rollout(process.argv[2]!);
for (;;) {
  const { kind, message } = await rollout
    .step()
    .catch((thrown: unknown) => ({ kind: 'error', message: `Retrying: ${messageOf(thrown)}` }));
  if (message !== last.message) console.log(message);
  last = { kind, message, at: performance.now() };
  await sleep(kind === 'done' || kind === 'blocked' ? IDLE_MS : BUSY_MS);
}
