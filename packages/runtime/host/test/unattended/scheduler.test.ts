import { codes, HyperSyncError } from '@hypersync/base';
import { expect, it } from 'vitest';
import { WEEKDAYS, type UpgradePolicy } from '../../src/epoch/upgrade-policy.ts';
import { Scheduler } from '../../src/unattended/scheduler.ts';
import type { UpgradePlan } from '../../src/upgrade/api.ts';
import { FakeUpgrades, planWith, statusAt, upgradeWith } from '../fake-upgrades.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const OPENS = Date.parse('2027-01-02T02:00Z');
const WINDOW = { days: WEEKDAYS, start: '02:00', minutes: 120, timeZone: 'UTC' };
const RECALL = 'Runtime 0.3.0 is recalled.';

/** A scheduler with its own clocks, which start at `wall`. */
class Scene {
  readonly upgrades = new FakeUpgrades();
  readonly logged: string[] = [];
  readonly audited: string[] = [];
  readonly audit = { record: async ({ event }: { event: string }) => void this.audited.push(event) };
  readonly scheduler: Scheduler;
  policy: UpgradePolicy | null;
  turn = 'n1';
  up = ['n1'];
  wall: number;
  #monotonic = 0;

  constructor(wall: number, policy: Partial<UpgradePolicy> = {}) {
    this.wall = wall;
    this.policy = { channel: 'stable', window: WINDOW, onRecall: 'window', allowDowntime: false, ...policy };
    this.upgrades.afterRequest = [statusAt({})];
    this.upgrades.status = { upgrade: null, members: [] };
    const logAt = (level: string) => (_facts: object, message: string) => void this.logged.push(`${level} ${message}`);
    this.scheduler = new Scheduler({
      self: 'n1',
      policy: () => this.policy,
      scheduler: () => this.turn,
      up: () => this.up,
      upgrades: () => this.upgrades,
      wall: { now: () => this.wall },
      monotonic: { now: () => this.#monotonic },
      log: { info: logAt('info'), warn: logAt('warn') },
      audit: this.audit,
    });
  }

  pass(ms: number): void {
    this.wall += ms;
    this.#monotonic += ms;
  }

  /** Lets time pass, checks, and returns the number of upgrades started so far. */
  async checkAfter(ms = 0): Promise<number> {
    this.pass(ms);
    await this.scheduler.check();
    return this.upgrades.started.length;
  }

  endUpgrade(state: 'done' | 'cancelled' | 'rolled-back' | 'stopped', at = this.wall): void {
    this.upgrades.status = { members: [], upgrade: upgradeWith({ state, endedAt: new Date(at).toISOString() }) };
  }
}

it('plans nothing before the window, and starts one upgrade that must begin within it', async () => {
  const scene = new Scene(OPENS - HOUR, { soakSeconds: 30, allowDowntime: true });
  scene.upgrades.planned = planWith({ needsDowntime: true, recall: RECALL });
  await scene.checkAfter();
  await scene.checkAfter(HOUR - 1);
  expect(scene.upgrades.plans).toBe(0);
  await scene.checkAfter(1);
  await scene.checkAfter(HOUR);
  expect(scene.upgrades.started).toEqual([
    {
      channel: 'stable',
      expected: 8,
      by: 'unattended',
      allowDowntime: true,
      soakSeconds: 30,
      notAfter: OPENS + 2 * HOUR,
    },
  ]);
  expect(scene.logged).toEqual([
    expect.stringMatching(/^info .*window opens at 2027-01-02T02:00/),
    expect.stringMatching(/^info Started an unattended upgrade to release 8/),
  ]);
});

it("does nothing without a policy, or in another member's turn", async () => {
  const scene = new Scene(OPENS);
  const { policy } = scene;
  scene.policy = null;
  await scene.checkAfter();
  scene.policy = policy;
  scene.turn = 'n0';
  await scene.checkAfter();
  expect([scene.upgrades.plans, scene.logged]).toEqual([0, []]);
  scene.turn = 'n1';
  expect(await scene.checkAfter()).toBe(1);
});

it('starts nothing in the last minutes of a window', async () => {
  const scene = new Scene(OPENS + 115 * MINUTE);
  expect(await scene.checkAfter()).toBe(0);
  expect(scene.scheduler.reason).toContain('2027-01-03T02:00');
});

it('lets a recall override the window if the policy says so, without a deadline', async () => {
  const scene = new Scene(OPENS - 5 * HOUR, { onRecall: 'now' });
  expect(await scene.checkAfter()).toBe(0);
  scene.upgrades.planned = planWith({ recall: RECALL, release: 6 });
  await scene.checkAfter(10 * MINUTE);
  expect(scene.upgrades.started).toEqual([{ channel: 'stable', expected: 6, by: 'unattended', allowDowntime: false }]);
});

it('plans again as soon as the window opens', async () => {
  const scene = new Scene(OPENS - MINUTE, { onRecall: 'now' });
  expect([await scene.checkAfter(), await scene.checkAfter(MINUTE)]).toEqual([0, 1]);
});

it.each<[Partial<UpgradePlan>, RegExp]>([
  [{ problems: ['Node "n2" has no updater.'] }, /^warn .*"n2" has no updater/],
  [{ release: null }, /^warn .*No host can tell/],
  [{ members: [{ id: 'n1', from: 7, changes: [], restarts: false, warnings: [] }] }, /^info .*changes nothing/],
  [{ members: [], recall: RECALL }, /^warn .*does not resolve this recall/],
  [{ release: 9, isBehind: true }, /^warn .*is older/],
  [{ needsDowntime: true }, /^warn .*allows no downtime/],
])('declines the plan %j, says so once, and plans every ten minutes', async (plan, message) => {
  const scene = new Scene(OPENS);
  scene.upgrades.planned = planWith(plan);
  for (let i = 0; i < 21; i++) await scene.checkAfter(MINUTE);
  expect([scene.upgrades.plans, scene.upgrades.started]).toEqual([3, []]);
  expect(scene.logged).toEqual([expect.stringMatching(message)]);
});

const CURRENT = { id: 'n1', from: 8, changes: [], restarts: false, warnings: [] };
const NO_UPDATER = ['Node "n2" has no updater.'];

it.each<[boolean, Partial<UpgradePlan>]>([
  [true, { problems: NO_UPDATER }],
  [true, { problems: NO_UPDATER, members: [CURRENT, { ...CURRENT, id: 'n2', from: 7 }] }],
  [true, { problems: NO_UPDATER, members: [], release: null }],
  [true, { problems: NO_UPDATER, members: [CURRENT], recall: RECALL }],
  [true, { members: [CURRENT], recall: RECALL }],
  [true, { needsDowntime: true }],
  [false, { problems: NO_UPDATER, members: [CURRENT, { ...CURRENT, id: 'n2', from: null }] }],
  [false, { members: [CURRENT] }],
  [false, { release: 6 }],
])('is blocked: %s, by the plan %j', async (isBlocked, plan) => {
  const scene = new Scene(OPENS);
  scene.upgrades.planned = planWith(plan);
  await scene.checkAfter();
  expect(scene.scheduler.isBlocked).toBe(isBlocked);
});

it.each(['window', 'now'] as const)('is blocked from the window until the repair (on recall: %s)', async (onRecall) => {
  const scene = new Scene(OPENS - HOUR, { onRecall });
  const isBlockedAfter = (ms: number) => scene.checkAfter(ms).then(() => scene.scheduler.isBlocked);
  scene.upgrades.planned = planWith({ problems: NO_UPDATER });
  expect([await isBlockedAfter(0), await isBlockedAfter(HOUR), await isBlockedAfter(5 * HOUR)]).toEqual([
    false,
    true,
    true,
  ]);
  scene.turn = 'n0';
  expect(await isBlockedAfter(MINUTE)).toBe(false);
  scene.turn = 'n1';
  expect(await isBlockedAfter(MINUTE)).toBe(true);
  expect(scene.scheduler.reason).toBe(NO_UPDATER[0]);
  scene.upgrades.planned = planWith();
  expect([await isBlockedAfter(10 * MINUTE), scene.upgrades.started]).toEqual([false, []]);
});

it.each<[string, (scene: Scene) => void]>([
  ['a member', (scene) => void (scene.up = ['n1', 'n2'])],
  ['an updater', (scene) => void (scene.upgrades.status = statusAt(null))],
])('plans again within half a minute when %s has come back', async (_what, comeBack) => {
  const scene = new Scene(OPENS);
  scene.upgrades.planned = planWith({ problems: NO_UPDATER });
  await scene.checkAfter();
  scene.upgrades.planned = planWith();
  comeBack(scene);
  expect([await scene.checkAfter(29_999), await scene.checkAfter(1)]).toEqual([0, 1]);
  expect(scene.scheduler.isBlocked).toBe(false);
});

it.each(['rolled-back', 'stopped'] as const)('skips contents that were %s, but not the next', async (state) => {
  const scene = new Scene(OPENS);
  scene.endUpgrade(state);
  expect(await scene.checkAfter(7 * 24 * HOUR)).toBe(0);
  scene.upgrades.planned = planWith({ release: 9, sameAs: 8 });
  expect(await scene.checkAfter(10 * MINUTE)).toBe(0);
  expect(scene.scheduler.reason).toContain('Release 9 has the same contents');
  scene.upgrades.planned = planWith({ release: 10 });
  expect(await scene.checkAfter(10 * MINUTE)).toBe(1);
});

it('installs a release that restarts nobody, so that the hosts get its signatures', async () => {
  const scene = new Scene(OPENS);
  scene.upgrades.planned = planWith({ members: [{ ...CURRENT, from: 7 }], installsOnly: true });
  expect(await scene.checkAfter()).toBe(1);
});

it('backs off for 20 hours after a cancelled upgrade, even during a recall', async () => {
  const scene = new Scene(OPENS, { onRecall: 'now' });
  scene.upgrades.planned = planWith({ recall: RECALL });
  scene.endUpgrade('cancelled');
  expect([await scene.checkAfter(20 * HOUR - 1), await scene.checkAfter(1)]).toEqual([0, 1]);
});

it('does not back off after a successful upgrade', async () => {
  const scene = new Scene(OPENS);
  scene.endUpgrade('done');
  expect(await scene.checkAfter()).toBe(1);
});

it('ends the backoff although a wrong clock dated the upgrade in the future', async () => {
  const scene = new Scene(OPENS);
  scene.endUpgrade('cancelled', OPENS + 1000 * HOUR);
  expect([await scene.checkAfter(), await scene.checkAfter(24 * HOUR)]).toEqual([0, 1]);
});

it.each([-5 * HOUR, 5 * HOUR])('waits after the clock jumps into the window from %i ms away', async (distance) => {
  const scene = new Scene(OPENS + distance);
  await scene.checkAfter();
  scene.wall = OPENS;
  expect([await scene.checkAfter(), await scene.checkAfter(9 * MINUTE), await scene.checkAfter(MINUTE)]).toEqual([
    0, 0, 1,
  ]);
});

it.each<[string, (scene: Scene) => void]>([
  ['the policy is removed', (scene) => void (scene.policy = null)],
  ['the window closes', (scene) => scene.pass(2 * HOUR)],
  ['another member takes over', (scene) => void (scene.turn = 'n0')],
  ['an operator aborts an upgrade', (scene) => scene.endUpgrade('cancelled')],
])('starts nothing if %s during the plan', async (_event, happen) => {
  const scene = new Scene(OPENS);
  const checking = scene.checkAfter();
  expect(scene.upgrades.plans).toBe(1);
  happen(scene);
  expect(await checking).toBe(0);
});

it('reports a start that is refused, and tries again with the next plan', async () => {
  const scene = new Scene(OPENS);
  const start = scene.upgrades.start.bind(scene.upgrades);
  scene.upgrades.start = () => Promise.reject(new HyperSyncError(codes.upgradeNotPossible, 'A migration is running.'));
  await scene.checkAfter();
  expect(scene.logged).toEqual([expect.stringMatching(/^warn .*HS-2800: A migration is running/)]);
  scene.upgrades.start = start;
  expect([await scene.checkAfter(MINUTE), await scene.checkAfter(9 * MINUTE)]).toEqual([0, 1]);
  expect(scene.audited).toEqual(['upgrade.asked', 'upgrade.refused', 'upgrade.asked', 'upgrade.accepted']);
});

it('starts no upgrade that it cannot write to the audit log', async () => {
  const scene = new Scene(OPENS);
  scene.audit.record = () => Promise.reject(new HyperSyncError(codes.storageFailed, 'The disk is full.'));
  expect(await scene.checkAfter()).toBe(0);
  expect(scene.scheduler.reason).toContain('The disk is full.');
});

it('reports a time zone that this runtime does not know', async () => {
  const scene = new Scene(OPENS, { window: { ...WINDOW, timeZone: 'Mars/Olympus' } });
  expect(await scene.checkAfter()).toBe(0);
  expect(scene.scheduler.reason).toContain('does not know the time zone "Mars/Olympus"');
});

it.each([
  ['unattended', OPENS, ['upgrade.asked', 'upgrade.accepted']],
  ['unattended', OPENS - HOUR, []],
  ['admin', OPENS, []],
])("joins another member's request only if it is unattended and due: %s at %d", async (by, wall, audited) => {
  const scene = new Scene(wall);
  scene.turn = 'n2';
  scene.upgrades.status = { upgrade: null, members: [], requests: [{ member: 'n2', action: 'start', by }] };
  await scene.scheduler.check();
  expect(scene.audited).toEqual(audited);
});
