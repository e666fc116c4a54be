import { setImmediate } from 'node:timers/promises';
import { HyperSyncError } from '@hypersync/base';
import { expect, it, vi } from 'vitest';
import type { EpochMember } from '../../src/member/epoch-member.ts';
import { PreviousEpoch } from '../../src/runner/previous-epoch.ts';

const memberOf = (number: number) =>
  ({
    self: 'a',
    genesis: { epoch: { number, members: [] }, transferred: { kind: 'nothing' } },
  }) as never as EpochMember;

it('a node has stopped only when it deletes no more files of earlier epochs', async () => {
  const deletion = Promise.withResolvers<void>();
  const retire = vi.fn<() => Promise<void>>(() => deletion.promise);
  const previous = new PreviousEpoch({ storage: { retire } } as never);
  void previous.drop(memberOf(2));
  const ended = previous.end(new HyperSyncError('HS-2020', 'Stopped.')).then(() => 'ended');
  expect(await Promise.race([ended, setImmediate('deleting')])).toBe('deleting');
  deletion.resolve();
  await ended;
  await previous.drop(memberOf(3));
  expect(retire).toHaveBeenCalledOnce();
});
