import { X509Certificate } from 'node:crypto';
import { systemRandom } from '@hypersync/base';
import { DESCRIPTION, IssuerClient } from '@hypersync/base/enrollment';
import { certificatesIn } from '@hypersync/network/issuing';
import { describe, expect, it } from 'vitest';
import { caChangeOf, dependentClients, Signer } from '../src/index.ts';
import { DAY, Fixture, NEVER, type TestHost } from './fixture.ts';

async function startChange({ losesKey = false } = {}) {
  const [fixture, a] = await Fixture.founded();
  const [b, shop, invitation] = [await fixture.joined('b'), fixture.issue('shop'), fixture.invite()];
  await fixture.sync();
  if (losesKey) fixture.folder.clear();
  await fixture.createAuthority({ expect: 0, previousAuthorities: a.authorities });
  const newCa = new X509Certificate(fixture.folder.readAuthority().certificate);
  return {
    fixture,
    a,
    b,
    shop,
    invitation,
    isNew: ({ certificate }: { certificate: string }) => new X509Certificate(certificate).verify(newCa.publicKey),
    phase: () => caChangeOf(fixture.folder).phase,
    dependants: () => dependentClients(fixture.folder, fixture.now).map(({ name }) => name),
  };
}

async function renewAll(...hosts: TestHost[]) {
  for (const host of hosts) for (const isForced of [true, false, false]) await host.renew(isForced);
}

it('clients move once all members trust the new CA, and members once the operator finishes', async () => {
  const { fixture, a, b, shop, isNew, phase, dependants } = await startChange();
  await renewAll(a);
  await shop.renew(true);
  expect([phase(), isNew(a), isNew(shop)]).toEqual(['trusting', false, false]);

  await renewAll(b, a);
  await shop.ask(false);
  expect([phase(), isNew(a), dependants()]).toEqual(['clients', false, ['shop']]);
  await shop.renew();
  expect([isNew(shop), dependants()]).toEqual([true, []]);

  fixture.now += DAY;
  fixture.folder.finishChange();
  await renewAll(a);
  expect([phase(), isNew(a)]).toEqual(['members', true]);
  await renewAll(b);
  expect([phase(), b.authorities.match(/BEGIN/g)]).toEqual(['complete', ['BEGIN']]);
  const retired = fixture.keys.find(({ role, isRevoked }) => role === 'authority' && isRevoked)!;
  // A full record may drop a revoked member's key if it names a retired CA.
  const members = fixture.keys.filter(({ role }) => role === 'member');
  expect(members.map(({ authority }) => retired.sha256.startsWith(authority))).toEqual([false, false]);
});

it('an invitation from before the change still works, and its host gets a certificate that all members trust', async () => {
  const { fixture, invitation, isNew } = await startChange();
  const issuer = await IssuerClient.pinned(fixture.address, invitation.authority, NEVER);
  await issuer.post('/v1/describe', invitation, DESCRIPTION);
  expect(isNew(await fixture.joined('c'))).toBe(false);
});

it('without the old key, the issuer knows the clients, and members keep their certificates until they nearly expire', async () => {
  const { fixture, a, b, isNew, dependants } = await startChange({ losesKey: true });
  fixture.now += 300 * DAY;
  await renewAll(a, b, a);
  expect([isNew(a), dependants()]).toEqual([false, ['shop']]);
  fixture.now += 60 * DAY;
  await a.renew();
  expect(isNew(a)).toBe(true);
});

it('a copy from during the change does not bring the retired CA back, even while the cluster does not answer', async () => {
  const { fixture, a, b, shop, isNew, phase } = await startChange();
  const putBack = fixture.copy();
  await renewAll(a, b);
  await shop.renew();
  fixture.folder.finishChange();
  await renewAll(a, b, a);
  await shop.renew();

  fixture.isDown = true;
  await putBack();
  await shop.renew(true);
  await renewAll(a);
  expect([isNew(a), isNew(shop), phase()]).toEqual([true, true, 'complete']);
  expect((a.authorities + shop.ca).match(/BEGIN/g)).toHaveLength(2);
});

it('a client that knows the new CA does not talk to an issuer that has only the old one', async () => {
  const [fixture, a] = await Fixture.founded();
  const [shop, putBack] = [fixture.issue('shop'), fixture.copy()];
  await fixture.createAuthority({ expect: 0, previousAuthorities: a.authorities });
  await shop.renew();
  await putBack();
  await expect(shop.renew()).rejects.toMatchObject({ code: 'HS-2901' });
});

