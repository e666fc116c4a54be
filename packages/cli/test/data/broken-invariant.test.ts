import { expect, it } from 'vitest';
import { hostWithBrokenRaft, TRIGGER } from '../../../runtime/host/test/broken-raft.ts';
import { Workspace } from '../served-nodes.ts';

it('serve reports a broken invariant without the data, exits with 70 and can be started again', async () => {
  const space = new Workspace(hostWithBrokenRaft());
  await space.certify(['n1'], 'raft');
  const env = space.on('n1');
  const node = space.serve(env);
  await node.started;
  await space.succeed(env, 'propose color blue');

  // The client would retry until its timeout.
  const interrupt = new AbortController();
  const proposing = space.run(env, `propose color ${TRIGGER}`, interrupt.signal);
  expect((await node.ended).code).toBe(70);
  interrupt.abort();
  await proposing;
  expect(node.log()).toMatch(/HS-1010[^]*Node "n1", running raft.*"the commit index never falls"[^]*What to do: Copy/);
  expect(node.log()).not.toContain(TRIGGER.slice(0, 12));

  await space.serve(env).started;
  expect((await space.succeed(env, 'read color')).out).toBe('blue');
});
