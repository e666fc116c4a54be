import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { UpgradeStatus } from '@hypersync/host';
import { expect, it, onTestFinished } from 'vitest';
import { STARTED, statusAt } from '../../../runtime/host/test/fake-upgrades.ts';
import { UpgradeWatcher } from '../../src/commands/upgrade/watcher.ts';
import type { Context } from '../../src/context.ts';
import { Remote } from '../../src/remote/remote.ts';

const DONE = statusAt({ state: 'done' }, 'upgraded');
const RESTARTING = statusAt({ state: 'restarting' }, 'restarting', 'prepared', 'prepared');
const OLDER = statusAt({ id: 'first', state: 'rolled-back', startedAt: '2029-01-01T00:00:00.000Z' }, 'reverted');
const NEWER = statusAt({ id: 'third', state: 'done', release: 9, startedAt: '2031-01-01T00:00:00.000Z' }, 'upgraded');
const interrupted = new AbortController().signal;

/** A status, an error code, or a connection that closes. */
type Reply = UpgradeStatus | `HS-${number}` | 'down';

/** Starts a server that gives these replies in order, and then repeats the last one. */
async function member(...replies: Reply[]): Promise<Remote> {
  const server = createServer((request, response) => {
    const reply = replies.length > 1 ? replies.shift() : replies[0];
    if (reply === 'down') request.socket.destroy();
    else if (typeof reply === 'string') response.writeHead(503).end(JSON.stringify({ code: reply, detail: 'No.' }));
    else response.end(JSON.stringify(reply));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return new Remote({ api, token: null, credentials: null, interrupted });
}

function watcherOf(remotes: readonly Remote[], limits: object = {}): UpgradeWatcher {
  const context = { environment: { interrupted }, report: { note: () => {} } } as unknown as Context;
  const timing = { pollMs: 1, backoff: { firstMs: 1, maxMs: 4 }, settleMs: 60_000, giveUpMs: 60_000, ...limits };
  return new UpgradeWatcher(context, remotes, timing);
}

it('survives the restart of its only member, and ignores what that member reports at first', async () => {
  const withoutSteps = statusAt({ state: 'done' });
  const only = await member(RESTARTING, 'down', 'down', 'HS-2311', statusAt(null), OLDER, withoutSteps, DONE);
  expect(await watcherOf([only]).follow(STARTED)).toEqual(DONE);
});

it.each<[string, Reply]>([
  ['stays down', 'down'],
  ['has forgotten the upgrade', OLDER],
  ['rejects the credentials', 'HS-2301'],
  ['is cut off', { ...RESTARTING, members: RESTARTING.members.map((one, i) => ({ ...one, isReachable: i === 0 })) }],
])('fails over from a member that %s', async (_, reply) => {
  const remotes = [await member(RESTARTING, reply), await member(RESTARTING, DONE)];
  expect(await watcherOf(remotes).follow(STARTED)).toEqual(DONE);
});

it('ends although the step of a member stays unknown', async () => {
  const stopped = statusAt({ state: 'stopped' });
  expect(await watcherOf([await member(stopped)], { settleMs: 20 }).follow(STARTED)).toEqual(stopped);
});

it('gives up when no member has answered for too long', async () => {
  const watcher = watcherOf([await member('down')], { giveUpMs: 50 });
  const error = { code: 'HS-2213', message: expect.stringContaining('outcome is unknown') };
  await expect(watcher.follow(STARTED)).rejects.toMatchObject(error);
  await expect(watcher.attach()).rejects.toMatchObject(error);
});

it('does not retry credentials that every member rejects', async () => {
  const watcher = watcherOf([await member('HS-2301')]);
  await expect(watcher.follow(STARTED)).rejects.toMatchObject({ code: 'HS-2301' });
  await expect(watcher.attach()).rejects.toMatchObject({ code: 'HS-2301' });
});

it('does not take the outcome of a later upgrade for its own', async () => {
  const following = watcherOf([await member(NEWER)], { settleMs: 0 }).follow(STARTED);
  await expect(following).rejects.toMatchObject({ code: 'HS-2802', message: expect.stringContaining('release 9') });
});

it('attaches to the latest upgrade that any member reports, once one is up', async () => {
  const remotes = [await member('down', OLDER), await member('HS-2311', RESTARTING)];
  expect(await watcherOf(remotes).attach()).toEqual({ remote: remotes[1], status: RESTARTING });
});
