// @module-tag slow
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { formatWindow, parseWindow } from '../../src/commands/unattended/window-text.ts';
import { Workspace, type Variables } from '../served-nodes.ts';

/** Starts a cluster, and returns functions that run commands on the host of its first node. */
async function clusterOf(ids: readonly string[], mechanism: string, settings: Variables = {}) {
  const space = new Workspace(hostWith(mechanism));
  await space.certify(ids, mechanism);
  await Promise.all(ids.map((id) => space.serve({ ...space.on(id), ...settings }).started));
  for (const id of ids) await space.succeed(space.on(id), 'status --wait 60');
  const host = space.on(ids[0]!);
  const json = async (line: string): Promise<unknown> => {
    const result: unknown = JSON.parse((await space.succeed(host, `${line} --output json`)).out);
    checkOutput(result);
    return result;
  };
  return { json, run: (line: string) => space.run(host, line) };
}

// The workspace splits a command line at spaces, so tabs separate the parts of the window.
const ENABLE = 'upgrade auto enable --channel stable --window sun,sat\t2:00\t3h\tEurope/Berlin';

it.each([
  ['daily 00:00 24h', 'daily 00:00 24h UTC'],
  [' Fri-Mon,wed,sat  2:30 90m Asia/Tokyo', 'mon,wed,fri,sat,sun 02:30 1h30m Asia/Tokyo'],
  ['tue-mon 23:59 15m', 'daily 23:59 15m UTC'],
])('reads the window %j', (text, canonical) => {
  expect(formatWindow(parseWindow(text))).toBe(canonical);
});

it.each([
  ['sun 02:00', 'three or four parts'],
  ['sun 02:00 3h UTC now', 'three or four parts'],
  ['sunday 02:00 3h', 'The days'],
  ['mon- 02:00 3h', 'The days'],
  ['mon-wed-fri 02:00 3h', 'The days'],
  ['sun 24:00 3h', 'The start'],
  ['sun :30 3h', 'The start'],
  ['sun 02:00 3', 'The length'],
  ['sun 02:00 24h1m', 'The length'],
  ['sun 02:00 3h Mars/Olympus', 'The time zone'],
])('refuses the window %j', (text, message) => {
  expect(() => parseWindow(text)).toThrow(message);
});

it('enables, shows and disables a policy', async () => {
  const { json, run } = await clusterOf(['a'], 'raft');
  expect((await run('upgrade auto')).out).toBe('Unattended upgrades are off.\n');
  const wrong = ['enable --channel stable', 'disable --channel stable', 'pause'].map(
    (words) => `upgrade auto ${words}`,
  );
  for (const line of [...wrong, `${ENABLE} --soak 3601`, `${ENABLE} --channel Stable`, `${ENABLE} --release 8`])
    expect((await run(line)).code, line).toBe(64);

  const window = { days: ['sat', 'sun'], start: '02:00', minutes: 180, timeZone: 'Europe/Berlin' };
  expect(await json(`${ENABLE} --on-recall now --allow-downtime --soak 0`)).toMatchObject({
    policy: { channel: 'stable', window, onRecall: 'now', allowDowntime: true, soakSeconds: 0 },
  });
  const policy = { channel: 'stable', window, onRecall: 'window', allowDowntime: false };
  expect(await json(ENABLE)).toMatchObject({ policy, scheduler: 'a' });
  await json(ENABLE);
  expect(JSON.parse((await run('status --wait 30 --output json')).out)).toMatchObject({ running: { epoch: 3 } });
  expect((await run('upgrade auto show')).out).toMatch(
    /"stable" .* sat,sun 02:00 3h Europe\/Berlin[^]*Node "a" starts/,
  );
  expect(await json('upgrade auto disable')).toMatchObject({ policy: null, window: null });
});

it('changes the policy of a Byzantine cluster through enough members', { tags: ['slow'] }, async () => {
  const { json } = await clusterOf(['a', 'b', 'c', 'd'], 'simple-bft');
  expect(await json(ENABLE)).toMatchObject({ policy: { channel: 'stable' } });
  await json('governance enable');
  expect(await json('upgrade auto')).toMatchObject({ policy: { channel: 'stable' } });
});
