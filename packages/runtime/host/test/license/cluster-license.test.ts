import type { UpdaterState } from '@hypersync/base/updater';
import { Prng } from '@hypersync/consensus-kit';
import type { TierId } from '@hypersync/manifest';
import { createFakeVendor } from '@hypersync/testkit';
import { describe, expect, it } from 'vitest';
import { ClusterLicense, type LicenseRecord } from '../../src/license/cluster-license.ts';
import { LicenseExchange } from '../../src/license/exchange.ts';
import { licensedHost } from './licensed-host.ts';

const vendor = await createFakeVendor({ mechanisms: ['gossip'] });
vendor.revokedSerials.push('revoked');
const issue = (serial: string, tier: TierId, terms = {}) => vendor.license(tier, { serial, trial: false, ...terms });
const paid = await issue('paid', 'pro', { nodes: 4 });
const renewed = await issue('renewed', 'pro', { sequence: 2, nodes: 9 });
const trial = await issue('trial', 'advanced', { trial: true });
const foreign = await issue('foreign', 'pro', { customer: 'Other' });
const lower = await issue('lower', 'basic', { sequence: 2 });

class Member {
  host!: Awaited<ReturnType<typeof licensedHost>>;
  licenses!: LicenseExchange;
  record: LicenseRecord | null = null;
  updater: UpdaterState | null = null;
  isUp = true;
  readonly id: string;
  readonly #cluster: Cluster;

  constructor(id: string, cluster: Cluster) {
    this.id = id;
    this.#cluster = cluster;
  }

  get serial() {
    return this.host.limits().license?.serial;
  }

  async start(saved = this.host.saved(), tier: TierId = 'pro') {
    const host = (this.host = await licensedHost(vendor, tier, saved));
    const wall = () => vendor.now;
    const license = new ClusterLicense(
      { host, wall, save: async (record) => void (this.record = record) },
      this.record,
    );
    await license.followHost();
    const cluster = () => this.#cluster.view();
    this.licenses = new LicenseExchange({ self: this.id, host, license, wall, cluster, updater: () => this.updater });
    this.isUp = true;
  }

  async saveByHand(token: string) {
    this.host.save(token);
    await this.host.reload();
  }

  /** Runs the node's periodic step, and does what its updater is told. */
  async tick() {
    const asked = await this.licenses.tick();
    if (asked === undefined || this.updater === null) return;
    const saved = this.host.saved();
    if (asked.replaces === (saved && this.host.termsOf(saved)!.serial)) this.host.save(asked.token);
  }

  give(token: string, dryRun = false, force = token === foreign || this.serial === 'foreign') {
    return this.licenses.give(token, { dryRun, force });
  }
}

class Cluster {
  readonly members: Member[] = [];
  isByzantine = false;

  static async of(tokens: readonly string[], { isByzantine = false, hasUpdaters = false } = {}) {
    const cluster = Object.assign(new Cluster(), { isByzantine });
    for (const token of tokens)
      (await cluster.add(token)).updater = hasUpdaters ? { type: 'updater', job: null } : null;
    await cluster.settle();
    return { cluster, members: cluster.members as [Member, Member, Member, Member] };
  }

  get serials() {
    return this.members.map(({ serial }) => serial);
  }

  view() {
    const ids = (members: readonly Member[]) => members.map(({ id }) => id);
    const canAuthorize = (some: readonly string[]) => 3 * some.length > this.members.length;
    const connected = ids(this.members.filter(({ isUp }) => isUp));
    return { members: ids(this.members), connected, ...(this.isByzantine && { canAuthorize }) };
  }

  async add(token: string) {
    const member = new Member(`n${this.members.length + 1}`, this);
    this.members.push(member);
    await member.start(token);
    return member;
  }

  async settle() {
    const up = this.members.filter(({ isUp }) => isUp);
    for (let round = 0; round < 3; round++)
      for (const from of up) {
        await from.tick();
        for (const to of up) if (to !== from) await to.licenses.receive(from.id, from.licenses.report());
      }
  }
}

it('gives a license to members that are up, down or join later, and keeps it through restarts', async () => {
  const { cluster, members } = await Cluster.of([paid, paid, paid]);
  const [a, b, c] = members;
  c.isUp = false;
  expect(await a.give(trial, true)).toMatchObject({ changed: true });
  expect(cluster.serials).toEqual(['paid', 'paid', 'paid']);
  expect(await a.give(trial)).toMatchObject({ changed: true, license: { serial: 'trial', tier: 'advanced' } });
  await cluster.settle();
  expect(b.licenses.status.notices.map(({ member, state }) => `${member} ${state}`)).toContain('n3 differs');

  a.isUp = false;
  for (const member of [b, c]) await member.start();
  await cluster.add(paid);
  await cluster.settle();
  expect(cluster.serials).toEqual(['trial', 'trial', 'trial', 'trial']);
  expect(b.licenses.status.notices).toEqual([]);
  expect(await b.give(trial)).toMatchObject({ changed: false });
  expect(JSON.stringify(b.licenses.status)).not.toContain(trial);
});

it('starts with the node limit of the cluster, although the installation has an older license', async () => {
  const { members } = await Cluster.of([paid]);
  await members[0].give(renewed);
  await members[0].start();
  expect(members[0].host.limits()).toMatchObject({ byLicense: 9, license: { serial: 'renewed' } });
});

it('has the updaters save the license, and spreads one that was saved on a single host', async () => {
  const { cluster, members } = await Cluster.of([paid, paid, paid], { hasUpdaters: true });
  for (const token of [trial, paid, renewed]) {
    await members[1].saveByHand(token);
    await cluster.settle();
    expect(members.map(({ host }) => host.saved())).toEqual([token, token, token]);
    expect(members[0].licenses.status.members.filter(({ isSaving }) => isSaving)).toEqual([]);
  }
});

