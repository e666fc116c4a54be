import { X509Certificate } from 'node:crypto';
import { systemRandom } from '@hypersync/base';
import { DESCRIPTION, IssuerClient } from '@hypersync/base/enrollment';
import { expect, it } from 'vitest';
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
