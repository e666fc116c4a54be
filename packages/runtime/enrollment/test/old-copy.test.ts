import { writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  backupOf,
  chooseView,
  listIssued,
  readBackup,
  requireMayTakeOver,
  restoreBackup,
  revokeInvitation,
  takeOver,
} from '../src/index.ts';
import { Fixture } from './fixture.ts';

describe('an issuer that runs from an old copy', () => {
  it('learns which invitations were used or revoked, and which clients were issued or revoked', async () => {
    const [fixture] = await Fixture.founded();
    const [used, revoked, leaked] = [fixture.invite(), fixture.invite(), fixture.issue('leaked')];
    const putBack = fixture.copy();
    const [b, later] = [await fixture.host('b'), fixture.issue('later')];
    await b.enroll(used);
    await b.place();
    await b.admit();
    revokeInvitation(fixture.folder, revoked.id);
    await fixture.sync();
    fixture.revoked = fixture.keys.filter(({ name }) => name === 'leaked');

    await putBack();
    await expect((await fixture.host('c')).enroll(used)).rejects.toThrow('already been used, by "b"');
    await expect(fixture.describe(revoked)).rejects.toThrow('was revoked');
    await expect(leaked.renew()).rejects.toThrow('is revoked');
    expect((await later.renew(true)).certificate).not.toBeNull();
  });

  it('stops serving once another issuer has taken over, until it takes over again', async () => {
    const [fixture, a] = await Fixture.founded();
    const [shop, putBack] = [fixture.issue('shop'), fixture.copy()];
    fixture.folder.writeSettings({ ...fixture.folder.readSettings(), address: 'elsewhere.example:7443' });
    takeOver(fixture.folder, fixture.now);
    await fixture.sync();
    await putBack();
    await fixture.sync();
    for (const caller of [a, shop]) await expect(caller.renew()).rejects.toThrow('has taken over');

    takeOver(fixture.folder, fixture.now);
    await fixture.sync();
    expect((await a.renew(true)).certificate).not.toBeNull();
  });

  it('may not take over from an issuer with a newer CA, or on a host that is revoked', async () => {
    const [fixture, a] = await Fixture.founded();
    const b = await fixture.joined('b');
    fixture.revoked = fixture.keys.filter(({ name }) => name === 'b');
    await fixture.sync();
    requireMayTakeOver(fixture.folder, a.member.publicKey);
    expect(() => requireMayTakeOver(fixture.folder, b.member.publicKey)).toThrow('are revoked');

    const putBack = fixture.copy();
    await fixture.createAuthority({ expect: 0, previousAuthorities: a.authorities });
    fixture.folder.writeSettings({ ...fixture.folder.readSettings(), address: 'elsewhere.example:7443' });
    takeOver(fixture.folder, fixture.now);
    await fixture.sync();
    await putBack();
    await fixture.sync();
    expect(() => requireMayTakeOver(fixture.folder, null)).toThrow('has replaced this CA');
  });

  it('certifies no new key while it reaches only members without a quorum', async () => {
    const [fixture] = await Fixture.founded();
    const [b, c] = [await fixture.joined('b'), await fixture.host('c')];
    await c.enroll(fixture.invite());
    fixture.hasQuorum = false;
    b.tlsKey = (await fixture.host('b')).tlsKey;
    for (const ask of [() => b.renew(), () => b.place(), () => c.place()])
      await expect(ask()).rejects.toThrow('no quorum');
    fixture.hasQuorum = true;
    expect((await b.renew()).certificate).not.toBeNull();
    expect(fixture.keys.filter(({ name }) => name === 'b')).toHaveLength(2);
  });
});

it('a lagging member does not make the issuer take a removed member back', async () => {
  const [fixture, a] = await Fixture.founded();
  const b = await fixture.joined('b');
  const { epoch, members } = fixture;
  Object.assign(fixture, { epoch: epoch + 1, members: [a.member] });
  await fixture.sync();
  Object.assign(fixture, { epoch, members });
  await fixture.restart();
  await expect(b.renew(true)).rejects.toThrow('not a member');
});

it('a revoked host cannot mislead the issuer by claiming a later epoch', async () => {
  const [fixture] = await Fixture.founded();
  for (const name of ['b', 'c']) await fixture.joined(name);
  const { members } = fixture;
  const viewWith = (epoch: number, isRevoked: (name: string) => boolean) => {
    const keys = fixture.keys.map((key) => ({ ...key, isRevoked: isRevoked(key.name) || undefined }));
    return { epoch, mechanism: 'raft', members, hasQuorum: true, keys, isFull: false, revoked: [] };
  };
  const [honest, forged] = [viewWith(5, (name) => name === 'c'), viewWith(99, (name) => name !== 'c')];
  const reports = members.map((member) => ({ member, answer: member.id === 'c' ? forged : honest }));
  expect(chooseView(reports, () => true)).toMatchObject({ epoch: 5, up: ['a', 'b'] });
  expect(() => chooseView(reports.slice(1), () => true)).toThrow('Only hosts whose keys are revoked');
});

describe('the backup of an issuer', () => {
  async function saved(change = (text: string) => text) {
    const [fixture, a] = await Fixture.founded();
    const invitation = fixture.invite();
    const file = (await Fixture.create()).folder.file('backup');
    writeFileSync(file, change(backupOf(fixture.folder)));
    return { fixture, a, invitation, file };
  }

  it('brings back the CA and the keys but no invitation, also after an editor has saved it on Windows', async () => {
    const { fixture, a, invitation, file } = await saved((text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`);
    const issued = listIssued(fixture.folder);
    fixture.folder.clear();
    restoreBackup(fixture.folder, readBackup(file));
    await fixture.restart();
    expect(listIssued(fixture.folder)).toEqual(issued);
    expect((await a.renew()).certificate).toBeNull();
    await expect(fixture.describe(invitation)).rejects.toThrow('does not know');
  });

  it.for([
    ['cut off', (text: string) => text.slice(0, -40)],
    ['altered', (text: string) => text.replace('raft', 'pbft')],
  ] as const)('is refused if it is %s', async ([, change]) => {
    const { file } = await saved(change);
    expect(() => readBackup(file)).toThrow('damaged');
  });
});
