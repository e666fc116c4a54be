// @module-tag slow
import { once } from 'node:events';
import { readFileSync, renameSync } from 'node:fs';
import { createServer } from 'node:net';
import { fixedClock, systemClock } from '@hypersync/base';
import { freePort } from '@hypersync/network';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { nodeStatus, type DescribedNode } from '../../src/service/node-status.ts';
import { programWith } from '../program.ts';
import { FakeSystem } from './fake-system.ts';

const host = hostWith('raft');
const RUNNING = /READY=1 .*STATUS=Node "n1" is running raft \S+, epoch 1; leader "n1"; quorum, 1 of 1 members up/;
let system: FakeSystem;
let nodes: string;

beforeEach(async () => {
  system = new FakeSystem();
  system.program('systemd-notify', `echo "$@" >>${system.write('/told')}`);
  nodes = `n1=127.0.0.1:${await freePort()}`;
});

async function certify(out: string, days = 0): Promise<void> {
  const clock = fixedClock(systemClock.now() + days * 86_400_000);
  const argv = ['certs', '--nodes', nodes, '--mechanism', 'raft', '--out', `${system.root}/${out}`];
  expect(await programWith({ clock }, null, ...argv)).toMatchObject({ code: 0 });
}

/** Runs a node as a service until the test ends. */
function serve(...flags: readonly string[]): { told: () => string; journal: () => string } {
  const stop = new AbortController();
  let journal = '';
  const ended = programWith(
    {
      env: { NOTIFY_SOCKET: '@', PATH: system.path, CONSENSUS_API_ADDRESS: 'off', CONSENSUS_CLIENT_ADDRESS: 'off' },
      systemRoot: system.root,
      hasJournal: true,
      stderr: { write: (text) => void (journal += text) },
      interrupted: stop.signal,
    },
    host,
    'serve',
    '--config',
    `${system.root}/cluster/n1/node.yaml`,
    ...flags,
  );
  onTestFinished(async () => {
    stop.abort();
    await ended;
  });
  return { told: () => readFileSync(`${system.root}/told`, 'utf8'), journal: () => journal };
}

it.each(['bind', 'client', 'api', 'etcd'])('a service waits for the port of its %s address', async (listener) => {
  await certify('cluster');
  const port = await freePort();
  const other = createServer().listen(port, '127.0.0.1');
  await once(other, 'listening');
  const { told, journal } = serve(`--${listener}-address`, `127.0.0.1:${port}`);
  await expect.poll(told).toContain(`Waiting for its address (HS-2201): Cannot listen on 127.0.0.1:${port}`);
  other.close();
  await expect.poll(told).toMatch(RUNNING);
  expect(journal()).toMatch(/^<3>Waiting for its address .*\n<6>The wait is over/);
});

it.each([
  ['is not valid yet', 2, 'not valid before'],
  ['has expired', -4000, 'expired on'],
])('a service waits while its certificate %s, and while the files are replaced', async (_, days, problem) => {
  await certify('cluster', days);
  await certify('renewed');
  const { told } = serve();
  const replace = (name: string): void =>
    renameSync(`${system.root}/renewed/n1/${name}`, `${system.root}/cluster/n1/${name}`);
  await expect.poll(told).toContain(problem);
  replace('node.key');
  await expect.poll(told).toContain('does not match');
  for (const name of ['node.crt', 'ca.crt']) replace(name);
  await expect.poll(told).toMatch(RUNNING);
});

it('a service waits for its configuration, and gives JSON lines their priorities', async () => {
  const { told, journal } = serve('--output', 'json');
  await expect.poll(told).toMatch(/Waiting for a file .*node\.yaml/);
  await certify('cluster');
  await expect.poll(told).toMatch(RUNNING);
  expect(journal()).toMatch(/^<3>\{"level":"error".*"event":"service\.waiting"/);
  expect(journal()).toMatch(/^<4>\{"level":"warn".*"event":"cluster\.small"/m);
});

it('every line of a fatal error has the priority of an error in the journal, and none elsewhere', async () => {
  const argv = ['serve', '--config', '/missing\n<7>'];
  expect((await programWith({ hasJournal: true }, host, ...argv)).err).toMatch(/^(<3>.*\n){4}$/);
  expect((await programWith({}, host, ...argv)).err).toMatch(/^error HS-1004/);
});

it('the status of a node that is not ready starts with the reason', () => {
  const reason = { kind: 'stalled', message: 'Node "a" is stalled: its disk hangs.' };
  const node = {
    id: 'a',
    isMember: true,
    epoch: { number: 4 },
    descriptor: { id: 'raft', version: '1.0.0', capabilities: { leader: true } },
    leader: null,
    health: { reason, mayStillFail: -1, members: [{ state: 'failed' }, { state: 'up' }, { state: 'unreachable' }] },
    identity: { waiting: null },
    stateTransfer: null,
    migrationTarget: null,
  };
  expect(nodeStatus(node as unknown as DescribedNode)).toBe(
    'Not ready: Node "a" is stalled: its disk hangs; Node "a" is running raft 1.0.0, epoch 4; no leader; no quorum, 1 of 3 members up',
  );
});