it('after the CA has expired, members and clients get certificates from a new one while the cluster is down', async () => {
  const [fixture, a] = await Fixture.founded();
  const b = await fixture.joined('b');
  const today = fixture.now;
  // The CA is made in the past, because TLS checks the new one against the real clock.
  fixture.now -= 3660 * DAY;
  await fixture.createAuthority({ expect: 0 });
  fixture.now += 3649 * DAY;
  const shop = fixture.issue('shop');
  const signer = new Signer(fixture.folder, { now: () => fixture.now }, systemRandom);
  for (const host of [a, b])
    Object.assign(host, { authorities: shop.ca, certificate: signer.signMember(host.member, host.tlsKey, 365 * DAY) });

  Object.assign(fixture, { now: today, isDown: true });
  await expect(fixture.restart()).rejects.toMatchObject({ hint: expect.stringContaining('--new-ca') });
  await fixture.createAuthority({ expect: 0, previousAuthorities: shop.ca });
  expect(dependentClients(fixture.folder, fixture.now)).toMatchObject([{ name: 'shop' }]);
  shop.ca = fixture.folder.readTrusted();
  for (const holder of [a, shop, b]) {
    await holder.renew();
    expect(new X509Certificate(holder.certificate).validToDate.getTime()).toBeGreaterThan(fixture.now + 364 * DAY);
  }
});

describe('a join during a change of the CA', () => {
  const refusalFor = (names: string) => ({
    code: 'HS-2905',
    message: expect.stringContaining(`connect to this host: ${names}.`),
    hint: expect.stringMatching(/issuer use 127\S+ --ca-hash \S+[^]*members remove/),
  });

  function connects(one: TestHost, other: TestHost): boolean {
    const accepts = ({ authorities }: TestHost, { certificate }: TestHost) =>
      certificatesIn(authorities).some((ca) => new X509Certificate(certificate).verify(ca.publicKey));
    return accepts(one, other) && accepts(other, one);
  }

  it.for([false, true])('connects the host to every member in each phase; key lost: %s', async (losesKey) => {
    const { fixture, a, b, phase } = await startChange({ losesKey });
    const hosts = [a, b];
    const joinIn = async (expected: string) => {
      expect(phase()).toBe(expected);
      const host = await fixture.joined(expected);
      expect(hosts.filter((other) => !connects(host, other))).toEqual([]);
      hosts.push(host);
      await host.renew();
    };
    await a.renew();
    await a.renew();
    if (!losesKey) await joinIn('trusting');
    await renewAll(b);
    await joinIn('clients');
    fixture.folder.finishChange();
    await joinIn('members');
    await renewAll(...hosts);
    await joinIn('complete');
  });

  it.for([false, true])(
    'is refused while a member does not trust the only CA that can sign; down: %s',
    async (isDown) => {
      const { fixture, a, b } = await startChange({ losesKey: true });
      await renewAll(a);
      fixture.lost = isDown ? ['b'] : [];
      const [c, invitation, { epoch }] = [await fixture.host('c'), fixture.invite(), fixture];
      await expect(fixture.describe(invitation)).rejects.toMatchObject(refusalFor('"b"'));
      await expect(c.enroll(invitation)).rejects.toMatchObject(refusalFor('"b"'));
      expect([fixture.epoch, fixture.folder.readState().uses]).toEqual([epoch, []]);

      await renewAll(b);
      await c.enroll(invitation);
      await c.place();
      await c.admit();
      // The next host need not wait for the first report of "c".
      expect(connects(await fixture.joined('d'), c)).toBe(true);
    },
  );

  it('exempts only the member that the host replaces', async () => {
    const { fixture, a, b } = await startChange({ losesKey: true });
    fixture.lost = ['b'];
    const [successor, invitation] = [await fixture.host('b'), fixture.invite(1, b.member)];
    await expect(fixture.describe(invitation)).rejects.toMatchObject(refusalFor('"a"'));
    await expect(successor.enroll(invitation)).rejects.toMatchObject(refusalFor('"a"'));
    await renewAll(a);
    await fixture.describe(invitation);
    await successor.enroll(invitation);
    await successor.place();
    await successor.admit();
    expect(connects(successor, a)).toBe(true);
  });

  it('is refused if a member loses its trust after the host has enrolled', async () => {
    const { fixture, a, b } = await startChange({ losesKey: true });
    const [c, oldCa] = [await fixture.host('c'), b.authorities];
    await renewAll(a, b);
    await c.enroll(fixture.invite());
    await c.place();
    b.authorities = oldCa;
    await b.renew();
    await expect(c.admit()).rejects.toMatchObject(refusalFor('"b"'));
    await expect(c.place()).rejects.toMatchObject(refusalFor('"b"'));
  });

  it("is refused if the CA of the host's certificate is retired before the admission", async () => {
    const { fixture, a, b } = await startChange();
    const c = await fixture.host('c');
    await c.enroll(fixture.invite());
    await c.place();
    await renewAll(a, b);
    fixture.folder.finishChange();
    await renewAll(a, b);
    await expect(c.admit()).rejects.toThrow('was retired');
  });
});
