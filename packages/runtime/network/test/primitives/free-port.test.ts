import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it } from 'vitest';
import { freePort } from '../../src/primitives/free-port.ts';

it.runIf(process.platform === 'linux')('keeps a port reserved, and lets its owner listen on it', async () => {
  const port = await freePort();
  const rival = createServer().listen(`\0hypersync-port-${port}`).unref();
  await expect(once(rival, 'listening')).rejects.toMatchObject({ code: 'EADDRINUSE' });
  await using owner = createServer().listen(port, '127.0.0.1');
  await once(owner, 'listening');
});
