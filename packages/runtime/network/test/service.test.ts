// @module-tag slow
import { X509Certificate } from 'node:crypto';
import { connect as connectHttp2 } from 'node:http2';
import { HyperSyncError, type ErrorCode } from '@hypersync/base';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { decodeRequests, encodeRequest, proposeRequest, type Ask } from '../src/rpc/codec.ts';
import { MAX_REPLY_BYTES, CLIENT_METHOD } from '../src/rpc/messages.ts';
import { ClientWatch, sizeOfEvent } from '../src/rpc-client/watch.ts';
import { dial } from '../src/grpc/dialer.ts';
import {
  connectClient,
  issueCertificates,
  openClientService,
  openTransport,
  type ClientService,
} from '../src/index.ts';
import { tlsOptions } from '../src/tls/credentials.ts';
import {
  ca,
  client,
  clientCredentials,
  closeAll,
  FakeNode,
  nodeCredentials,
  positionAt,
  serve,
  TOKENS,
} from './clients.ts';
import { systemTime } from '../src/primitives/time.ts';
import { eventually } from './members.ts';

afterEach(closeAll);

const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text));
const withCode = (code: ErrorCode): unknown => expect.objectContaining({ code });

describe('a client', () => {
  it('proposes, reads, asks for the status, and administers', async () => {
    const node = new FakeNode();
    const admin = client(await serve(node), { token: 'admin-token' });
    const request = {
      value: bytes('v'),
      key: 'k',
      kind: 'compare',
      expected: bytes('u'),
      session: { id: 2 ** 53 - 1, sequence: 7 },
    } as const;
    const answer = await admin.propose(request);
    expect(answer).toEqual({ position: positionAt(1), result: bytes('v'), certificate: Uint8Array.of(9), node: 'n1' });
    expect(node.log).toEqual([request]);
    await admin.propose({ value: new Uint8Array(0) });
    expect(node.log[1]).toEqual({ value: new Uint8Array(0) });
    expect(await admin.read({ key: 'k' })).toEqual({ position: positionAt(2), values: [bytes('v')], node: 'n1' });
    expect(await admin.status()).toEqual({ node: 'n1', decided: 2 });
    expect(await admin.admin('migrate', { to: 'raft' })).toBeNull();
    expect(node.asked).toEqual([['migrate', { to: 'raft' }]]);
  });

  it('can have thousands of requests in flight, answered in any order', async () => {
    const node = new FakeNode();
    const waiting: (() => void)[] = [];
    node.gate = () => new Promise((resolve) => waiting.push(resolve));
    const connection = client(await serve(node));
    const answers = Array.from({ length: 5000 }, (_, i) => connection.propose({ value: bytes(String(i)) }));
    await eventually(() => expect(waiting).toHaveLength(5000));
    const order: string[] = [];
    for (const answer of answers) void answer.then(({ result }) => order.push(Buffer.from(result ?? []).toString()));
    for (const answer of waiting.reverse()) answer();
    await Promise.all(answers);
    expect(order.slice(0, 3)).toEqual(['4999', '4998', '4997']);
  });

  it('watches decisions from a chosen position until it cancels', async () => {
    const node = new FakeNode();
    const connection = client(await serve(node));
    for (const text of ['a', 'b', 'c']) await connection.propose({ value: bytes(text) });
    const seen: string[] = [];
    for await (const event of connection.watch({ epoch: 1, index: 2 })) {
      if (event.type !== 'decision') continue;
      seen.push(
        `${event.position.class === 'total-order' ? event.position.index : 0} ${Buffer.from(event.value ?? []).toString()}`,
      );
      if (seen.length === 2) void connection.propose({ value: bytes('d') });
      if (seen.length === 3) break;
    }
    expect(seen).toEqual(['2 b', '3 c', '4 d']);
    await eventually(() => expect(node.watching).toBe(0));
  });

  it('receives events other than decisions', async () => {
    const events = [
      { type: 'bearing', next: { epoch: 3, index: 2 ** 40 }, missed: true },
      { type: 'event', event: { type: 'leader', node: 'n1' } },
    ] as const;
    const node = new FakeNode();
    node.watch = async function* watch() {
      yield* events;
    };
    const watch = client(await serve(node)).watch();
    for (const value of events) expect(await watch.next()).toEqual({ done: false, value });
    await expect(watch.next()).rejects.toEqual(withCode('HS-2213')); // the node ended it
  });

  it('receives the error, and whether it is retryable', async () => {
    const node = new FakeNode();
    const errors = [
      new HyperSyncError('HS-2018', 'No.'),
      new HyperSyncError('HS-2017', 'Late.'),
      new HyperSyncError('HS-2018', 'Not I.', { details: { retryable: true } }),
      new TypeError('broken'),
    ];
    node.gate = () => Promise.reject(errors[node.log.length - 1]);
    const connection = client(await serve(node));
    const told: unknown[] = [];
    for (const _ of errors) {
      await connection
        .propose({ value: bytes('') })
        .catch((error: HyperSyncError) => told.push([error.code, error.message, error.details]));
    }
    expect(told).toEqual([
      ['HS-2018', 'No.', { retryable: false }],
      ['HS-2017', 'Late.', { retryable: true }],
      ['HS-2018', 'Not I.', { retryable: true }],
      ['HS-1001', 'The node has failed with an unexpected error.', { retryable: false }],
    ]);
  });

  it('fails over, and requests in flight have an unknown outcome', async () => {
    const [first, second] = [new FakeNode(), new FakeNode()];
    first.gate = () => new Promise(() => {});
    const [one, other] = [await serve(first), await serve(second)];
    const connection = client(one, { token: 'write-token', addresses: [one.address, other.address] });
    const open = connection.propose({ value: bytes('a') });
    const watch = connection.watch().next();
    await eventually(() => expect([first.log.length, first.watching]).toEqual([1, 1]));
    const lost = Promise.all([
      expect(open).rejects.toEqual(withCode('HS-2213')),
      expect(watch).rejects.toEqual(withCode('HS-2213')),
    ]);
    await one.close({ drainMs: 0 });
    await lost;
    expect((await connection.propose({ value: bytes('b') })).position).toEqual(positionAt(1));
    expect(connection.address).toBe(other.address);
    expect(second.log).toHaveLength(1);
  });

  it('fails when no node is reachable', async () => {
    const service = await serve(new FakeNode());
    await service.close();
    const connection = client(service);
    await expect(connection.status()).rejects.toEqual(withCode('HS-2213'));
    connection.close();
    await expect(connection.status()).rejects.toEqual(withCode('HS-2213'));
  });
});

