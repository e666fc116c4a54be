import { HyperSyncError, toUtf8 } from '@hypersync/base';
import { issueCertificates, openClientService, type ClientHandler, type ProposeRequest } from '@hypersync/network';
import { expect, it, onTestFinished } from 'vitest';
import { connect, type Client } from '../src/index.ts';

const issued = issueCertificates({
  nodes: ['a', 'b', 'c'].map((id) => ({ id, hosts: [] })),
  clients: [{ name: 'shop', role: 'write' }],
});
const ca = issued.authority.certificate;
const position = { class: 'total-order', epoch: 1, index: 1 } as const;
const holding = (value: string) => ({ position, values: [toUtf8(value)], node: 'any' });

const causal = (node: string) =>
  ({ class: 'causal', epoch: 1, dot: { node, counter: 1 }, context: { a: 1, b: 1, c: 1 } }) as const;

/** Connects to nodes that each present the certificate with the given name. */
async function clientOf(timeoutMs: number, ...nodes: readonly [string, Partial<ClientHandler>][]): Promise<Client> {
  const addresses: string[] = [];
  for (const [id, handler] of nodes) {
    const credentials = { ca, ...issued.nodes.get(id)! };
    const service = await openClientService({
      listen: '127.0.0.1:0',
      tokens: null,
      credentials,
      handler: handler as ClientHandler,
    });
    onTestFinished(() => service.close({ drainMs: 0 }));
    addresses.push(service.address);
  }
  const client = connect({ addresses, credentials: { ca, ...issued.clients.get('shop')! }, faulty: 1, timeoutMs });
  onTestFinished(() => client.close());
  return client;
}

it('a Byzantine node at two addresses has one vote', async () => {
  const byzantine = { read: async () => holding('a lie') };
  const client = await clientOf(2000, ['a', byzantine], ['a', byzantine], ['b', { read: async () => holding('true') }]);
  await expect(client.read('k')).rejects.toMatchObject({ code: 'HS-2215' });
});

it('a Byzantine node cannot change the guarantee class on which an update depends', async () => {
  const client = await clientOf(
    2000,
    ['a', { read: async () => holding('v') }],
    ['b', { read: async () => ({ ...holding('v'), position: causal('b') }) }],
    ['c', { read: async () => holding('older') }],
  );
  await expect(client.read('k')).rejects.toMatchObject({ code: 'HS-2215' });
});

it('replies with the same causal history match, although each position names its own node', async () => {
  const at = (id: string) => ({ read: async () => ({ ...holding('v'), position: causal(id) }) });
  const client = await clientOf(2000, ['a', at('a')], ['b', at('b')], ['c', at('c')]);
  expect((await client.read('k')).value?.text()).toBe('v');
});

it.each([false, true])(
  'a busy node and a Byzantine one (retryable: %s) cannot make an accepted write look rejected',
  async (retryable) => {
    const repeats: number[] = [];
    const committed = { position, result: null, certificate: new Uint8Array(), node: 'any' };
    const busy = (details: { retryable: boolean }) =>
      Promise.reject(new HyperSyncError('HS-2212', 'Busy.', { details }));
    const atFirstBusy = async (request: ProposeRequest) =>
      repeats.push(request.repeats ?? 0) === 1 ? busy({ retryable: true }) : committed;
    const client = await clientOf(
      20_000,
      ['a', { propose: atFirstBusy }],
      ['b', { propose: () => busy({ retryable }) }],
      ['c', { propose: async () => committed }],
    );
    expect(await client.propose('k', 'v')).toMatchObject({ success: true });
    expect(repeats[1]).toBeGreaterThan(0);
  },
);

it('a Byzantine node can neither forge a personal value nor drop a change unnoticed', async () => {
  const empty = { next: null, deleted: false, keyIds: [], unconfirmed: [], outdatedBackups: [], missingValues: 0 };
  const address = { subject: 'alice', purpose: 'billing', name: 'address' };
  const holds = (text: string): Partial<ClientHandler> => {
    const entry = { ...address, value: toUtf8(text), bytes: text.length, writtenAt: 1, expiresAt: null };
    return { personalData: async () => ({ ...empty, values: [entry], purposes: [entry] }) };
  };
  const client = await clientOf(20_000, ['a', holds('a lie')], ['b', holds('true')], ['c', holds('true')]);
  expect((await client.personalData.get(address))?.value.text()).toBe('true');
  expect(await client.personalData.put(address, 'true')).toEqual({ purpose: 'billing', expiresAt: null });
  await expect(client.personalData.put(address, 'dropped')).rejects.toMatchObject({ code: 'HS-2058' });
});
