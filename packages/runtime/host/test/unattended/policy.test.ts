// @module-tag slow
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@hypersync/network';
import { beforeAll, describe, expect, it } from 'vitest';
import { createNode } from '../../src/create-node.ts';
import { decodeEpoch, encodeEpoch, type Epoch } from '../../src/epoch/epoch.ts';
import { withUpgradePolicy } from '../../src/epoch/features.ts';
import { WEEKDAYS, type UpgradePolicy } from '../../src/epoch/upgrade-policy.ts';
import { unchangedEpoch } from '../../src/governance/requests.ts';
import type { Host } from '../../src/plugins/host.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';

const window = { days: WEEKDAYS, start: '02:00', minutes: 60, timeZone: 'Europe/Berlin' };
const POLICY: UpgradePolicy = { channel: 'stable', window, onRecall: 'now', allowDowntime: false };

describe('the epoch record', () => {
  const plain: Epoch = { number: 1, mechanism: 'raft', config: {}, members: [] };
  const current: Epoch = { ...plain, featureVersion: 3 };
  const reread = (epoch: object) => (): Epoch => decodeEpoch(encodeEpoch(epoch as Epoch), 'The record');

  it('holds a policy only from feature version 3 on', () => {
    expect(reread({ ...current, unattended: POLICY })().unattended).toEqual(POLICY);
    for (const older of [plain, { ...plain, featureVersion: 2 }]) {
      expect(reread({ ...older, unattended: POLICY })).toThrow('valid epoch record');
    }
  });

  it.each([
    { channel: '../stable' },
    { onRecall: 'never' },
    { allowDowntime: 'yes' },
    { soakSeconds: 3601 },
    { command: 'reboot' },
    { window: null },
    { window: { ...window, days: [] } },
    { window: { ...window, days: ['mon', 'mon'] } },
    { window: { ...window, days: ['someday'] } },
    { window: { ...window, start: '24:00' } },
    { window: { ...window, minutes: 14 } },
    { window: { ...window, timeZone: '' } },
  ])('refuses a policy with %j', (change) => {
    const unattended = { ...POLICY, ...change } as UpgradePolicy;
    expect(reread({ ...current, unattended })).toThrow('valid epoch record');
    expect(() => withUpgradePolicy(current, current, unattended)).toThrow('Nothing has changed');
  });

  it('takes no unknown time zone, but keeps one that another member has accepted', () => {
    const unattended = { ...POLICY, window: { ...window, timeZone: 'Mars/Olympus' } };
    expect(() => withUpgradePolicy(current, current, unattended)).toThrow('"Mars/Olympus" is unknown');
    expect(withUpgradePolicy(current, reread({ ...current, unattended })(), undefined).unattended).toEqual(unattended);
  });

  it('keeps the policy in the epochs that governance starts', () => {
    expect(unchangedEpoch({ epoch: { ...current, unattended: POLICY } }, 2).unattended).toEqual(POLICY);
  });
});

describe('a cluster', () => {
  let host: Host;
  beforeAll(async () => {
    host = await fixtureHost([await realMechanism('raft'), await realMechanism('paxos')]);
  });

  it('keeps its policy through a migration, a restart and a recovery, until it is removed', async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'hypersync-policy-'));
    const bindAddress = `127.0.0.1:${await freePort()}`;
    const make = () =>
      createNode({
        host,
        nodeId: 'a',
        bindAddress,
        peers: [],
        mechanism: 'paxos',
        dataDir: folder.path,
        credentials: null,
      });
    await using running = new AsyncDisposableStack();
    const first = running.adopt(await make().start(), (node) => node.stop({ drainMs: 0 }));
    await first.migration.start({ mechanism: 'paxos', unattended: POLICY });
    await first.migration.start({ mechanism: 'raft' });
    await first.stop({ drainMs: 0 });
    await make().recover();
    const second = running.adopt(await make().start(), (node) => node.stop({ drainMs: 0 }));
    expect(second.epoch).toMatchObject({ mechanism: 'raft', unattended: POLICY });
    await second.migration.start({ mechanism: 'raft', unattended: null });
    expect(second.epoch).not.toHaveProperty('unattended');
  });
});
