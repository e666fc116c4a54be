import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startServer } from './federation-agents.ts';
import { NodeHost } from '../harness/nodes.ts';

const PATIENT = { timeout: 40_000, interval: 50 };
/** Appends the agent and the token to the file `$0` for as long as that exists. */
const STEP = 'while [ -e "$0" ]; do echo "$1 $HYPERSYNC_FENCING_TOKEN" >>"$0"; sleep 0.05; done';
/** Notes the PID of its watchdog, and runs the step in another process group and in another session. */
const JOB = 'echo $PPID >"$1.watchdog"; timeout 600 sh -c "$0" "$@" & setsid sh -c "$0" "$@" & wait';

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

it(
  'the commands of two leaderships never overlap through restores, deleted keys and killed watchdogs',
  { tags: ['slow'] },
  async () => {
    const [config = ''] = await host.configure('cluster', { ids: ['n1'] });
    const { api } = (await host.serve(config)).first;
    // The commands find the API through the file.
    writeFileSync(config, readFileSync(config, 'utf8').replace(/(?<=^ +api_address: ).*/m, `"${new URL(api).host}"`));
    const hypersync = async (...args: string[]) => {
      const result = await host.hypersync(...args);
      expect(result, args.join(' ')).toMatchObject({ code: 0 });
      return result.json;
    };
    const admin = (...args: string[]) => hypersync(...args, '--config', config);
    const early = join(host.folder, 'early');
    const late = join(host.folder, 'late');
    await admin('propose', 'color', 'blue');
    await admin('snapshot', 'save', early);

    const file = join(host.folder, 'acts');
    writeFileSync(file, '');
    onTestFinished(() => rmSync(file));
    const acts = () =>
      [...readFileSync(file, 'utf8').matchAll(/^(\w+) (\d+)\n/gm)].map(([, node = '', token]) => ({
        node,
        token: Number(token),
      }));
    const cluster = ['--env', 'jobs', '--node-config', config];
    const pids = new Map<string, number>();
    for (const node of ['a', 'b']) {
      const flags = [...cluster, '--node-id', node, '--lease-ttl', '5s', '--listen', '127.0.0.1:0', '--output', 'json'];
      const agent = await startServer(host, ['run', ...flags, '--', 'sh', '-c', JOB, STEP, file, node], {});
      pids.set(node, agent.process.pid!);
    }

    /** Waits for several more acts above a token, among which those of an earlier leadership would show. */
    async function actingAbove(token: number) {
      const from = acts().length;
      await expect
        .poll(
          () =>
            acts()
              .slice(from)
              .filter((act) => act.token > token).length,
          PATIENT,
        )
        .toBeGreaterThan(10);
      const tokens = acts().map((act) => act.token);
      expect(acts().filter((act, i) => act.token < (tokens[i - 1] ?? 0))).toEqual([]);
      return acts().at(-1)!;
    }
    let leader = await actingAbove(0);

    async function whilePaused(fault: () => Promise<unknown>) {
      const pid = pids.get(leader.node)!;
      process.kill(pid, 'SIGSTOP');
      await fault();
      leader = await actingAbove(leader.token);
      process.kill(pid, 'SIGCONT');
      await expect
        .poll(() => hypersync('federation', 'status', ...cluster), PATIENT)
        .toMatchObject({ environments: [{ leader: leader.node, activePeers: 2 }] });
    }

    await admin('snapshot', 'save', late);
    await admin('snapshot', 'restore', late);
    expect(await actingAbove(0)).toEqual(leader);

    await whilePaused(() => admin('delete', '--prefix', 'federation/'));
    await whilePaused(() => admin('snapshot', 'restore', early, '--exact'));

    const other = leader.node === 'a' ? 'b' : 'a';
    await hypersync('federation', 'switchover', '--to', other, ...cluster);
    leader = await actingAbove(leader.token);
    expect(leader.node).toBe(other);

    const killWatchdog = () => process.kill(Number(readFileSync(`${file}.watchdog`, 'utf8')), 'SIGKILL');
    killWatchdog();
    leader = await actingAbove(leader.token);

    // The pause keeps the agent from reacting between the two kills.
    process.kill(pids.get(leader.node)!, 'SIGSTOP');
    killWatchdog();
    process.kill(pids.get(leader.node)!, 'SIGKILL');
    expect((await actingAbove(leader.token)).node).not.toBe(leader.node);
  },
);
