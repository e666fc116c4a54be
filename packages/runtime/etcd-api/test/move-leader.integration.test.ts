import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { startRunning } from '../../api/test/running.ts';
import { idOf } from '../src/backend.ts';
import { openEtcdApi } from '../src/index.ts';

/** A busy machine can exceed etcdctl's defaults of 2 and 5 seconds. */
const PATIENT = ['--dial-timeout=60s', '--command-timeout=60s'];

it.each(['raft', 'paxos', 'pbft'])(
  'etcdctl moves the leader of %s to a member, and to nothing else',
  async (mechanism) => {
    await using opened = new AsyncDisposableStack();
    const { nodes } = opened.use(await startRunning({ mechanisms: [mechanism], nodes: 4 }));
    const apis = await Promise.all(
      nodes.map((node) => openEtcdApi({ node, listen: '127.0.0.1:0', insecure: true, tokens: null })),
    );
    for (const api of apis) opened.defer(() => api.close({ drainMs: 0 }));
    const isHealthy = (): boolean => nodes.every(({ health }) => health.ready && health.mayStillFail === 1);
    await expect.poll(isHealthy, { timeout: 30_000 }).toBe(true);
    const flags = [`--endpoints=${apis.map(({ address }) => address).join()}`, ...PATIENT];
    const moveTo = (id: string) => promisify(execFile)('etcdctl', [...flags, 'move-leader', idOf(id).toString(16)]);

    const target = nodes.findLast(({ id, leader }) => id !== leader)!.id;
    expect((await moveTo(target)).stdout).toContain('Leadership transferred');
    await expect.poll(() => nodes.every(({ leader }) => leader === target)).toBe(true);
    await expect(moveTo('stranger')).rejects.toThrow('etcdserver: bad leader transferee');
  },
);
