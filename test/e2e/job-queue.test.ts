import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { connectToAll } from '../../packages/examples/src/cluster.ts';
import { JobQueue } from '../../packages/examples/src/job-queue/queue.ts';
import { NodeHost } from './harness/nodes.ts';

const OUTAGE_MS = 60_000;
const PATIENCE = { timeout: 90_000, interval: 200 };

it(
  'the job queue keeps every job through a killed leader, an outage of a minute and a migration',
  { timeout: 600_000 },
  async () => {
    const host = await NodeHost.create();
    onTestFinished(() => host.remove());
    const configurations = await host.configure('jobs', { role: 'admin' });
    const nodes = await Promise.all(configurations.map((path) => host.serve(path)));
    const clients = [...connectToAll(dirname(dirname(configurations[0]!))).values()];
    const [client] = clients;
    const stop = new AbortController();
    onTestFinished(async () => {
      stop.abort();
      await Promise.all(clients.map(async (one) => one.close()));
    });

    const reports = { outages: 0, recoveries: 0 };
    const options = { ttlSeconds: 10, onOutage: () => reports.outages++, onRecovery: () => reports.recoveries++ };
    const [producer, ...workers] = clients.map((one) => new JobQueue(one, 'mail', options));
    const added: number[] = [];
    const enough = new AbortController();
    const producing = (async () => {
      for (let id = 0; !enough.signal.aborted; id++) {
        await producer!.add(String(id).padStart(5, '0'), id, stop.signal);
        added.push(id);
        await sleep(100);
      }
    })();
    let runs = 0;
    const working = workers.map((worker) =>
      worker.work(async ({ payload }) => {
        await sleep(100);
        runs++;
        return 2 * payload.json<number>();
      }, stop.signal),
    );
    // A worker or producer that gives up must fail the test with its own error.
    const failure = Promise.all([producing, ...working]);
    const progress = async () => {
      const [addedBefore, runsBefore] = [added.length, runs];
      const hasAdvanced = () => added.length > addedBefore + 5 && runs > runsBefore + 5;
      await Promise.race([failure, expect.poll(hasAdvanced, PATIENCE).toBe(true)]);
    };
    await progress();

    const leaderId = async () => (await client!.status()).leader;
    await expect.poll(leaderId, PATIENCE).toBeTruthy();
    const leader = ['n1', 'n2', 'n3'].indexOf((await leaderId())!);
    await nodes[leader]!.end('SIGKILL');
    await progress();

    // One member stays up without a quorum for half of the outage, and then none answers.
    const [first, last] = nodes.filter((_, i) => i !== leader);
    await first!.end('SIGKILL');
    await sleep(OUTAGE_MS / 2);
    await last!.end('SIGKILL');
    await sleep(OUTAGE_MS / 2);
    expect(reports.outages).toBeGreaterThan(reports.recoveries);
    await Promise.all(configurations.map((path) => host.serve(path)));
    await progress();

    const problem = async () => (await client!.planMigration({ mechanism: 'paxos' })).problem;
    await expect.poll(problem, PATIENCE).toBeNull();
    await client!.migrate({ mechanism: 'paxos' });
    await expect.poll(async () => (await client!.status()).mechanism.id, PATIENCE).toBe('paxos');
    await progress();

    enough.abort();
    await producing;
    await expect.poll(async () => (await client!.kv.count({ prefix: 'mail/jobs/' })).count, PATIENCE).toBe(0);
    stop.abort();
    await failure;
    const { entries } = await client!.kv.list({ prefix: 'mail/results/' });
    expect(entries.map(({ value }) => value.json())).toEqual(added.map((id) => 2 * id));
    expect(entries.filter(({ version }) => version !== 1)).toEqual([]);
  },
);
