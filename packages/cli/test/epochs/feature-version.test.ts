// @module-tag slow
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { Workspace, type Variables } from '../served-nodes.ts';

/** Starts a node with these variables, and returns functions that run commands on its host. */
async function nodeWith(settings: Variables) {
  const space = new Workspace(hostWith('raft'));
  await space.certify(['a'], 'raft');
  const host = space.on('a');
  await space.serve({ ...host, ...settings }).started;
  await space.succeed(host, 'status --wait 60');
  const json = async (line: string): Promise<unknown> => {
    const result: unknown = JSON.parse((await space.succeed(host, `${line} --output json`)).out);
    checkOutput(result);
    return result;
  };
  return { json, run: (line: string) => space.run(host, line) };
}

it('bootstraps with the configured quota and history', async () => {
  const { json } = await nodeWith({ CONSENSUS_STATE_QUOTA: '1.5GiB', CONSENSUS_STATE_HISTORY: '7' });
  expect(await json('quota')).toMatchObject({ quotaBytes: 1.5 * 2 ** 30, historyRevisions: 7 });
});

it('bootstraps with the configured limits on a request, and keeps each when another setting changes', async () => {
  const settings = { CONSENSUS_STATE_REQUEST_SIZE: '2MiB', CONSENSUS_STATE_TXN_OPERATIONS: '500' };
  const { json, run } = await nodeWith(settings);
  expect(await json('quota 1GiB')).toMatchObject({ requestBytes: 2 ** 21, txnOperations: 500 });
  expect(await json('quota --request-size 10MiB')).toMatchObject({ requestBytes: 10 * 2 ** 20, txnOperations: 500 });
  expect((await run('quota --txn-operations 1024')).out).toContain('10 MiB, and a transaction 1024 operations');
  for (const wrong of ['--request-size 11MiB', '--txn-operations 127'])
    expect((await run(`quota ${wrong}`)).code).toBe(64);
});

it.each([
  [{ CONSENSUS_STATE_REQUEST_SIZE: '11MiB' }, /CONSENSUS_STATE_REQUEST_SIZE.*1 MiB to 10 MiB/],
  [{ CONSENSUS_STATE_QUOTA: '9GiB' }, /CONSENSUS_STATE_QUOTA.*64 KiB to 8 GiB/],
  [{ CONSENSUS_STATE_QUOTA: '2 gigs' }, /CONSENSUS_STATE_QUOTA.*not a size/],
  [{ CONSENSUS_FEATURE_VERSION: '7' }, /CONSENSUS_FEATURE_VERSION/],
])('refuses the settings %j', async (settings, message) => {
  const space = new Workspace(hostWith('raft'));
  await space.certify(['a'], 'raft');
  expect(await space.run({ ...space.on('a'), ...settings }, 'serve')).toMatchObject({
    code: 78,
    err: expect.stringMatching(message),
  });
});