describe('the service', () => {
  it('finishes in-flight requests before it closes, and refuses new ones', async () => {
    const node = new FakeNode();
    let answer = (): void => {};
    node.gate = () => new Promise((resolve) => (answer = resolve));
    const service = await serve(node);
    const connection = client(service);
    const open = connection.propose({ value: bytes('a') });
    const watch = connection.watch().next();
    await eventually(() => expect([node.log.length, node.watching]).toEqual([1, 1]));
    const ended = expect(watch).rejects.toEqual(withCode('HS-2213'));
    const closed = service.close({ drainMs: 30_000 });
    await ended;
    await expect(connection.propose({ value: bytes('b') })).rejects.toEqual(withCode('HS-2213'));
    answer();
    expect((await open).position).toEqual(positionAt(1));
    await closed;
  });

  it('admits known tokens and certificates, each with its role', async () => {
    const service = await serve(new FakeNode());
    const may = async (options: Parameters<typeof client>[1]) => {
      const connection = client(service, options);
      const asked = [connection.status(), connection.propose({ value: bytes('') }), connection.admin('x', {})];
      return Promise.all(
        asked.map((one) =>
          one.then(
            () => 'yes',
            (error: HyperSyncError) => error.code,
          ),
        ),
      );
    };
    const [reader, writer, admin] = [
      ['yes', 'HS-2211', 'HS-2211'],
      ['yes', 'yes', 'HS-2211'],
      ['yes', 'yes', 'yes'],
    ];
    const nobody = ['HS-2210', 'HS-2210', 'HS-2210'];
    expect(await may({ token: 'read-token' })).toEqual(reader);
    expect(await may({ token: 'write-token' })).toEqual(writer);
    expect(await may({ token: 'admin-token' })).toEqual(admin);
    expect(await may({ token: 'Admin-token' })).toEqual(nobody);
    expect(await may({})).toEqual(nobody);
    expect(await may({ credentials: clientCredentials('eye') })).toEqual(reader);
    expect(await may({ credentials: clientCredentials('robot') })).toEqual(writer);
    expect(await may({ credentials: nodeCredentials })).toEqual(admin);
    // Anyone who creates a CA can put any name into a certificate.
    const foreignCa = issueCertificates({
      nodes: [{ id: 'n1', hosts: [] }],
      clients: [{ name: 'boss', role: 'admin' }],
    });
    expect(await may({ credentials: { ca, ...foreignCa.clients.get('boss')! } })).toEqual(nobody);
    expect(await may({ credentials: { ca, ...foreignCa.nodes.get('n1')! } })).toEqual(nobody);
    expect(service.refusals().get('HS-2210')?.count).toBeGreaterThan(1);
    expect(service.refusals().get('HS-2211')).toMatchObject({ count: 6, from: '127.0.0.1' });
  });

  it('reloads certificates without disconnecting a client', async () => {
    const service = await serve(new FakeNode());
    const before = client(service);
    await before.status();
    const next = issueCertificates({ nodes: [{ id: 'n1', hosts: [] }] });
    service.reload({ ca: next.authority.certificate, ...next.nodes.get('n1')! });
    const after = client(service, { token: 'write-token', credentials: { ca: next.authority.certificate } });
    expect(await Promise.all([before.status(), after.status()])).toHaveLength(2);
    expect(service.clients).toBe(2);
    await expect(client(service).status()).rejects.toEqual(withCode('HS-2213')); // trusts the old authority only
  });

  it('disconnects only clients whose token is revoked', async () => {
    const service = await serve(new FakeNode());
    const [writer, robot] = [client(service), client(service, { credentials: clientCredentials('robot') })];
    await Promise.all([writer.status(), robot.status()]);
    const watch = [writer.watch().next(), robot.watch().next()] as const;
    service.changeTokens(TOKENS.filter(({ name }) => name !== 'writer'));
    await expect(watch[0]).rejects.toEqual(withCode('HS-2213'));
    await expect(writer.status()).rejects.toEqual(withCode('HS-2210'));
    await robot.propose({ value: bytes('v') });
    expect(await watch[1]).toMatchObject({ done: false });
  });

  it('disconnects clients whose certificate is revoked, and rejects them afterwards', async () => {
    const service = await serve(new FakeNode());
    const lost = clientCredentials('robot');
    const robot = client(service, { credentials: lost });
    await robot.status();
    const watch = robot.watch().next();
    const sha256 = new X509Certificate(lost.certificate).fingerprint256.replaceAll(':', '').toLowerCase();
    service.changeTokens([{ name: 'robot', role: 'none', sha256 }]);
    await expect(watch).rejects.toEqual(withCode('HS-2213'));
    await expect(robot.status()).rejects.toEqual(withCode('HS-2210'));
    await client(service, { credentials: clientCredentials('eye') }).status();
  });

  it('allows plaintext on loopback only, and there admits any caller if it has no tokens', async () => {
    const handler = new FakeNode();
    const open = client(await serve(handler, { insecure: true, tokens: null }), { insecure: true });
    expect(await open.admin('x', {})).toBeNull();
    const closed = client(await serve(handler, { insecure: true }), { insecure: true });
    await expect(closed.status()).rejects.toEqual(withCode('HS-2210'));
    const refused = withCode('HS-2203');
    await expect(openClientService({ listen: '0.0.0.0:0', insecure: true, tokens: TOKENS, handler })).rejects.toEqual(
      refused,
    );
    await expect(openClientService({ listen: '127.0.0.1:0', tokens: TOKENS, handler })).rejects.toEqual(refused);
    expect(() => connectClient({ addresses: ['127.0.0.1:1'] })).toThrow(expect.objectContaining({ code: 'HS-2203' }));
  });

  it('admits no caller once the last token is revoked, even in plaintext', async () => {
    const service = await serve(new FakeNode(), { insecure: true });
    service.changeTokens([]);
    await expect(client(service, { insecure: true }).admin('x', {})).rejects.toEqual(withCode('HS-2210'));
  });

  it('a client certificate cannot open a peer transport', async () => {
    const handlers = { message: () => {}, suspicion: () => {}, changed: () => {} };
    const options = { self: 'robot', listen: '127.0.0.1:0', cluster: 'c', handlers };
    await expect(openTransport({ ...options, credentials: clientCredentials('robot') })).rejects.toEqual(
      withCode('HS-2202'),
    );
  });

  it('limits in-flight requests and proposals per second', async () => {
    const node = new FakeNode();
    node.gate = () => new Promise(() => {});
    const now = { at: 0 };
    const time = { ...systemTime, monotonic: () => now.at };
    const limits = { requests: 3, proposalsPerSecond: 5 };
    const connection = client(await serve(node, { limits, time }));
    const codes: string[] = [];
    const propose = (): void =>
      void connection.propose({ value: bytes('') }).catch((error: HyperSyncError) => codes.push(error.code));
    for (let i = 0; i < 4; i++) propose();
    await eventually(() => expect(codes).toEqual(['HS-2212']));
    node.gate = () => Promise.resolve();
    // Another connection of the same client shares the rate: three of five are gone.
    const second = client(await serve(node, { limits, time }));
    for (let i = 0; i < 5; i++) await second.propose({ value: bytes('') });
    await expect(second.propose({ value: bytes('') })).rejects.toEqual(withCode('HS-2212'));
    now.at += 200_000;
    await second.propose({ value: bytes('') });
    await expect(second.propose({ value: bytes('') })).rejects.toEqual(withCode('HS-2212'));
  });

  it('limits in-flight bytes', async () => {
    const node = new FakeNode();
    node.gate = () => new Promise(() => {});
    const connection = client(await serve(node, { limits: { requestBytes: 3000 } }));
    void connection.propose({ value: new Uint8Array(2000) }).catch(() => {});
    await eventually(() => expect(node.log).toHaveLength(1));
    await expect(connection.propose({ value: new Uint8Array(2000) })).rejects.toEqual(withCode('HS-2212'));
  });

  it('limits in-flight requests per client across its connections', async () => {
    const node = new FakeNode();
    const waiting: (() => void)[] = [];
    node.gate = () => new Promise((resolve) => waiting.push(resolve));
    const service = await serve(node, { limits: { requests: 3, requestBytes: 3000 } });
    const propose = (options: Parameters<typeof client>[1], size = 0) =>
      client(service, options).propose({ value: new Uint8Array(size) });
    const [writer, robot] = [{ token: 'write-token' }, { credentials: clientCredentials('robot') }];
    const open = [propose(writer, 2000), propose(writer), propose(robot, 2000)];
    await eventually(() => expect(node.log).toHaveLength(3));
    await expect(propose(writer, 2000)).rejects.toEqual(withCode('HS-2212')); // its bytes
    open.push(propose(writer), propose(robot), propose(robot));
    await eventually(() => expect(node.log).toHaveLength(6));
    await expect(propose(writer)).rejects.toEqual(withCode('HS-2212')); // its requests
    node.gate = () => Promise.resolve();
    for (const answer of waiting) answer();
    await Promise.all(open);
    await propose(writer);
  });

  it('disconnects a client that violates the protocol, and keeps serving', async () => {
    const service = await serve(new FakeNode());
    const { stream, close } = dial({
      address: service.address,
      tls: tlsOptions({ ca }),
      mismatch: () => undefined,
      path: CLIENT_METHOD,
      frameBytes: 1e6,
      metadata: { authorization: 'Bearer write-token' },
    });
    const ended = new Promise((resolve) => stream.once('status', resolve));
    stream.write(Buffer.from('GET / HTTP/1.1'));
    await ended;
    close();
    expect(service.refusals().get('HS-2207')?.count).toBe(1);
    expect(await client(service).status()).toEqual({ node: 'n1', decided: 0 });
  });

  it('yields to the event loop during a flood of requests, and answers them all', async () => {
    const node = new FakeNode();
    let [inThisTurn, most] = [0, 0];
    node.gate = async () => {
      if (inThisTurn++ === 0) setImmediate(() => (inThisTurn = 0));
      most = Math.max(most, inThisTurn);
    };
    const connection = client(await serve(node));
    await Promise.all(Array.from({ length: 6000 }, () => connection.propose({ value: bytes('') })));
    expect(node.log).toHaveLength(6000);
    expect(most).toBeLessThanOrEqual(2048);
  });

  it('refuses a frame with more requests than a client can produce', () => {
    const empty = (count: number): Uint8Array => Buffer.alloc(2 * count, Uint8Array.of(0x0a, 0));
    expect(decodeRequests(empty(16_384))).toHaveLength(16_384);
    expect(() => decodeRequests(empty(16_385))).toThrow(RangeError);
  });

  it("does not retain a frame's buffer through its in-flight requests", () => {
    const unknown = Buffer.concat([Buffer.from([0xa2, 0x06, 0xe8, 0x07]), new Uint8Array(1000)]); // field 100
    const small = encodeRequest(1, { case: 'propose', value: { value: bytes('v') } });
    const frame = new Uint8Array(Buffer.concat([small, encodeRequest(2, { case: 'watch', value: {} }), unknown]));
    const [propose] = decodeRequests(frame);
    if (propose?.ask.case !== 'propose') throw new Error('no proposal');
    expect(proposeRequest(propose.ask.value).value.buffer).not.toBe(frame.buffer);
    const inside = Buffer.concat([Buffer.from([0x0a, 0xee, 0x07, 0x08, 0x01]), unknown]); // a request that has it
    expect(decodeRequests(new Uint8Array(inside))).toEqual([
      expect.not.objectContaining({ $unknown: expect.anything() }),
    ]);
  });

  it('rejects an oversized reply without affecting other requests', async () => {
    const node = new FakeNode();
    const connection = client(await serve(node));
    const watch = connection.watch().next();
    node.log.push({ key: 'k', value: new Uint8Array(MAX_REPLY_BYTES) });
    await expect(connection.read({ key: 'k' })).rejects.toEqual(withCode('HS-1008'));
    await connection.propose({ value: bytes('v') });
    expect(await watch).toMatchObject({ done: false });
  });

  it('bounds the buffer for a client that does not read', async () => {
    const node = new FakeNode();
    const service = await serve(node, { limits: { answerBytes: 1_000_000 } });
    for (let i = 0; i < 30; i++) node.log.push({ key: 'k', value: new Uint8Array(100_000) });
    const session = unreadBy(service);
    // A watch applies backpressure, however many events there are ...
    session.ask({ case: 'watch', value: { fromIndex: 1n } });
    await eventually(() => expect(node.told).toBeGreaterThan(0));
    expect(await client(service).status()).toEqual({ node: 'n1', decided: 30 });
    expect(node.told).toBeLessThan(10);
    // ... but a client that keeps sending requests without reading the replies is disconnected.
    session.ask({ case: 'read', value: { key: 'k' } }, { case: 'read', value: { key: 'k' } });
    await session.closed;
    expect(service.refusals().get('HS-2212')?.count).toBe(1);
  });

  it('bounds unread replies across connections, and disconnects the slowest reader', async () => {
    const node = new FakeNode();
    const read = vi.spyOn(node, 'read');
    const service = await serve(node, { limits: { answerBytes: 1_000_000 } });
    node.log.push({ key: 'k', value: new Uint8Array(300_000) });
    const [some, more] = [unreadBy(service), unreadBy(service)];
    // One answer is under way, the others wait: 300 kB here, 900 kB there.
    const one: Ask = { case: 'read', value: { key: 'k' } };
    some.ask(one, one);
    await eventually(() => expect(read).toHaveBeenCalledTimes(2));
    more.ask(one, one, one, one);
    await eventually(() => expect(service.refusals().get('HS-2212')?.count).toBe(1));
    await eventually(() => expect(service.clients).toBe(1));
  });
});

