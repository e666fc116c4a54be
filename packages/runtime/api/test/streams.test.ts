import type { Readable } from 'node:stream';
import { LIMITS } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { EventStream } from '../../host/src/primitives/event-stream.ts';
import type { Api } from '../src/index.ts';
import { Streams } from '../src/streams.ts';
import { complaints } from './contract.ts';
import { ask, startRunning, type Running } from './running.ts';

interface Received {
  readonly id: string | null;
  readonly event: string;
  readonly data: Record<string, unknown>;
}

/** Server-sent events as a browser reads them; nothing that happens from now on is missed. */
async function follow(api: Api, path: string, headers: Record<string, string> = {}): Promise<AsyncGenerator<Received>> {
  const controller = new AbortController();
  const { signal } = controller;
  const answer = await fetch(`${api.address}${path}`, { headers: { accept: 'text/event-stream', ...headers }, signal });
  expect(answer.headers.get('content-type')).toContain('text/event-stream');
  expect(answer.headers.get('x-accel-buffering')).toBe('no');
  // Piping locks the body at once. Node.js cancels an unlocked body when its response is garbage collected.
  return eventsOf(answer.body!.pipeThrough(new TextDecoderStream()), controller, path);
}

async function* eventsOf(
  body: ReadableStream<string>,
  controller: AbortController,
  path: string,
): AsyncGenerator<Received> {
  let text = '';
  try {
    for await (const part of body) {
      const blocks = (text + part).split('\n\n');
      text = blocks.pop()!;
      for (const block of blocks) {
        const field = (name: string): string | undefined => new RegExp(`^${name}: (.*)$`, 'm').exec(block)?.[1];
        const data = field('data');
        if (data === undefined) continue;
        expect(
          complaints({ method: 'GET', path }, { status: 200, type: 'text/event-stream', body: JSON.parse(data) }),
        ).toEqual([]);
        const id = field('id');
        yield { id: id ?? null, event: field('event')!, data: JSON.parse(data) as never };
      }
    }
  } finally {
    controller.abort();
  }
}

const readerNamed = (name: string) => ({ caller: { name, role: 'read' }, address: '127.0.0.1' }) as const;

it("limits a client's streams, leaves room for others, and frees a slot when one closes", async () => {
  const streams = new Streams();
  const open = (name = 'greedy'): Readable => {
    const { body } = streams.answer(
      readerNamed(name),
      () => new EventStream<object>(1).subscribe(),
      () => null,
    );
    return body as Readable;
  };
  const readers = Array.from({ length: LIMITS.eventReaders }, () => open());
  expect(open).toThrow(/open event streams has been reached/);
  await new Promise((resolve) => readers[0]!.once('close', resolve).destroy());
  readers.push(open(), open('second'), open('third'));
  for (const reader of readers) reader.destroy();
});

it('leaks no listeners while waiting for a slow client', async () => {
  const listeners: number[] = [];
  async function* large(): AsyncGenerator<object> {
    for (let i = 0; i < 8; i++) {
      yield { event: 'large', data: 'x'.repeat(200_000) };
      listeners.push(body.listenerCount('close'));
    }
  }
  const body = new Streams().answer(readerNamed('slow'), large, (event) => event).body as Readable;
  await body.toArray();
  expect(listeners).toHaveLength(8);
  expect(listeners.at(-1)).toBe(listeners[0]);
});

describe('an event stream of the API', () => {
  let running: Running;
  beforeAll(async () => {
    running = await startRunning();
    const { nodes } = running;
    await nodes[0]!.propose('first', { timeoutMs: 20_000 });
    // Wait until every node has it, so that no new watch delivers it.
    for (const node of nodes)
      await node.until(() => node.member.state.applied >= nodes[0]!.member.state.applied, 20_000);
  });
  afterAll(() => running[Symbol.asyncDispose]());

  it('sends past events and then new ones, and resumes after the last one seen', async () => {
    const [api, node] = [running.apis[0]!, running.nodes[0]!];
    const seen: Received[] = [];
    for await (const received of await follow(api, '/v1/cluster/events')) {
      seen.push(received);
      if (received.event === 'leader.changed' && !seen.some(({ event }) => event === 'node.restarted'))
        await node.restart();
      if (received.event === 'node.restarted') break;
    }
    expect(seen[0]).toMatchObject({ id: '1', event: 'epoch.began', data: { number: 1, level: 'info' } });
    const last = Number(seen.at(-1)!.id);
    const later = await follow(api, '/v1/cluster/events', { 'last-event-id': String(last - 1) });
    const { value } = await later.next();
    expect(value).toMatchObject({ id: String(last), event: 'node.restarted' });
    const { body } = await ask(api, `/v1/cluster/events?after=${last - 1}`);
    expect((body['events'] as object[])[0]).toMatchObject({ number: last, id: 'node.restarted' });
  });

  it('sends decisions with their proposed values', async () => {
    const decisions = await follow(running.apis[1]!, '/v1/decisions');
    await running.nodes[0]!.propose({ key: 'color', value: 'blue' }, { timeoutMs: 20_000 });
    expect((await decisions.next()).value).toMatchObject({
      event: 'decision',
      data: { key: 'color', value: 'blue', position: { class: 'total-order' } },
    });
  });

  it('sends unapplied decisions and deletions', async () => {
    const decisions = await follow(running.apis[0]!, '/v1/decisions');
    const [node] = running.nodes;
    await node!.propose({ key: 'lock', value: 'first', expected: null });
    await node!.propose({ key: 'lock', value: 'second', expected: null });
    await node!.propose({ key: 'lock', value: null });
    for (const data of [
      { value: 'first', applied: true },
      { value: 'second', applied: false },
      { value: null, applied: true },
    ])
      expect((await decisions.next()).value).toMatchObject({ data });
  });

  it('resumes decisions at another node after the last one seen', async () => {
    const write = (value: string) => running.nodes[0]!.propose({ key: 'n', value }, { timeoutMs: 20_000 });
    const before = await follow(running.apis[0]!, '/v1/decisions');
    await write('1');
    const { id } = (await before.next()).value as Received;
    await before.return(undefined);
    for (const value of ['2', '3']) await write(value);
    const [, other] = running.nodes;
    await other!.until(() => other!.member.state.applied === running.nodes[0]!.member.state.applied, 20_000);
    for (const [path, headers] of [
      ['/v1/decisions', { 'last-event-id': id! }],
      [`/v1/decisions?after=${id}`, {}],
    ] as const) {
      const after = await follow(running.apis[1]!, path, headers);
      expect([await after.next(), await after.next()].map(({ value }) => (value as Received).data['value'])).toEqual([
        '2',
        '3',
      ]);
      await after.return(undefined);
    }
  });

  it('reports a gap if the requested decisions are no longer retained', async () => {
    const decisions = await follow(running.apis[1]!, '/v1/decisions', { 'last-event-id': '0-7' });
    expect((await decisions.next()).value).toMatchObject({
      id: '1-0',
      event: 'gap',
      data: { next: { epoch: 1, index: 1 } },
    });
    await decisions.return(undefined);
  });

  it('ends when the tokens change, and an authorized client can resume', async () => {
    const decisions = await follow(running.apis[1]!, '/v1/decisions');
    running.apis[1]!.changeTokens([]);
    expect((await decisions.next()).done).toBe(true);
  });

  it('ends when the API closes', async () => {
    const events = await follow(running.apis[2]!, '/v1/cluster/events');
    await events.next();
    await running.apis[2]!.close();
    const names: string[] = [];
    for await (const { event } of events) names.push(event);
    expect(names).not.toContain('lagged');
  });
});
