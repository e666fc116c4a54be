// A producer adds five jobs. The first worker dies with a job in hand, and a second one finishes all five.
import { runExample } from '../cluster.ts';
import { JobQueue } from './queue.ts';

await runExample(async (clients) => {
  const [producer, doomed, survivor] = [...clients.values()];
  const options = { ttlSeconds: 5 };
  // Results are kept, so each run uses a queue of its own.
  const name = `squares/${Date.now()}`;
  const queue = new JobQueue(producer!, name, options);
  const ids = ['1', '2', '3', '4', '5'];
  for (const id of ids) await queue.add(id, { number: Number(id) });

  const crash = new AbortController();
  await new JobQueue(doomed!, name, options).work(async ({ id }) => {
    console.log(`the first worker dies during job ${id}`);
    // Like a process that is killed, a closed client leaves its lease to expire.
    doomed!.close();
    crash.abort();
    return 'never stored';
  }, crash.signal);

  const stop = new AbortController();
  const working = new JobQueue(survivor!, name, options).work(
    async ({ payload }) => payload.json<{ number: number }>().number ** 2,
    stop.signal,
  );
  for (const id of ids) console.log(`job ${id}: ${(await queue.result(id)).text()}`);
  stop.abort();
  await working;
});
