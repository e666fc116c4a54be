import { describe, expect, it } from 'vitest';
import { CLUSTER_ID, epochOf, memberIn } from './machine.ts';

it('a node enters an epoch that names its new storage ID only once that storage ID is durable', () => {
  const node = memberIn(epochOf(2, 'abcd'));
  node.apply({ kind: 'saved', memory: node.state.memory, hasFailed: false });
  node.apply({ kind: 'votes-lost' });
  node.apply({ kind: 'inspected', result: 'dispensable' });
  const epoch = epochOf(3, 'abcd', { incarnations: { a: node.state.memory.identity.storageId } });
  const phaseAfterOffer = () => {
    node.apply({ kind: 'downloaded', genesis: { epoch, transferred: { kind: 'nothing' } } });
    return node.state.phase.kind;
  };

  // After a crash, the node would find the epoch beside its former storage ID, and no record of the loss.
  node.apply({ kind: 'saved', memory: node.state.saved, hasFailed: true });
  expect(phaseAfterOffer()).toBe('awaiting-admission');
  node.apply({ kind: 'saved', memory: node.state.memory, hasFailed: false });
  expect(phaseAfterOffer()).toBe('switching');
});

it('a member stops voting when a later epoch names another storage ID of it, and does not enter that epoch', () => {
  const node = memberIn(epochOf(2, 'abcd'));
  const epoch = epochOf(3, 'abcd', { incarnations: { a: 'f'.repeat(32) } });
  node.apply({ kind: 'downloaded', genesis: { epoch, transferred: { kind: 'nothing' } } });
  expect(node.state.phase.kind).toBe('withdrawing');
});

describe('a member that downloads an epoch with another key under its name', () => {
  const keyed = (number: number, publicKey: string, more = {}) => {
    const epoch = epochOf(number, 'abcd', more);
    return { ...epoch, members: epoch.members.map((one) => (one.id === 'a' ? { ...one, publicKey } : one)) };
  };
  function replacedIn(node: ReturnType<typeof memberIn>, key = 'new') {
    const epoch = keyed(4, key, { incarnations: { a: 'f'.repeat(32) } });
    node.apply({ kind: 'downloaded', genesis: { epoch, transferred: { kind: 'nothing' } } });
    return node.state.replacedIn;
  }

  it('has been replaced, unless that key is empty', () => {
    expect(replacedIn(memberIn(keyed(2, 'old')))).toBe(4);
    expect(replacedIn(memberIn(keyed(2, 'old')), '')).toBeNull();
  });

  it('is itself the successor, on an old copy, if its cluster file has that key', () => {
    const { members, mechanism } = keyed(3, 'new');
    const clusterFile = { clusterId: CLUSTER_ID, storageId: 'b'.repeat(32), epoch: 3, mechanism, members };
    expect(replacedIn(memberIn(keyed(2, 'old'), { clusterFile }))).toBeNull();
  });
});
