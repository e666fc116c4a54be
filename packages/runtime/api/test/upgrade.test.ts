import { HyperSyncError } from '@hypersync/base';
import type { AuditedAct } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { abortUpgrade, startUpgrade } from '../src/routes/upgrade.ts';
import { FakeUpgrades, STARTED } from '../../host/test/fake-upgrades.ts';
import { ask, startRunning, tokenFor, type Running } from './running.ts';

describe('the upgrade routes', () => {
  let running: Running;
  beforeAll(async () => void (running = await startRunning({ nodes: 1, api: { tokens: [tokenFor('admin')] } })));
  afterAll(() => running[Symbol.asyncDispose]());
  const send = (path: string, body?: object) =>
    ask(running.apis[0]!, `/v1/cluster/upgrade${path}`, { body, token: 'secret-admin' });

  it('explain that an embedded node cannot be upgraded', async () => {
    running.nodes[0]!.upgrades = null;
    for (const answer of [await send(''), await send('', {}), await send('/plan', {}), await send('/abort', {})])
      expect(answer.body).toMatchObject({ code: 'HS-2800', detail: expect.stringContaining('embedded') });
  });

  it('act in the name of the caller', async () => {
    const fake = new FakeUpgrades();
    running.nodes[0]!.upgrades = fake;
    expect((await send('', { release: '8', soakSeconds: 0 })).body).toEqual(STARTED);
    await send('/abort', { keep: true });
    const by = tokenFor('admin').name;
    expect(fake.requests).toEqual([
      { start: { release: '8', soakSeconds: 0, isAsked: true, by } },
      { abort: { keep: true, by } },
    ]);
  });

  it('are mirrored in the status of the cluster and in the list of members', async () => {
    const fake = new FakeUpgrades();
    running.nodes[0]!.upgrades = fake;
    await send('', {});
    for (const path of ['/v1/cluster', '/v1/cluster/members'])
      expect((await ask(running.apis[0]!, path, { token: 'secret-admin' })).body['upgrades']).toEqual(fake.status);
  });

  it.each([
    { release: '8', channel: 'stable' },
    { release: '../8' },
    { channel: '' },
    { license: 'token' },
    { mechanism: 'raft' },
    { by: 'someone else' },
    { soakSeconds: 3601 },
    { timeoutSeconds: 0 },
  ])('reject %j', async (body) => {
    const fake = new FakeUpgrades();
    running.nodes[0]!.upgrades = fake;
    for (const path of ['', '/plan']) expect((await send(path, body)).body).toMatchObject({ code: 'HS-2306' });
    expect(fake.requests).toEqual([]);
  });
});

describe.each([
  ['upgrade.asked', startUpgrade],
  ['upgrade.abort-asked', abortUpgrade],
])('the audit entry %s', (asked, handler) => {
  /** Returns the actions and durable audit entries, in order. `failing` names the one that throws. */
  async function stepsWith(failing: string | null): Promise<readonly string[]> {
    const steps: string[] = [];
    const perform = (step: string): void => {
      if (step === failing) throw new HyperSyncError('HS-2801', 'It failed.');
      steps.push(step);
    };
    const act = async (): Promise<unknown> => {
      perform('act');
      return STARTED;
    };
    const record = async ({ event }: AuditedAct): Promise<void> => {
      await new Promise(setImmediate);
      perform(event);
    };
    const context = { node: () => ({ upgrades: { start: act, abort: act } }), audit: { record } };
    await handler({ body: {}, caller: { name: 'ops' } } as never, context as never).catch(() => steps.push('error'));
    return steps;
  }

  it('is durable before the action, and followed by its outcome', async () => {
    expect(await stepsWith(null)).toEqual([asked, 'act', 'upgrade.accepted']);
    expect(await stepsWith('act')).toEqual([asked, 'upgrade.refused', 'error']);
  });

  it('is required for the action, unlike the entry of the outcome', async () => {
    expect(await stepsWith(asked)).toEqual(['error']);
    expect(await stepsWith('upgrade.accepted')).toEqual([asked, 'act']);
  });
});
