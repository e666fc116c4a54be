import { codes, HyperSyncError } from '@hypersync/base';
import { expect, it, vi } from 'vitest';
import { PeerCalls } from '../../src/requests/peer-calls.ts';

/** Makes calls from a node to itself, whose handler throws each error in turn. Returns what the caller is told. */
async function problemsFor(...errors: readonly Error[]): Promise<readonly string[]> {
  const calls: PeerCalls = new PeerCalls({
    isMember: () => true,
    isConnected: () => true,
    send(to, message) {
      calls.receive(to, message);
      return true;
    },
  });
  calls.serve('topic', ([at]) => Promise.reject(errors[at!]));
  return Promise.all(errors.map((_, at) => calls.call('a', 'topic', Uint8Array.of(at)).then(String, String)));
}

it('tells the caller the message of an expected error', async () => {
  const problems = await problemsFor(new HyperSyncError(codes.noQuorum, 'It has no quorum.'));
  expect(problems).toEqual([expect.stringContaining('It has no quorum.')]);
});

it('keeps the text of unexpected errors from the caller, and warns once about a burst of them', async () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  for (const problem of await problemsFor(new TypeError('private 1'), new TypeError('private 2'))) {
    expect(problem).toContain('It has failed unexpectedly.');
    expect(problem).not.toContain('private');
  }
  expect(warn.mock.calls).toEqual([["Answering a peer's call failed: private 1", { code: codes.unexpected }]]);
});
