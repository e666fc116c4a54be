import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { json, expectExit, type Chain } from './chain.ts';
import { WORK_DIR } from './work-dir.ts';
import { startServer } from './programs.ts';
import type { Progress } from './progress.ts';

const NODES = ['a', 'b', 'c'];

/** Runs three node processes with mutual TLS, writes a value, kills the leader and migrates to paxos. */
export async function realCluster(progress: Progress, chain: Chain, root: string): Promise<void> {
  const processes = new Map<string, ChildProcess>();
  const apis = new Map<string, string>();
  const ask = async (node: string, path: string, body?: object): Promise<Record<string, unknown>> => {
    const posted = body && { method: 'POST', headers: JSON_HEADERS, body: JSON.stringify(body) };
    const answer = await fetch(`http://${apis.get(node)}${path}`, { signal: AbortSignal.timeout(60_000), ...posted });
    const said = (await answer.json()) as Record<string, unknown>;
    if (!answer.ok) throw new Error(`${node}: ${JSON.stringify(said)}`);
    return said;
  };
  const colorAt = async (node: string): Promise<string> =>
    JSON.stringify(((await ask(node, '/v1/values/color'))['values'] as readonly string[])[0]);
  /** Polls a node until it reports a leader, since an election may be in progress. */
  const leading = async (node: string): Promise<string> => {
    for (;;) {
      const { leader } = await ask(node, '/v1/cluster');
      if (typeof leader === 'string') return leader;
    }
  };

  await progress.step('run a three-process cluster with mutual TLS and separate data directories', async (note) => {
    const addresses = await Promise.all(NODES.map(async (node) => `${node}=127.0.0.1:${await freePort()}`));
    const certs = ['certs', '--nodes', addresses.join(), '--mechanism', 'raft', '--out', join(WORK_DIR, 'cluster')];
    json(expectExit('hypersync certs', await chain.runtime(root, ...certs), 0));
    for (const node of NODES) apis.set(node, `127.0.0.1:${await freePort()}`);
    const started = NODES.map(async (node) => {
      const config = join(WORK_DIR, 'cluster', node, 'node.yaml');
      const args = [
        'serve',
        '--config',
        config,
        '--data-dir',
        join(WORK_DIR, 'data', node),
        '--api-address',
        apis.get(node)!,
      ];
      processes.set(node, await startServer(join(root, 'current/runtime/runtime.mjs'), args, /is running raft/));
    });
    await Promise.all(started);
    await ask('a', '/v1/proposals', { key: 'color', value: 'blue', timeoutMs: 30_000 });
    note(`node a wrote color = "blue"; node c reads ${await colorAt('c')}`);
  });
  await progress.step('kill the leader and keep writing', async (note) => {
    const leader = await leading('a');
    processes.get(leader)!.kill('SIGKILL');
    const [one, other] = NODES.filter((node) => node !== leader) as [string, string];
    const start = performance.now();
    await ask(one, '/v1/proposals', { key: 'color', value: 'green', timeoutMs: 30_000 });
    note(
      `killed node ${leader}; node ${one} committed a write after ${Math.round(performance.now() - start)} ms; node ${other} reads ${await colorAt(other)}`,
    );
    apis.delete(leader);
  });
  await progress.step('migrate the running cluster from raft to paxos', async (note) => {
    const [one, other] = [...apis.keys()] as [string, string];
    await ask(one, '/v1/cluster/migration', { mechanism: 'paxos' });
    const { mechanism, epoch } = await ask(one, '/v1/cluster');
    note(
      `epoch ${String(epoch)} runs ${(mechanism as { id: string }).id}; node ${other} still reads ${await colorAt(other)}`,
    );
  });
  for (const child of processes.values()) child.kill('SIGTERM');
}

const JSON_HEADERS = { 'content-type': 'application/json' };
