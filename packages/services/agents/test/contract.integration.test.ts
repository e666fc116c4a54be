import { codes, LIMITS } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { GatewayOptions } from '../src/index.ts';
import { NatsServer } from './nats-server.ts';
import { CONTRACTS, codeOf, ignore, open, range } from './gateway-contract.ts';

describe('gateways on NATS', () => {
  let server: NatsServer;
  let namespaces = 0;
  // The user has only the permissions that the manual lists.
  const allowed = JSON.stringify(['hypersync.agents.>', '_INBOX.>', '$JS.API.INFO', '$JS.API.STREAM.>']);
  const user = `{ user: app, password: secret, permissions: { publish: ${allowed}, subscribe: ${allowed} } }`;
  beforeAll(async () => void (server = await NatsServer.start(`authorization { users: [${user}] }`)));
  afterAll(() => server.kill());
  const pair = (options: GatewayOptions = {}) =>
    open({
      ...options,
      nats: { servers: [server.url], user: 'app', password: 'secret', namespace: `n${namespaces++}` },
    });
  for (const contract of CONTRACTS) contract(pair);

  it('keeps the agents of a closed gateway as offline, until they are taken over or removed', async () => {
    const { a, b } = await pair();
    for (const id of ['x', 'y']) await a.register({ id }, ignore);
    await b.send('x', '');
    expect(await codeOf(b.unregister('x'))).toBe(codes.agentIdTaken);
    expect(await (await pair()).a.lookup('x')).toBeNull();
    await a.close();
    expect(await b.lookup('x')).toMatchObject({ presence: 'offline' });
    expect(await codeOf(b.send('x', ''))).toBe(codes.agentOffline);
    await b.register({ id: 'x' }, ignore);
    expect(await b.unregister('y')).toBe(true);
    expect((await b.find()).agents).toMatchObject([{ id: 'x', gateway: b.id }]);
  });

  it('gives an ID to a successor when the closing gateway has drained, and no earlier', async () => {
    const { a, b } = await pair();
    const gate = Promise.withResolvers<void>();
    const steps: string[] = [];
    await b.register({ id: 'other' }, ignore);
    await a.register({ id: 'w', groups: ['g'] }, () => gate.promise.then(() => steps.push('drained')));
    await b.send('w', '');
    const closed = a.close();
    const registered = b.register({ id: 'w' }, ignore).then(() => steps.push('registered'));
    expect(await b.publish('g', '')).toEqual({ delivered: 0, dropped: 1, unreachable: [] });
    expect(await codeOf(b.send('w', ''))).toBe(codes.agentOffline);
    gate.resolve();
    await Promise.all([closed, registered]);
    expect(steps).toEqual(['drained', 'registered']);
  });

  it('bounds the outgoing queue', async () => {
    const { a, b } = await pair();
    await a.register({ id: 'w' }, ignore);
    const payload = new Uint8Array(LIMITS.agentPayloadBytes);
    const results = await Promise.all(range(70).map(() => codeOf(b.send('w', payload))));
    expect(results).toEqual(range(70).map((i) => (i < 63 ? 'ok' : codes.agentQueueFull)));
    await b.send('w', payload);
  });
});
