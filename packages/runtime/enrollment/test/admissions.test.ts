// @module-tag slow
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { codes, HyperSyncError, systemRandom } from '@hypersync/base';
import { freePort } from '@hypersync/network';
import { describe, expect, it } from 'vitest';
import { listInvitations, revokeInvitation, Signer } from '../src/index.ts';
import { DAY, Fixture } from './fixture.ts';

const refused = (code: string, message: RegExp) => ({ code, message: expect.stringMatching(message) });
const daysLeft = (certificate: string, now: number) =>
  Math.round((new X509Certificate(certificate).validToDate.getTime() - now) / DAY);

describe('an invitation', () => {
  it('tells its holder what to install and whom to reach', async () => {
    const [fixture, a] = await Fixture.founded();
    expect(await fixture.describe(fixture.invite())).toEqual({
      tier: 'pro',
      release: 7,
      channel: 'beta',
      license: 'license',
      peers: [{ id: 'a', address: a.address, isListening: true }],
    });
  });

  it('is refused with a wrong secret, after its expiry and after its revocation', async () => {
    const [fixture] = await Fixture.founded();
    const b = await fixture.host('b');
    const [guessed, revoked, expired] = [{ ...fixture.invite(), secret: 'x' }, fixture.invite(), fixture.invite()];
    revokeInvitation(fixture.folder, revoked.id);
    const check = async (invitation: typeof guessed, why: RegExp) => {
      await expect(fixture.describe(invitation)).rejects.toMatchObject(refused('HS-2902', why));
      await expect(b.enroll(invitation)).rejects.toMatchObject(refused('HS-2902', why));
    };
    await check(guessed, /does not know/);
    await check({ ...guessed, id: '../state' }, /does not know/);
    await check(revoked, /was revoked/);
    fixture.now += DAY + 1;
    await check(expired, /expired at/);
  });

  it('admits one of two hosts that use it at once, also after a restart of the issuer', async () => {
    const [fixture] = await Fixture.founded();
    const [invitation, hosts] = [fixture.invite(), [await fixture.host('b'), await fixture.host('c')]];
    const results = await Promise.allSettled(hosts.map((host) => host.enroll(invitation)));
    expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);

    await fixture.restart();
    const [winner, loser] = results[0]!.status === 'fulfilled' ? hosts : hosts.toReversed();
    await expect(loser!.enroll(invitation)).rejects.toMatchObject(refused('HS-2902', /already been used/));
    await winner!.enroll(invitation);
  });

  it('stops a host that has enrolled but not joined when it is revoked', async () => {
    const [fixture] = await Fixture.founded();
    const [invitation, b] = [fixture.invite(), await fixture.host('b')];
    await b.enroll(invitation);
    await b.place();
    revokeInvitation(fixture.folder, invitation.id);
    await expect(b.admit()).rejects.toMatchObject(refused('HS-2902', /was revoked/));
  });

  it('does not let a removed member back in', async () => {
    const [fixture, a] = await Fixture.founded();
    const [invitation, b] = [fixture.invite(), await fixture.host('b')];
    await b.enroll(invitation);
    await b.place();
    await b.admit();
    fixture.members = [a.member];

    await expect(b.place()).rejects.toMatchObject({ code: 'HS-2905' });
    await expect(b.admit()).rejects.toMatchObject({ code: 'HS-2905' });
    await b.client.withdraw();
    await expect(b.enroll(invitation)).rejects.toMatchObject({ code: 'HS-2902' });
  });

  it('is stored without its secret', async () => {
    const fixture = await Fixture.create();
    const { secret } = fixture.invite();
    const stored = readdirSync(fixture.folder.path).map((name) => readFileSync(fixture.folder.file(name), 'utf8'));
    expect(stored.join('')).not.toContain(secret);
  });
});

