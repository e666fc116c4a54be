import { text } from 'node:stream/consumers';
import { codes, toUtf8 } from '@hypersync/base';
import { expect, test } from 'vitest';
import { secretOf } from '../src/index.ts';
import { connect, serve } from './servers.ts';

const REPORT = toUtf8('{"kind":"host-report"}');

test('a report is posted with the license', async () => {
  const bodies: string[] = [];
  await using server = await serve((request, response) => {
    void text(request).then((body) => {
      bodies.push(body);
      response.writeHead(204).end();
    });
  });
  const registry = await connect(server.address, { token: secretOf('a.b.c') });
  await registry.sendReport!(REPORT);
  expect(server.seen).toMatchObject([{ method: 'POST', path: '/-/hypersync/reports', authorization: 'Bearer a.b.c' }]);
  expect(bodies).toEqual(['{"kind":"host-report"}']);
});

test('a report does not follow a redirect to another server, and a 200 is not a delivery', async () => {
  await using other = await serve((_request, response) => response.end('{}'));
  await using server = await serve((_request, response) => response.writeHead(307, { location: other.address }).end());
  await expect((await connect(server.address)).sendReport!(REPORT)).rejects.toMatchObject({
    code: codes.redirectRejected,
  });
  expect(other.seen).toEqual([]);
  await expect((await connect(other.address)).sendReport!(REPORT)).rejects.toMatchObject({
    code: codes.unexpectedResponse,
  });
});
