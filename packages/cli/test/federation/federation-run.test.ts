// @module-tag slow
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { serveCluster } from '../../../runtime/client/test/served-cluster.ts';
import { FederationWorkspace } from './federation-workspace.ts';

const AGENT = { BRH_NODE_ID: 'a', BRH_ENV: 'dev', BRH_LISTEN: '127.0.0.1:0' };

/** A workspace with `job.sh`, which records each of its starts and has their number in `$count`. */
function withJob(script: string) {
  const workspace = new FederationWorkspace();
  const file = workspace.write('starts', '');
  workspace.write('job.sh', `echo $HYPERSYNC_NODE_ID >> starts; count=$(wc -l < starts)\n${script}`);
  return { workspace, starts: () => readFileSync(file, 'utf8').replaceAll('\n', '') };
}

it.each([
  ['-- true', 78, 'pass --alone'],
  ['--alone --restart sometimes -- true', 64, '--restart must be'],
  ['--alone --grace soon -- true', 64, '--grace must be'],
  ['--alone --restart-delay 2d -- true', 64, 'at most 24h'],
  ['--alone -- no-such-program', 127, 'ENOENT'],
  ['--alone -- ./job.sh', 126, 'EACCES'],
])('federation run %s exits with %i', async (line, code, message) => {
  const finished = await withJob('').workspace.run(AGENT, `run ${line}`);
  expect(finished).toMatchObject({ code, err: expect.stringContaining(message) });
});

it('gives the command its leadership but no secret, ignores the engine, and exits with its status', async () => {
  const { workspace } = withJob('env > variables; exit 7');
  const file = workspace.write('variables', '');
  const env = { ...AGENT, DOMINION_SEAL: 'secret-seal', BRH_DEPLOY_TOKEN: 'secret-token', DOCKER_HOST: 'invalid://' };
  expect(await workspace.run(env, 'run --alone --restart NO -- sh job.sh')).toMatchObject({ code: 7, out: '' });
  const variables = readFileSync(file, 'utf8');
  expect(variables).not.toContain('secret-');
  expect(variables.split('\n')).toEqual(
    expect.arrayContaining(['HYPERSYNC_FENCING_TOKEN=0', 'HYPERSYNC_ENVIRONMENT=dev', 'DOCKER_HOST=invalid://']),
  );
});

it('restarts a failing command with a growing delay until it succeeds', async () => {
  const { workspace, starts } = withJob('test $count = 3');
  const { code, err } = await workspace.run(AGENT, 'run --alone --restart-delay 10ms -- sh job.sh');
  expect([code, starts(), err.match(/(?<="delayMs":)\d+/g)]).toEqual([0, 'aaa', ['10', '20']]);
});

it('restarts a successful command with always, and lets it clean up on a stop', async () => {
  const { workspace, starts } = withJob(`test $count = 1 && exit
    trap 'sleep 0.7; echo -cleaned >> starts; exit' TERM; echo -ready >> starts; while :; do sleep 0.1 & wait; done`);
  const agent = await workspace.start(
    AGENT,
    'run --alone --restart always --restart-delay 0 --max-restarts 0 sh job.sh',
  );
  await expect.poll(starts).toBe('aa-ready');
  expect([await agent.stop(), starts()]).toEqual([0, 'aa-ready-cleaned']);
  expect(agent.log()).not.toContain('resigns');
});

describe('after a resignation', { tags: ['slow'] }, () => {
  it('an agent that is alone starts the command again', async () => {
    const { workspace, starts } = withJob('test $count = 2 || { kill -KILL $PPID; sleep 100; }');
    const { code, err } = await workspace.run(AGENT, 'run --alone --restart-delay 0 -- sh job.sh');
    expect([code, starts()]).toEqual([0, 'aa']);
    expect(err).toContain('A guarded command was stopped, so this agent resigns.');
  });

  it('another agent runs a command that keeps failing', async () => {
    await using cluster = await serveCluster('raft', 1);
    const { workspace, starts } = withJob(
      'test $HYPERSYNC_NODE_ID = b && exec sleep 100; until [ -e fail ]; do sleep 0.05; done; exit 1',
    );
    const line = `run --clients ${cluster.addresses.join()} --restart-delay 10ms --max-restarts 1 sh job.sh`;
    const first = await workspace.start(AGENT, line);
    await expect.poll(starts).toBe('a');
    const second = await workspace.start({ ...AGENT, BRH_NODE_ID: 'b' }, line);
    const { kv } = cluster.client();
    await expect.poll(() => kv.count({ prefix: 'federation/dev/leader/' })).toMatchObject({ count: 2 });
    workspace.write('fail', '');
    await expect.poll(starts).toBe('aab');
    expect(first.log()).toContain('The command keeps failing, so this agent resigns.');
    expect([await first.stop(), await second.stop()]).toEqual([0, 0]);
  });
});
