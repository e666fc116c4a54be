// @module-tag slow
import { codes, HyperSyncError } from '@hypersync/base';
import type { ClientHandler } from '@hypersync/network';
import { expect, it } from 'vitest';
import { clientOf, serve } from './served-cluster.ts';

const SPEC = { summary: 'Reads.', access: 'read', input: {}, output: {} } as const;

/** Serves a stream whose next cursor `advance` decides. */
function serveStream(advance: (cursor: number) => Promise<number>): Promise<string> {
  const handler: Pick<ClientHandler, 'operations' | 'call'> = {
    operations: async () => ({
      mechanism: 'some',
      operations: [
        { ...SPEC, name: 'stream', follows: true },
        { ...SPEC, name: 'once' },
      ],
    }),
    call: async ({ input }) => ({
      output: { cursor: await advance(Number(input['cursor'] ?? 0)) },
      position: { class: 'convergent', epoch: 1, root: '', frontier: {} },
      node: 'n',
    }),
  };
  return serve(handler as ClientHandler);
}

it('a stream continues at another member from its cursor, and leaves out outputs without news', async () => {
  const cursors = [1, 1, 2];
  const failing = await serveStream(
    async () => cursors.shift() ?? Promise.reject(new HyperSyncError(codes.noQuorum, 'Alone.')),
  );
  const outputs = clientOf([failing, await serveStream(async (cursor) => cursor + 10)]).follow('stream');
  for (const cursor of [1, 2, 12]) expect((await outputs.next()).value).toEqual({ cursor });
});

it('a stream can be ended while it waits', async () => {
  const asked = Promise.withResolvers<void>();
  const address = await serveStream(() => new Promise(() => asked.resolve()));
  const outputs = clientOf([address]).follow('stream');
  const waiting = outputs.next();
  await asked.promise;
  await outputs.return?.();
  expect((await waiting).done).toBe(true);
});

it('an operation that reads no stream cannot be followed', async () => {
  const client = clientOf([await serveStream(async () => 1)]);
  await expect(client.follow('once').next()).rejects.toMatchObject({ code: 'HS-2019' });
});
