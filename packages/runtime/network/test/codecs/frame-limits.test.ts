import { once } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import { codes } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { dial } from '../../src/grpc/dialer.ts';
import { listen } from '../../src/grpc/listener.ts';
import { connectClient, openClientService, type ClientHandler } from '../../src/index.ts';
import { decodeAnswers, encodeRequest } from '../../src/rpc/codec.ts';
import { CLIENT_METHOD, UNDECLARED_REPLY_BYTES, UNDECLARED_REQUEST_BYTES } from '../../src/rpc/messages.ts';
import { executeAsk } from '../../src/rpc/store-requests.ts';

const PLAIN = { tls: null, path: CLIENT_METHOD };

it('sends no large request to a node that declares no limit', async () => {
  const listener = await listen({
    ...PLAIN,
    address: '127.0.0.1:0',
    certificateNeeded: false,
    frameBytes: UNDECLARED_REQUEST_BYTES,
    connections: 1,
    refused: () => {},
    accept: (call) => {
      call.sendMetadata(new Metadata());
      return true;
    },
  });
  onTestFinished(() => listener.close(0));
  const connection = connectClient({ addresses: [listener.address], insecure: true });
  onTestFinished(() => connection.close());
  const sent = connection.propose({ key: 'k', value: new Uint8Array(UNDECLARED_REQUEST_BYTES) });
  await expect(sent).rejects.toMatchObject({ code: codes.limitExceeded, hint: 'Upgrade every member.' });
});

it('tells a client that declares no limit that a write with a large result was carried out', async () => {
  const key = Uint8Array.of(1);
  const value = new Uint8Array(UNDECLARED_REPLY_BYTES);
  const previous = { key, value, createRevision: 1, modRevision: 1, version: 1, lease: 0 };
  const handler = { execute: async () => ({ type: 'put', revision: 2, previous }) } as unknown as ClientHandler;
  const service = await openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler });
  onTestFinished(() => service.close({ drainMs: 0 }));
  const options = { ...PLAIN, mismatch: () => undefined, metadata: {}, frameBytes: UNDECLARED_REPLY_BYTES };
  const { stream, close } = dial({ ...options, address: service.address });
  onTestFinished(close);
  stream.write(Buffer.from(encodeRequest(1, executeAsk({ type: 'put', key, value: key, previous: true }, {}))));
  const [frame] = (await once(stream, 'data')) as [Buffer];
  expect(decodeAnswers(frame)[0]?.outcome.value).toMatchObject({
    code: codes.writeOutcomeUnknown,
    message: expect.stringContaining('was carried out'),
  });
});
