import { expect, it } from 'vitest';
import { eventually } from '../../../../../test/world/member.ts';
import { replace } from '../../../../../test/world/virtual-clock.ts';
import { WEEKDAYS, type UpgradePolicy } from '../../src/epoch/upgrade-policy.ts';
import type { Node } from '../../src/node/node.ts';
import { reportUnattendedUpgrades, startUnattendedUpgrades } from '../../src/unattended/service.ts';
import { FakeUpgrades, planWith } from '../fake-upgrades.ts';
import { withNodes } from '../simulated-nodes.ts';

const window = { days: WEEKDAYS, start: '02:00', minutes: 60, timeZone: 'Europe/Berlin' };
const POLICY: UpgradePolicy = { channel: 'stable', window, onRecall: 'now', allowDowntime: false };

it('a cluster schedules on its first member, and on the next once that has left', () =>
  withNodes({ mechanism: 'raft', size: 3 }, async ({ nodes }) => {
    const last = nodes[2];
    const schedulersAre = (id: string, among: readonly Node[] = nodes) =>
      eventually(async () => {
        const reports = await Promise.all(among.map((node) => reportUnattendedUpgrades(node, 0)));
        expect(reports).toMatchObject(among.map(() => ({ scheduler: id })));
      });
    const fakes = nodes.map(() => new FakeUpgrades());
    // The test runs the schedulers' checks itself, in place of their timers.
    const checks: (() => void)[] = [];
    const restore = replace(globalThis, 'setInterval', (check: () => void) => {
      checks.push(check);
      return setTimeout(() => {});
    });
    using services = new DisposableStack();
    const sinks = { log: { info: () => {}, warn: () => {} }, audit: { record: async () => {} } };
    for (const node of nodes) services.use(startUnattendedUpgrades(node, sinks));
    restore();

    await last.migration.start({ mechanism: 'raft', unattended: POLICY });
    for (const [i, node] of nodes.entries()) {
      const upgrades = (node.upgrades = fakes[i]!);
      upgrades.planned = planWith({ recall: 'It is recalled.', problems: i === 0 ? ['No \u001b[2Jupdater.'] : [] });
    }
    await schedulersAre('n1');
    for (const check of checks) check();
    expect(fakes.map(({ plans }) => plans)).toEqual([1, 0, 0]);
    await eventually(async () =>
      expect(await reportUnattendedUpgrades(last, 0)).toMatchObject({ reason: 'No  [2Jupdater.' }),
    );

    await last.migration.start({ mechanism: 'raft', members: last.epoch.members.slice(1) });
    await schedulersAre('n2', nodes.slice(1));
    for (const check of checks) check();
    await eventually(() => expect(fakes.map(({ started }) => started.length)).toEqual([0, 1, 0]));
  }));
