import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { freePort } from '../../packages/network/src/primitives/free-port.ts';
import { json, mustEnd, type Chain } from './chain.ts';
import { PLACE } from './place.ts';
import { startServer } from './programs.ts';
import type { Stage } from './stage.ts';

const NODES = ['a', 'b', 'c'];

/** Three processes of the installed runtime that know each other by certificates: written to, one killed, moved to paxos. */
export async function realCluster(stage: Stage, chain: Chain, root: string): Promise<void> {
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
  /** Whom that one follows; an election may be under way. */
  const leading = async (node: string): Promise<string> => {
    for (;;) {
      const { leader } = await ask(node, '/v1/cluster');
      if (typeof leader === 'string') return leader;
    }
  };

  await stage.step('three processes of it agree over mutual TLS, each with a disk of its own', async (note) => {
    const addresses = await Promise.all(NODES.map(async (node) => `${node}=127.0.0.1:${await freePort()}`));
    const certs = ['certs', '--nodes', addresses.join(), '--mechanism', 'raft', '--out', join(PLACE, 'cluster')];
    json(mustEnd('hypersync certs', await chain.runtime(root, ...certs), 0));
    for (const node of NODES) apis.set(node, `127.0.0.1:${await freePort()}`);
    const started = NODES.map(async (node) => {
      const config = join(PLACE, 'cluster', node, 'node.yaml');
      const args = [
        'serve',
        '--config',
        config,
        '--data-dir',
        join(PLACE, 'data', node),
        '--api-address',
        apis.get(node)!,
      ];
      processes.set(node, await startServer(join(root, 'current/runtime/runtime.mjs'), args, /serves raft/));
    });
    await Promise.all(started);
    await ask('a', '/v1/proposals', { key: 'color', value: 'blue', timeoutMs: 30_000 });
    note(`a wrote color = "blue"; c reads ${await colorAt('c')}`);
  });
  await stage.step('the leader is killed; the others go on', async (note) => {
    const leader = await leading('a');
    processes.get(leader)!.kill('SIGKILL');
    const [one, other] = NODES.filter((node) => node !== leader) as [string, string];
    const start = performance.now();
    await ask(one, '/v1/proposals', { key: 'color', value: 'green', timeoutMs: 30_000 });
    note(
      `${leader} is gone; ${one} wrote again after ${Math.round(performance.now() - start)} ms, ${other} reads ${await colorAt(other)}`,
    );
    apis.delete(leader);
  });
  await stage.step('the running cluster moves from raft to paxos', async (note) => {
    const [one, other] = [...apis.keys()] as [string, string];
    await ask(one, '/v1/cluster/migration', { mechanism: 'paxos' });
    const { mechanism, epoch } = await ask(one, '/v1/cluster');
    note(
      `epoch ${String(epoch)} is one of ${(mechanism as { id: string }).id}; ${other} still reads ${await colorAt(other)}`,
    );
  });
  for (const child of processes.values()) child.kill('SIGTERM');
}

const JSON_HEADERS = { 'content-type': 'application/json' };
