import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { JobQueue } from '../../packages/examples/src/job-queue/queue.ts';
import { eventually } from '../world/member.ts';
import { inServedCluster } from '../world/served-cluster.ts';

const OUTAGE_MS = 60_000;

it('the job queue keeps every job through a killed leader, an outage of a minute and a migration', () =>
  inServedCluster({ mechanisms: ['raft', 'paxos'] }, async ({ members }) => {
    const addresses = members.map(({ clientAddress }) => clientAddress);
    const clients = members.map((member, i) =>
      member.connect({ addresses: [...addresses.slice(i), ...addresses.slice(0, i)], timeoutMs: 30_000 }),
    );
    const client = clients[0]!;
    const stop = new AbortController();
    using _stop = { [Symbol.dispose]: () => stop.abort() };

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
      await Promise.race([failure, eventually(() => expect(hasAdvanced()).toBe(true))]);
    };
    await progress();

    const { leader } = await client.status();
    await members.find(({ id }) => id === leader)!.kill();
    await progress();

    // One member stays up without a quorum for half of the outage, and then none answers.
    for (const member of members.filter(({ id }) => id !== leader)) {
      await member.kill();
      await sleep(OUTAGE_MS / 2);
    }
    expect(reports.outages).toBeGreaterThan(reports.recoveries);
    for (const member of members) await member.start();
    await progress();

    await eventually(async () => expect((await client.planMigration({ mechanism: 'paxos' })).problem).toBeNull());
    await client.migrate({ mechanism: 'paxos' });
    await eventually(async () => expect((await client.status()).mechanism.id).toBe('paxos'));
    await progress();

    enough.abort();
    await producing;
    await eventually(async () => expect((await client.kv.count({ prefix: 'mail/jobs/' })).count).toBe(0));
    stop.abort();
    await failure;
    const { entries } = await client.kv.list({ prefix: 'mail/results/' });
    expect(entries.map(({ value }) => value.json())).toEqual(added.map((id) => 2 * id));
    expect(entries.filter(({ version }) => version !== 1)).toEqual([]);
  }));
