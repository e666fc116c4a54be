import { HyperSyncError } from '@hypersync/base';
import type { AuditedAct, Node } from '@hypersync/host';
import { expect, it } from 'vitest';
import { cancelMigration, startMigration } from '../src/routes/migration.ts';

/** The part of a node that describes its plugin. */
const PLUGIN = { descriptor: {}, member: { deps: { plugin: { descriptor: {}, entry: { config: {} } } } } };

it('changing the key or address of a member starts a migration', async () => {
  const member = (id: string) => ({ id, address: '10.0.0.1:7000', weight: 1, publicKey: '11'.repeat(32) });
  const members = ['a', 'b', 'c', 'd'].map(member);
  const asked: unknown[] = [];
  const start = async (target: unknown) => {
    asked.push(target);
    return { to: { number: 5, mechanism: 'pbft', members }, members: {} };
  };
  const node = {
    ...PLUGIN,
    epoch: { number: 4, mechanism: 'pbft', config: {}, members },
    migration: { start },
  } as unknown as Node;
  const to = async (next: typeof members): Promise<number> => {
    const call = { body: { mechanism: 'pbft', members: next }, caller: { name: 'ops', role: 'admin' } };
    await startMigration(call as never, { node: () => node, audit: null } as never);
    return asked.length;
  };
  expect(await to(members)).toBe(0);
  expect(await to(members.map((one) => (one.id === 'b' ? { ...one, publicKey: '22'.repeat(32) } : one)))).toBe(1);
  expect(await to(members.map((one) => (one.id === 'b' ? { ...one, address: '10.0.9.9:7000' } : one)))).toBe(2);
});

/** Returns the actions and durable audit entries, in order. */
async function storyOf(handler: typeof startMigration, outcome: () => unknown): Promise<readonly string[]> {
  const story: string[] = [];
  const act = (): unknown => (story.push('the act'), outcome());
  const node = {
    ...PLUGIN,
    epoch: { number: 4, mechanism: 'raft', config: {}, members: [] },
    migration: { start: act, cancel: act },
    emit: ({ type }: { type: string }) => story.push(type),
  };
  const record = async ({ by, event }: AuditedAct): Promise<void> => {
    await new Promise(setImmediate);
    story.push(`${by} ${event}`);
  };
  const call = { body: { mechanism: 'pbft' }, caller: { name: 'ops', role: 'admin' } };
  await handler(call as never, { node: () => node, audit: { record } } as never).catch(() => story.push('refused'));
  return story;
}

it('audits the requester of a migration before it starts, and its outcome', async () => {
  const begun = ['ops migration.asked', 'the act'];
  expect(await storyOf(startMigration, () => ({ to: { members: [] } }))).toEqual([...begun, 'ops migration.done']);
  const fails = (): Promise<never> => Promise.reject(new HyperSyncError('HS-2053', 'No.'));
  expect(await storyOf(startMigration, fails)).toEqual([
    ...begun,
    'migration-failed',
    'ops migration.failed',
    'refused',
  ]);
});

it('audits a cancellation before trying it, and records success only if it worked', async () => {
  const tried = ['ops migration.cancelling', 'the act'];
  expect(await storyOf(cancelMigration, () => false)).toEqual(tried);
  expect(await storyOf(cancelMigration, () => true)).toEqual([...tried, 'ops migration.cancelled']);
});
