import { codes, HyperSyncError } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';
import type { Node } from '@hypersync/host';
import { expect, it, onTestFinished, vi } from 'vitest';
import { MemberDirectory } from '../src/cluster/member-directory.ts';

/** Starts the directory of a node with an empty store, whose one peer reports these alarms. */
function start(alarms: readonly string[]) {
  vi.useFakeTimers();
  const records = [{ id: 'n2', address: 'n2.example:2379', generation: 1 }];
  const call = vi.fn(async () => shape.encode({ records, alarms, disarm: false }));
  const node = {
    id: 'n1',
    isMember: true,
    ended: null,
    fault: null,
    epoch: { members: [{ id: 'n1' }, { id: 'n2' }] },
    peers: [{ id: 'n2', connected: true, suspected: false }],
    peerCalls: { call, serve: () => () => {} },
    record: { storeFullListeners: new Set() },
    store: { status: { bytes: 0, quotaBytes: 2 ** 31 } },
    integrity: { report: { damage: [] } },
  };
  const directory = new MemberDirectory(node as unknown as Node, undefined);
  directory.start('n1.example:2379');
  onTestFinished(() => {
    directory[Symbol.dispose]();
    vi.useRealTimers();
  });
  return { directory, call };
}

it('does not believe a member that calls a store with ample space full', async () => {
  const { directory } = start(['NOSPACE', 'CORRUPT']);
  await vi.advanceTimersByTimeAsync(1000);
  expect(directory.alarms()).toEqual([{ member: 'n2', alarm: 'CORRUPT' }]);
});

it('drops the address of a member that runs without the listener, but not of one that is restarting', async () => {
  const { directory, call } = start([]);
  await vi.advanceTimersByTimeAsync(1000);
  call.mockRejectedValue(new HyperSyncError(codes.connectionLost, 'It is not configured.'));
  await vi.advanceTimersByTimeAsync(20_000);
  expect(directory.addressOf('n2')).toBe('n2.example:2379');
  await vi.advanceTimersByTimeAsync(20_000);
  expect(directory.addressOf('n2')).toBeNull();
});
