/** @file The program of the rollout's pod: `node main.mjs STATEFULSET`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../https.ts';
import { Rollout } from '../rollout.ts';

const BUSY_MS = 1000;
const IDLE_MS = 2000;

// The first process of a container has no default action for a signal.
process.once('SIGTERM', () => process.exit(0));

const rollout = new Rollout(process.argv[2]!);
for (let last = ''; ;) {
  const { kind, message } = await rollout
    .step()
    .catch((thrown: unknown) => ({ kind: 'waiting', message: `Retrying: ${messageOf(thrown)}` }));
  if (message !== last) console.log(message);
  last = message;
  await sleep(kind === 'done' || kind === 'blocked' ? IDLE_MS : BUSY_MS);
}