/** Opens a raw HTTP/2 stream that is never read. The gRPC client would keep reading. */
function unreadBy(service: ClientService): { readonly closed: Promise<unknown>; ask(...asks: readonly Ask[]): void } {
  const session = connectHttp2(`https://${service.address}`, { ca, checkServerIdentity: () => undefined });
  session.on('error', () => {});
  return {
    closed: new Promise((resolve) => session.once('close', resolve)),
    ask(...asks) {
      const stream = session.request({
        ':method': 'POST',
        ':path': CLIENT_METHOD,
        'content-type': 'application/grpc',
        authorization: 'Bearer read-token',
      });
      stream.on('error', () => {});
      for (const [id, ask] of asks.entries()) {
        const message = encodeRequest(id, ask);
        const head = Buffer.alloc(5);
        head.writeUInt32BE(message.length, 1);
        stream.write(Buffer.concat([head, message]));
      }
    },
  };
}

it('a watch that is consumed too slowly ends after its buffered events', async () => {
  let stopped = 0;
  const watch = new ClientWatch(() => stopped++, sizeOfEvent);
  const empty = new Uint8Array(0);
  const value = new Uint8Array(1024 * 1024);
  const tell = (index: number): void =>
    watch.push({
      type: 'decision',
      position: positionAt(index),
      proposer: 'n1',
      key: '',
      value,
      certificate: empty,
      applied: true,
    });
  for (let i = 1; i < 16; i++) tell(i);
  expect(stopped).toBe(0);
  tell(16);
  expect(stopped).toBe(1);
  watch.push({ type: 'event', event: 'lost' });
  for (let i = 1; i <= 16; i++) expect((await watch.next()).done).toBe(false);
  await expect(watch.next()).rejects.toEqual(withCode('HS-2212'));
  expect(stopped).toBe(1);
});