describe('joining', () => {
  it('tells a host whether it needs a key for audit checkpoints', async () => {
    const [fixture] = await Fixture.founded();
    const b = await fixture.host('b');
    await b.enroll(fixture.invite());
    expect((await b.place()).place).toMatchObject({ needsAuditKey: false });
    fixture.requiredKeys.auditCheckpoints = true;
    expect((await b.place()).place).toMatchObject({ needsAuditKey: true });
  });

  it('gives a certificate for one day until the host is a member', async () => {
    const [fixture, a] = await Fixture.founded();
    const b = await fixture.host('b');
    await b.enroll(fixture.invite());
    expect((await b.place()).place).toMatchObject({ joins: true, members: [a.member, b.member] });
    expect(daysLeft(b.certificate, fixture.now)).toBe(1);
    await expect(b.renew(true)).rejects.toMatchObject({ code: 'HS-2905' });

    await b.admit();
    await b.renew(true);
    expect(daysLeft(b.certificate, fixture.now)).toBe(365);
  });

  it('refuses a closed port and a name or address that is taken, without using the invitation', async () => {
    const [fixture, a] = await Fixture.founded();
    new Signer(fixture.folder, { now: () => fixture.now }, systemRandom).issueClient(
      { name: 'shop', role: 'read' },
      DAY,
    );
    const invitation = fixture.invite();
    const attempt = async (name: string, address?: string) => {
      const host = await fixture.host(name);
      host.address = address ?? host.address;
      return host.enroll(invitation);
    };
    const closed = `127.0.0.1:${await freePort()}`;
    await expect(attempt('b', closed)).rejects.toMatchObject(refused('HS-2904', new RegExp(`${closed} .*refused`)));
    await expect(attempt('a')).rejects.toMatchObject(refused('HS-2905', /member named "a"/));
    await expect(attempt('b', a.address)).rejects.toMatchObject(refused('HS-2905', /belongs to the member "a"/));
    for (const name of ['shop', 'issuer'])
      await expect(attempt(name)).rejects.toMatchObject(refused('HS-2905', /belongs to a client/));
    await expect(attempt('b"\n')).rejects.toMatchObject(refused('HS-2905', /malformed/));
    expect(listInvitations(fixture.folder, fixture.now).find(({ id }) => id === invitation.id)?.state).toBe('open');
  });

  it('lets a second host wait, and then lists the first among its peers', async () => {
    const [fixture] = await Fixture.founded();
    const [invitation, b, c] = [fixture.invite(2), await fixture.host('b'), await fixture.host('c')];
    for (const host of [b, c]) await host.enroll(invitation);
    await b.place();
    expect(await c.place()).toMatchObject({ place: null, isFounding: false });

    await b.admit();
    expect((await c.place()).place?.members.map(({ id }) => id)).toEqual(['a', 'b', 'c']);
  });

  it('refuses the second of two hosts that have enrolled under one name', async () => {
    const [fixture] = await Fixture.founded();
    const [invitation, first, second] = [fixture.invite(2), await fixture.host('b'), await fixture.host('b')];
    for (const host of [first, second]) await host.enroll(invitation);
    await first.place();
    await first.admit();
    await expect(second.place()).rejects.toMatchObject(refused('HS-2905', /member named "b"/));
  });

  it("passes on the cluster's refusal, and a withdrawal frees the invitation and the turn", async () => {
    const [fixture] = await Fixture.founded();
    const [invitation, b, c] = [fixture.invite(), await fixture.host('b'), await fixture.host('c')];
    await b.enroll(invitation);
    await b.place();
    fixture.beforeAdding = () => Promise.reject(new HyperSyncError(codes.upgradeInProgress, 'An upgrade is running.'));
    await expect(b.admit()).rejects.toMatchObject(refused('HS-2801', /An upgrade is running/));

    expect(await b.client.withdraw()).toMatchObject({ isMember: false });
    await c.enroll(invitation);
    expect((await c.place()).place).not.toBeNull();
  });

  it('does not confirm a withdrawal while the cluster may add the host, or once it has', async () => {
    const [fixture] = await Fixture.founded();
    const b = await fixture.host('b');
    await b.enroll(fixture.invite());
    await b.place();
    const adding = Promise.withResolvers<void>();
    fixture.beforeAdding = () => adding.promise;
    await b.client.admit();
    await expect(b.client.withdraw()).rejects.toMatchObject(refused('HS-2905', /still adding/));

    adding.resolve();
    await b.admit();
    expect(await b.client.withdraw()).toMatchObject({ isMember: true });
  });

  it('goes on after a restart of the issuer', async () => {
    const [fixture] = await Fixture.founded();
    const b = await fixture.host('b');
    await b.enroll(fixture.invite());
    await b.place();
    await fixture.restart();
    await b.admit();
    expect(fixture.members).toContainEqual(b.member);
  });
});

