import { toUtf8 } from '@hypersync/base';
import type { Outcome } from '@hypersync/interface';
import { expect, it, vi } from 'vitest';
import { KeyValue, ReplicatedState } from '@hypersync/state';
import { ChangeNotifier } from '../../src/primitives/notifier.ts';
import type { OutcomeListener } from '../../src/driver/outcome-listener.ts';
import { LOG } from '../../src/epoch-kinds/log.ts';
import type { EpochMember } from '../../src/member/epoch-member.ts';

it('offers a state in chunks that the next mechanism accepts', async () => {
  const machine = new KeyValue();
  const state = new ReplicatedState(machine);
  state.awaitOffer();
  const committed = { kind: 'committed' } as Outcome;
  const tooLarge: Outcome = { kind: 'rejected', reason: 'too-large', retryable: false, hint: null };
  const propose = (
    listener: OutcomeListener,
    { value }: { readonly value: Uint8Array },
    session: number,
    sequence: number,
  ) => {
    if (value.length > 1000) return listener.resolve(tooLarge);
    state.apply(state.applied + 1, { session, sequence, value });
    listener.resolve(committed);
  };
  const member = {
    state,
    driver: { propose },
  };
  const offer = [{ key: 'text', values: [toUtf8('many words '.repeat(500))] }];
  const options = { session: 7, notifier: new ChangeNotifier(), cancelled: () => false };
  await LOG.offer(member as unknown as EpochMember, offer, options);
  expect(state.complete).toBe(true);
  expect(machine.read('text')).toEqual(offer[0]!.values);
});

it('offers nothing for a member that missed the end of the epoch, since an empty offer could win', async () => {
  const propose = vi.fn<(listener: OutcomeListener) => void>((listener) => listener.resolve({ kind: 'unknown' }));
  const member = {
    state: { complete: false },
    driver: { propose },
  };
  await LOG.offer(member as unknown as EpochMember, null, {
    session: 7,
    notifier: new ChangeNotifier(),
    cancelled: () => false,
  });
  expect(propose).not.toHaveBeenCalled();
});
