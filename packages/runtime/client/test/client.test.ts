import { createConnection, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { HyperSyncError, isHyperSyncError, toUtf8 } from '@hypersync/base';
import {
  openClientService,
  type ClientHandler,
  type ClientService,
  type LogPosition,
  type ProposeRequest,
} from '@hypersync/network';
import type { Position } from '@hypersync/interface';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { asDecided, connect, type Client } from '../src/index.ts';

const position = { class: 'total-order', epoch: 1, index: 1 } as const;
const proof = Uint8Array.of(7);

/** A proxy in front of a node that can stop forwarding without closing connections. */
class Line {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server) {
    this.#server = server;
  }

  static async to(target: string): Promise<Line> {
    const server = createServer((near) => {
      const far = createConnection(Number(target.split(':')[1]), '127.0.0.1');
      for (const socket of [near, far]) line.#sockets.add(socket.on('error', () => {}));
      near.pipe(far).pipe(near);
    });
    const line = new Line(server);
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
    return line;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  hang(): void {
    for (const socket of this.#sockets) socket.unpipe().pause();
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }
}

describe('a client', () => {
  const open: { close(): unknown }[] = [];
  afterEach(async () => {
    for (const one of open.splice(0).reverse()) await one.close();
  });

  /** A node that keeps what was written, each operation once. */
  const node = async (
    propose?: (request: ProposeRequest) => unknown,
    watch: ClientHandler['watch'] = async function* () {},
    found?: { readonly position: Position; readonly values: readonly Uint8Array[] },
  ) => {
    const asked: ProposeRequest[] = [];
    const held = new Map<string, Uint8Array>();
    const read = vi.fn<ClientHandler['read']>(async ({ key }) => {
      return { position, values: held.has(key) ? [held.get(key)!] : [], ...found, node: 'n' };
    });
    const handler: ClientHandler = {
      async propose(request) {
        asked.push(request);
        await propose?.(request);
        const { key = '', value, kind, expected } = request;
        const compares = kind?.startsWith('compare') === true;
        const fits = !compares || Buffer.compare(held.get(key) ?? Buffer.of(), expected ?? Buffer.of()) === 0;
        if (fits && kind?.endsWith('delete') === true) held.delete(key);
        else if (fits) held.set(key, value);
        return {
          position,
          result: compares ? Uint8Array.of(fits ? 1 : 0) : null,
          certificate: proof,
          node: 'n',
        };
      },
      read,
      watch,
      status: async () => ({ node: 'n' }),
      admin: async () => null,
    };
    const service = await openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler });
    open.push(service);
    return { service, asked, read };
  };
  const to = (services: readonly ClientService[], timeoutMs = 5000): Client => {
    const client = connect({ addresses: services.map(({ address }) => address), insecure: true, timeoutMs });
    open.push(client);
    return client;
  };

  it('update retries after a concurrent write, and replaces the siblings that it read', async () => {
    let isFirst = true;
    const { service, asked } = await node(() => {
      if (!isFirst) return null;
      isFirst = false;
      return other.propose('cart', 'milk');
    });
    const other = to([service]);
    const client = to([service]);
    const withBread = (values: readonly { text(): string }[]): string =>
      [...values.map((one) => one.text()), 'bread'].join(' ');
    expect(await client.update('cart', withBread)).toMatchObject({ success: true });
    expect((await client.read('cart')).value?.text()).toBe('milk bread');

    const context = { n: 3, m: 1 };
    const seen = { class: 'causal', epoch: 1, dot: { node: 'n', counter: 3 }, context } as const;
    const siblings = await node(undefined, undefined, {
      position: seen,
      values: ['milk', 'eggs'].map((text) => Buffer.from(text)),
    });
    await to([siblings.service]).update('cart', withBread);
    expect(siblings.asked).toMatchObject([{ key: 'cart', value: toUtf8('milk eggs bread'), seen }]);
    expect(asked.every((request) => request.seen === undefined)).toBe(true);
  });

  it('writes and reads text, bytes and JSON', async () => {
    const client = to([(await node()).service]);
    const written = await client.propose('claim', { id: 'claim-123', accepted: true });
    expect(written).toMatchObject({ success: true, value: { id: 'claim-123' }, certificate: proof, node: 'n' });
    expect((await client.read('claim')).value?.json()).toEqual({ id: 'claim-123', accepted: true });
    await client.propose('word', 'blue');
    expect((await client.read('word')).value?.text()).toBe('blue');
    expect((await client.read('nothing')).value).toBeUndefined();
  });

  it('reports whether a conditional write matched', async () => {
    const client = to([(await node()).service]);
    expect((await client.propose('lock', 'mine', { expected: null })).success).toBe(true);
    expect((await client.propose('lock', 'yours', { expected: null })).success).toBe(false);
    expect((await client.propose('lock', 'yours', { expected: 'mine' })).success).toBe(true);
    expect(await client.delete('lock', { expected: 'mine' })).toBe(false);
    expect(await client.delete('lock', { expected: undefined })).toBe(false);
    expect((await client.read('lock')).value?.text()).toBe('yours');
    expect(await client.delete('lock', { expected: 'yours' })).toBe(true);
    expect((await client.read('lock')).value).toBeUndefined();
  });

  it('treats expected: undefined as no value', async () => {
    const client = to([(await node()).service]);
    const take = async (who: string): Promise<boolean> => {
      const { value } = await client.read('job');
      return (await client.propose('job', who, { expected: value?.text() })).success;
    };
    expect(await Promise.all([take('ada'), take('bob')])).toEqual([true, false]);
  });

  it('accepts a value from a read as expected or new value', async () => {
    const client = to([(await node()).service]);
    await client.propose('stock', 5);
    const { value } = await client.read('stock');
    expect((await client.propose('stock', 4, { expected: value })).success).toBe(true);
    await client.propose('copy', value!);
    expect((await client.read('copy')).value?.json()).toBe(5);
  });

  it('asDecided encodes a write like propose, including expected: undefined', () => {
    const plain = asDecided('job', 'ada');
    const ifFree = asDecided('job', 'ada', { expected: null });
    expect(asDecided('job', 'ada', { expected: undefined })).toEqual(ifFree);
    expect(ifFree).not.toEqual(plain);
  });

  it('rejects an oversized write without affecting the connection or other requests', async () => {
    const { service, asked } = await node();
    const client = to([service]);
    const half = 'x'.repeat(6_000_000);
    const large = [
      client.propose('big', 'x'.repeat(11_000_000)),
      client.propose('both', half, { expected: half }),
      client.propose('x'.repeat(2_000_000), ''),
    ];
    const refused = large.map((one) => expect(one).rejects.toMatchObject({ code: 'HS-1008' }));
    await Promise.all([...refused, client.propose('small', 'x')]);
    expect(asked).toHaveLength(1);
  });

  it('rejects calls at once after close, and ends its watches', async () => {
    const { service } = await node(undefined, () => ({
      [Symbol.asyncIterator]: () => ({
        next: () => new Promise<never>(() => {}),
        return: async () => ({ done: true, value: undefined }),
      }),
    }));
    const client = to([service], 60_000);
    await client.propose('a', 'b');
    const watched = client.watch().next();
    client.close();
    expect(await watched).toEqual({ done: true, value: undefined });
    await expect(client.read('a')).rejects.toMatchObject({ code: 'HS-2213', message: 'This client was closed.' });
  });

  it('requires an address and a well-formed token, and never prints the token', () => {
    expect(() => connect({ addresses: [], insecure: true })).toThrow(/addresses/);
    const broken = (): unknown => connect({ addresses: ['a:1'], insecure: true, token: 'se\ncret' });
    expect(broken).toThrow(/^token: (?!.*cret)/);
  });

  it('retries transient errors with the same session and sequence', async () => {
    let failures = 2;
    const { service, asked } = await node(() => {
      if (failures-- > 0) throw new HyperSyncError('HS-2017', 'no quorum yet');
    });
    await to([service]).propose('a', 'b');
    expect(asked).toHaveLength(3);
    expect(new Set(asked.map(({ session }) => `${session?.id}/${session?.sequence}`)).size).toBe(1);
  });

  it('rejects a key that is not valid Unicode instead of reading another', async () => {
    const { service } = await node();
    await expect(to([service]).read('\ud800')).rejects.toMatchObject({ code: 'HS-2019' });
  });

  it('does not retry a permanent rejection', async () => {
    const { service, asked } = await node(() => {
      throw new HyperSyncError('HS-2019', 'a register cannot do that');
    });
    await expect(to([service]).propose('a', 'b')).rejects.toMatchObject({ code: 'HS-2019' });
    expect(asked).toHaveLength(1);
  });

  it('fails over when a node is lost', async () => {
    const [first, second] = [await node(), await node()];
    const client = to([first.service, second.service]);
    await client.propose('a', '1');
    await first.service.close({ drainMs: 0 });
    await client.propose('a', '2');
    expect([first.asked.length, second.asked.length]).toEqual([1, 1]);
  });

  it('fails over from a node without a quorum, and sends the retry age to the next one', async () => {
    const first = await node(() => {
      throw new HyperSyncError('HS-2059', 'n hears too few of the others');
    });
    const second = await node();
    await to([first.service, second.service]).propose('a', 'b');
    expect([first.asked, second.asked]).toMatchObject([[{ value: toUtf8('b') }], [{ repeats: expect.any(Number) }]]);
    expect(first.asked[0]).not.toHaveProperty('repeats');
  });

  it.each(['HS-2052', 'HS-2024'] as const)(
    'fails over from a failed node (%s), or reports the error if it has no other',
    async (code) => {
      const first = await node(() => {
        throw new HyperSyncError(code, 'out');
      });
      const second = await node();
      await expect(to([first.service]).propose('a', 'b')).rejects.toMatchObject({ code });
      expect(first.asked).toHaveLength(1);
      await to([first.service, second.service]).propose('a', 'b');
      expect(second.asked.map(({ repeats }) => repeats)).toEqual([undefined]);
    },
  );

  it('sends no retry age if the earlier attempt cannot have taken effect', async () => {
    let isFirst = true;
    const { service, asked } = await node(() => {
      if (!isFirst) return;
      isFirst = false;
      throw new HyperSyncError('HS-2212', 'too much at once');
    });
    await to([service]).propose('a', 'b');
    expect(asked).toHaveLength(2);
    expect(asked[1]).not.toHaveProperty('repeats');
  });

  it('reports an unknown outcome whatever error rejects the retry', async () => {
    const refusal = new HyperSyncError('HS-2212', 'too much at once');
    const later: readonly (() => unknown)[] = [
      () => Promise.reject(refusal),
      () => Promise.reject(new HyperSyncError('HS-2210', 'unknown token')),
    ];
    for (const next of later) {
      let isFirst = true;
      const { service } = await node(() => {
        if (!isFirst) return next();
        isFirst = false;
        throw new HyperSyncError('HS-2021', 'the node stops');
      });
      // The timeout must leave room for the retry on a busy machine.
      await expect(to([service], 2000).propose('a', 'b')).rejects.toMatchObject({ code: 'HS-2017' });
    }
    let isFirst = true;
    const silent = await node(() => {
      if (!isFirst) return new Promise(() => {});
      isFirst = false;
      throw refusal;
    });
    await expect(to([silent.service], 2000).propose('a', 'b')).rejects.toMatchObject({ code: 'HS-2017' });
  });

  it('soon tries another node if one accepts the connection and stays silent', async () => {
    // It reads, so that its socket closes with the client's.
    const mute = createServer((socket) => socket.on('error', () => {}).resume());
    await new Promise<void>((resolve) => void mute.listen(0, '127.0.0.1', resolve));
    open.push({ close: () => mute.close() });
    const { service } = await node();
    const addresses = [`127.0.0.1:${(mute.address() as AddressInfo).port}`, service.address];
    const client = connect({ addresses, insecure: true, timeoutMs: 8000 });
    open.push(client);
    await client.propose('a', 'b');
  });

  it('fails over from a hung node whose connection stays open', async () => {
    const [first, second] = [await node(), await node()];
    const line = await Line.to(first.service.address);
    open.push(line);
    const client = connect({ addresses: [line.address, second.service.address], insecure: true, timeoutMs: 20_000 });
    open.push(client);
    await client.propose('a', '1');
    line.hang();
    await client.propose('a', '2');
    expect([first.asked.length, second.asked.length]).toEqual([1, 1]);
  });

  describe('with Byzantine fault tolerance', () => {
    const forgedReply = { position: { ...position, index: 9 }, values: [toUtf8('a lie')] };
    const careful = async (count: number, byzantineCount: number, timeoutMs = 5000): Promise<Client> => {
      const nodes = await Promise.all(
        Array.from({ length: count }, (_, i) =>
          node(undefined, undefined, i < byzantineCount ? forgedReply : undefined),
        ),
      );
      const client = connect({
        addresses: nodes.map(({ service }) => service.address),
        insecure: true,
        faulty: 1,
        timeoutMs,
      });
      open.push(client);
      return client;
    };

    it('accepts f + 1 matching replies', async () => {
      const client = await careful(4, 1);
      expect(await client.propose('a', 'b')).toMatchObject({ success: true, position });
      expect((await client.read('a')).value?.text()).toBe('b');
    });

    it('tolerates unreachable nodes', async () => {
      const [first, second, gone] = [await node(), await node(), await node()];
      await gone.service.close({ drainMs: 0 });
      const addresses = [gone, first, second].map(({ service }) => service.address);
      const client = connect({ addresses, insecure: true, faulty: 1 });
      open.push(client);
      await client.propose('a', 'b');
      expect([first.asked.length, second.asked.length]).toEqual([1, 1]);
    });

    it('fails without f + 1 matching replies, and requires 2f + 1 addresses', async () => {
      const [honest, one, other] = [
        await node(),
        await node(undefined, undefined, forgedReply),
        await node(undefined, undefined, { ...forgedReply, values: [toUtf8('another lie')] }),
      ];
      const addresses = [honest, one, other].map(({ service }) => service.address);
      // An address that is listed twice still has one vote.
      const client = connect({
        addresses: [...addresses, one.service.address],
        insecure: true,
        faulty: 1,
        timeoutMs: 60_000,
      });
      open.push(client);
      const outcome = client.read('a').catch((error: unknown) => error);
      // The client retries until its time is over.
      await expect.poll(() => honest.read.mock.calls.length).toBeGreaterThan(1);
      const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000);
      onTestFinished(() => now.mockRestore());
      expect(await outcome).toMatchObject({ code: 'HS-2215' });
      expect(() => connect({ addresses: addresses.slice(1), insecure: true, faulty: 1 })).toThrow('at least 3');
    });
  });

  it('resumes a watch after the last delivered decision, however often it breaks', async () => {
    const from: (LogPosition | null)[] = [];
    // Two decisions, and the node ends the watch; of the first six it keeps only the last.
    const { service } = await node(undefined, async function* (asked) {
      from.push(asked);
      const wanted = asked?.index ?? 1;
      const index = wanted === 5 ? 6 : wanted;
      yield { type: 'bearing', next: { epoch: 1, index }, missed: index > wanted };
      for (const at of [index, index + 1]) {
        const decision = { proposer: 'n', key: '', value: Uint8Array.of(at), certificate: proof, applied: true };
        yield { type: 'decision', position: { ...position, index: at }, ...decision };
      }
    });
    const told: unknown[] = [];
    for await (const news of to([service]).watch()) {
      told.push(news.type === 'decision' ? news.value?.[0] : news);
      if (told.length === 7) break;
    }
    expect(told).toEqual([1, 2, 3, 4, { type: 'gap', next: { epoch: 1, index: 6 } }, 6, 7]);
    expect(from).toEqual([null, { epoch: 1, index: 3 }, { epoch: 1, index: 5 }]);
  });

  it('ends a watch when no node answers within the call timeout', async () => {
    const { service } = await node();
    await service.close();
    await expect(to([service], 200).watch().next()).rejects.toMatchObject({ code: 'HS-2213' });
  });

  it('times out, and says that the write may still take effect', async () => {
    const { service } = await node(() => {
      throw new HyperSyncError('HS-2017', 'no quorum yet');
    });
    const error: unknown = await to([service], 200)
      .propose('a', 'b')
      .catch((thrown: unknown) => thrown);
    expect(isHyperSyncError(error) && error.code).toBe('HS-2017');
  });
});
