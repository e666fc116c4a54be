import { startAgent } from '@hypersync/federation';
import { expect, it } from 'vitest';
import { CrdtDocument, encodeMutation } from '../../mechanisms/crdt/src/types.ts';
import { openGateway } from '../src/library/agents.ts';
import { StakeManager } from '../src/library/governance.ts';
import { createNode, serveNode, startCluster } from '../src/library/host.ts';

const NODE = { host: {}, nodeId: 'a', peers: [], bindAddress: '', mechanism: 'raft', dataDir: '', credentials: null };
const MACHINE = { apply: () => null, read: () => [], snapshot: () => new Uint8Array(), restore() {} };
const register = (machine: object) => createNode(NODE as never).registerStateMachine(machine as never);

it.each<[string, () => unknown]>([
  ['Did you mean "joins"?', () => createNode({ ...NODE, join: true } as never)],
  ['Did you mean "address"?', () => createNode({ ...NODE, peers: [{ id: 'b', addr: 'b:1' }] } as never)],
  ['Did you mean "policy"?', () => serveNode({} as never, { accessPolicy: '' } as never)],
  ['Did you mean "weights"?', () => startCluster({ weight: {} } as never)],
  ['Did you mean "preferredLeader"?', () => startAgent({ preferedLeader: 'a' } as never)],
  ['Did you mean "nats.token"?', () => openGateway({ nats: { tokens: '' } } as never)],
  ['Did you mean "minimumStake"?', () => new StakeManager({ minimumStakes: 1n } as never)],
  ['has an async method apply', () => register({ ...MACHINE, apply: async () => null })],
  ['has only one of snapshotChunks and restoreChunks', () => register({ ...MACHINE, snapshotChunks: () => [] })],
  ['Did you mean "remove"?', () => encodeMutation({ type: 'or-set', action: 'remov', element: 'a' } as never)],
  [
    'Did you mean "index"?',
    () => new CrdtDocument(0, 1).mutate('t', { type: 'text', action: 'insert', idex: 0 } as never),
  ],
])('a library refuses input that it cannot honor: %s', async (message, call) => {
  await expect((async () => call())()).rejects.toThrow(message);
});

it('a request to an agent fails if its handler returns something that is not a payload', async () => {
  const gateway = await openGateway();
  await gateway.register({ id: 'a' }, () => ({ answer: 42 }));
  await expect(gateway.request('a', '')).rejects.toThrow('must be a string or a Uint8Array');
  await gateway.close();
});