describe('a replacement', () => {
  async function withLostMember() {
    const [fixture, a] = await Fixture.founded();
    const old = await fixture.joined('b');
    await old.client.deposit({ settings: 'of b', secrets: 'secret' });
    Object.assign(fixture, { lost: ['b'], maxMembers: 2 });
    return { fixture, a, old, next: await fixture.host('b') };
  }

  it('gets the name and the settings of its predecessor, although the license is full', async () => {
    const { fixture, a, old, next } = await withLostMember();
    const [invitation, spare] = [fixture.invite(1, old.member), fixture.invite(1, old.member)];
    await expect((await fixture.host('c')).enroll(fixture.invite())).rejects.toMatchObject({ code: 'HS-2013' });
    await expect((await fixture.host('c')).enroll(invitation)).rejects.toThrow('replaces "b", not "c"');
    expect(await fixture.describe(invitation)).toMatchObject({ replaces: 'b', peers: [{ id: 'a' }] });
    await next.enroll(invitation);
    expect((await next.place()).place?.settings).toMatchObject({ settings: 'of b', secrets: 'secret' });
    await next.admit();

    expect(fixture.members).toEqual([a.member, next.member]);
    await expect(old.renew()).rejects.toThrow('not a member');
    await expect(fixture.describe(spare)).rejects.toThrow('replaced or removed since');
  });

  it('is refused while its predecessor runs', async () => {
    const { fixture, old, next } = await withLostMember();
    fixture.lost = [];
    await expect(next.enroll(fixture.invite(1, old.member))).rejects.toThrow('still runs');
    next.address = old.address;
    await expect(next.enroll(fixture.invite())).rejects.toThrow('already has a member');
  });

  it('with an ordinary invitation needs the address of its predecessor, and gets no secrets', async () => {
    const { fixture, old, next } = await withLostMember();
    await expect(next.enroll(fixture.invite())).rejects.toMatchObject({ hint: expect.stringContaining('--replace b') });
    next.address = old.address;
    await next.enroll(fixture.invite());
    expect((await next.place()).place?.settings).toMatchObject({ settings: 'of b', secrets: null });
  });
});

describe('founding', () => {
  it('gives all founders the same members once the last has come, and lets one withdraw until then', async () => {
    const fixture = await Fixture.create(3);
    const invitation = fixture.invite(3);
    const [a, b, c, d] = await Promise.all(['a', 'b', 'c', 'd'].map((name) => fixture.host(name)));
    for (const host of [a!, b!]) await host.enroll(invitation);
    expect(await a!.place()).toEqual({ place: null, isFounding: true, message: '2 of 3 founders have joined.' });

    await b!.client.withdraw();
    fixture.isDown = true;
    for (const host of [c!, d!]) await host.enroll(invitation);
    const members = [a!.member, c!.member, d!.member];
    for (const host of [a!, c!, d!]) expect((await host.place()).place).toMatchObject({ joins: false, members });
    await expect(b!.place()).rejects.toMatchObject({ code: 'HS-2905' });
  });
});

it('the issuer does not tell a caller the text of an unexpected error', async () => {
  const [fixture] = await Fixture.founded();
  fixture.beforeAdding = () => Promise.reject(new TypeError('/private/path'));
  const failure = await fixture.joined('b').catch((error: unknown) => error);
  expect(failure).toMatchObject({ code: 'HS-1001', hint: expect.stringContaining('journalctl') });
  expect(JSON.stringify(failure)).not.toContain('/private/path');
});
