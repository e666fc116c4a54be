/** @file What the tests with real hosts do and wait for. */
import { expect, onTestFailed, vi } from 'vitest';
import type { Host } from './hosts.ts';

export const SOON = { timeout: 60_000, interval: 20 };
export const HOUR_MS = 3_600_000;
/** For a probe that starts a process. */
const PATIENTLY = { timeout: 200_000, interval: 1000 };

export const allRun = (hosts: readonly Host[], release: number) => hosts.map(() => ({ release }));

/** Waits until every node is ready and connected to its updater. */
export async function untilHealthy(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    await vi.waitUntil(async () => (await host.metric('hypersync_updater_connected').catch(() => 0)) === 1, {
      ...SOON,
      interval: 200,
    });
    await vi.waitUntil(async () => (await host.hypersync('status', '--wait', '30')).code === 0, SOON);
  }
}

export function showLogsOnFailure(hosts: readonly Host[]): void {
  onTestFailed(() => {
    for (const { id, nodeLog, updaterLog } of hosts) console.log(id, nodeLog.slice(-3000), updaterLog.slice(-2000));
  });
}

let policies = 0;

/**
 * Makes the cluster follow `stable` in a daily window of six hours, and returns when that opens. A closed one opens in
 * about three hours. No two have the same start, so a reason that names it belongs to this policy.
 */
export async function enablePolicy(host: Host, window: 'open' | 'closed', ...flags: string[]): Promise<string> {
  const opens = Date.now() + (window === 'open' ? -1 : 3) * HOUR_MS + 60_000 * policies++;
  const start = new Date(opens).toISOString().slice(11, 16);
  const soak = flags.includes('--soak') ? [] : ['--soak', '0'];
  const policy = ['--channel', 'stable', '--window', `daily ${start} 6h`, ...soak, ...flags];
  const enabled = await host.hypersync('upgrade', 'auto', 'enable', ...policy);
  expect(enabled).toMatchObject({ code: 0 });
  return enabled.json.window.opensAt;
}

/** Waits until a member reports this scheduling member, with this reason for starting no upgrade. */
export async function untilWaiting(host: Host, scheduler: string, reason: RegExp): Promise<void> {
  const report = async () => (await host.hypersync('upgrade', 'auto')).json;
  await expect.poll(report, PATIENTLY).toMatchObject({ scheduler, reason: expect.stringMatching(reason) });
}

/** Waits until a member reports this latest upgrade and these members, and returns the upgrade. */
export async function untilUpgrade(host: Host, upgrade: object, members: readonly object[]): Promise<object> {
  return vi.waitFor(async () => {
    const { json } = await host.hypersync('upgrade', 'status');
    expect(json).toMatchObject({ upgrade, members });
    return json.upgrade;
  }, PATIENTLY);
}

/** Waits until every updater has finished its work on the latest upgrade that it has begun. */
export async function untilUpdatersRest(hosts: readonly Host[]): Promise<void> {
  const isResting = ({ updaterLog: log }: Host) => log.lastIndexOf('has ended.') >= log.lastIndexOf(': preparing.');
  await vi.waitUntil(() => hosts.every(isResting), SOON);
}
