import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { abortableLookup } from '../src/reports/abortable-lookup.ts';

it('resolves a name as the system does, until its signal aborts', async () => {
  await using server = createServer((socket) => socket.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const dial = (signal: AbortSignal) => connect({ host: 'localhost', port, lookup: abortableLookup(signal) }).resume();
  await expect(once(dial(new AbortController().signal), 'connect')).resolves.toEqual([]);
  await expect(once(dial(AbortSignal.abort()), 'connect')).rejects.toMatchObject({ code: 'EAI_AGAIN' });
});
