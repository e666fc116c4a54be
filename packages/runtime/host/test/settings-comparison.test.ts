import { toUtf8 } from '@hypersync/base';
import { expect, it } from 'vitest';
import { SettingsComparison } from '../src/security/comparison.ts';

const OWN = { policy: 'a', audit: 'a', personalData: 'a', multiSignatures: 'a' };

it('a report of the security settings does not wait for a member that never answers', async () => {
  const answer = toUtf8(Object.values({ ...OWN, policy: 'b' }).join('\n'));
  const node = {
    id: 'n1',
    isMember: true,
    ended: null,
    epoch: { members: ['n1', 'n2', 'n3'].map((id) => ({ id })) },
    epochChecks: { add: () => () => {} },
    peerCalls: { serve: () => () => {}, call: (to: string) => (to === 'n2' ? answer : new Promise(() => {})) },
  };
  using comparison = new SettingsComparison(node as never, () => OWN);
  await comparison.refreshForReport();
  expect(comparison.differences).toEqual([{ member: 'n2', settings: ['policy'] }]);
});