it('does not take a late save of its own updater for a change by hand', async () => {
  const { members } = await Cluster.of([paid], { hasUpdaters: true });
  const [a] = members;
  await a.give(trial);
  await a.licenses.tick();
  await a.give(foreign);
  await a.saveByHand(trial);
  expect(await a.licenses.tick()).toEqual({ token: foreign, replaces: 'trial' });
  expect(a.serial).toBe('foreign');
});

it('leaves the license of a lower tier in place while the hosts change their tier by hand', async () => {
  const { cluster, members } = await Cluster.of([paid, paid], { hasUpdaters: true });
  const [a, b] = members;
  await a.saveByHand(lower);
  await cluster.settle();
  expect(a.host.saved()).toBe(lower);
  await a.start(lower, 'basic');
  await cluster.settle();
  expect([a.host.saved(), b.host.saved()]).toEqual([lower, paid]);
  expect(a.licenses.status.members[1]!.problem).toMatch(
    /covers Basic, but the cluster runs PRO.*upgrade --tier Basic\./,
  );
});

it.each([
  ['truncated', async () => renewed.slice(0, -20), /invalid/],
  ['revoked', () => issue('revoked', 'pro', { sequence: 3 }), /revoked/],
  ['of another customer', () => issue('l', 'pro', { customer: 'Other' }), /is for Other.*--force/],
  ['superseded', async () => paid, /already has license renewed/],
  ['for a lower tier', () => issue('l', 'basic', { sequence: 3 }), /upgrade --tier Basic --license FILE/],
  ['for fewer nodes', () => issue('l', 'pro', { sequence: 3, nodes: 1 }), /remove 2 of them/],
  ['not valid yet', () => issue('l', 'pro', { sequence: 3, notBefore: vendor.now + 86_400_000 }), /not valid until/],
  ['expired', () => issue('l', 'pro', { sequence: 3, notBefore: 0, expires: 1000 }), /expired/],
])('refuses a license that is %s, in a dry run too', async (_, make, text) => {
  const { cluster, members } = await Cluster.of([renewed, renewed, renewed]);
  for (const dryRun of [true, false]) {
    const error = await members[0].give(await make(), dryRun).catch((thrown) => thrown);
    expect([error.code, `${error.message} ${error.hint}`]).toEqual(['HS-2805', expect.stringMatching(text)]);
  }
  await cluster.settle();
  expect(cluster.serials).toEqual(['renewed', 'renewed', 'renewed']);
});

it('names the next step for a successor that the cluster cannot use', async () => {
  const { cluster, members } = await Cluster.of([paid, paid]);
  members[0].updater = { type: 'updater', job: null, successor: lower };
  await cluster.settle();
  expect(members[1].licenses.status.notices).toEqual([
    {
      member: 'n1',
      state: 'replaced',
      message: expect.stringMatching(/hypersync upgrade --tier Basic\. .*--mechanism/),
    },
  ]);
});

it("keeps different customers' licenses until an operator chooses one", async () => {
  const { cluster, members } = await Cluster.of([paid, foreign]);
  expect(cluster.serials).toEqual(['paid', 'foreign']);
  expect(await members[0].give(paid)).toMatchObject({ changed: true });
  await cluster.settle();
  expect(cluster.serials).toEqual(['paid', 'paid']);
});

describe('under a Byzantine mechanism', () => {
  const create = () => Cluster.of([paid, paid, paid, paid], { isByzantine: true });

  it('sends no token that the operator has not given to the cluster', async () => {
    const { members } = await create();
    await members[0].saveByHand(renewed);
    await members[0].tick();
    expect(JSON.stringify(members[0].licenses.report())).not.toContain(renewed);
    expect(members[0].serial).toBe('renewed');
  });

  it("takes one member's word only for a license that the vendor has ranked higher", async () => {
    const { cluster, members } = await create();
    const [a, b] = members;
    const { holding } = a.licenses.report();
    const claim = (token: string) => ({
      ...holding!,
      offer: { token, isGiven: true, number: Number.MAX_SAFE_INTEGER },
    });
    await b.licenses.receive('n1', { holding: claim(trial) });
    expect(b.serial).toBe('paid');
    await b.licenses.receive('n1', { holding: claim(renewed) });
    expect([b.serial, b.record!.number]).toEqual(['renewed', 0]);

    for (const member of [members[2], members[3]]) await member.give(foreign);
    await cluster.settle();
    expect(cluster.serials).toEqual(['foreign', 'foreign', 'foreign', 'foreign']);
  });
});

it.each(Array.from({ length: 12 }, (_, seed) => seed + 1))('converges after rival changes (seed %i)', async (seed) => {
  const random = new Prng(seed);
  const pick = <T>(list: readonly T[]) => list[random.between(0, list.length - 1)]!;
  const { cluster, members } = await Cluster.of([paid, paid, paid], { hasUpdaters: seed % 2 === 0 });
  for (let step = 0; step < 25; step++) {
    const [member, other, token] = [pick(members), pick(members), pick([paid, trial, foreign, renewed])];
    await pick([
      () => member.give(token).catch((error) => expect(error.code).toBe('HS-2805')),
      () => member.start(),
      () => member.tick(),
      async () => member === other || member.licenses.receive(other.id, other.licenses.report()),
    ])();
  }
  await cluster.settle();
  await cluster.settle();
  expect(new Set(cluster.serials).size).toBe(1);
});
