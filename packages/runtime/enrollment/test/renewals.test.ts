import { X509Certificate } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { requestSync } from '../src/index.ts';
import { DAY, Fixture } from './fixture.ts';

describe('a member gets a new certificate', () => {
  it('after a third of its lifetime, and not before', async () => {
    const [fixture, a] = await Fixture.founded();
    fixture.now += 120 * DAY;
    expect((await a.renew()).certificate).toBeNull();
    fixture.now += 3 * DAY;
    expect((await a.renew()).certificate).not.toBeNull();
    expect((await a.renew()).certificate).toBeNull();
  });

  it('after its expiry, while the whole cluster is down', async () => {
    const [fixture] = await Fixture.founded();
    const b = await fixture.joined('b');
    fixture.isDown = true;
    fixture.now += 400 * DAY;
    await fixture.restart();
    await b.renew();
    expect(new X509Certificate(b.certificate).validToDate.getTime()).toBeGreaterThan(fixture.now + 364 * DAY);
  });

  it('when its address has changed, or its file is damaged', async () => {
    const [fixture, a] = await Fixture.founded();
    fixture.members = [{ ...a.member, address: 'moved.example:7000' }];
    await a.renew();
    expect(new X509Certificate(a.certificate).checkHost('moved.example')).toBe('moved.example');
    a.certificate = 'garbage';
    expect((await a.renew()).certificate).toContain('BEGIN CERTIFICATE');
  });

  it('only under the name that belongs to its signing key', async () => {
    const [fixture, a] = await Fixture.founded();
    const b = await fixture.joined('b');
    b.certificate = a.certificate;
    await b.renew();
    expect(new X509Certificate(b.certificate).subject).toBe('CN=b');
  });
});

it('a removed member and a non-member get no certificate', async () => {
  const [fixture, a] = await Fixture.founded();
  const [removed, nonMember] = [await fixture.joined('b'), await fixture.host('a')];
  fixture.members = [a.member];
  for (const host of [removed, nonMember]) await expect(host.renew(true)).rejects.toMatchObject({ code: 'HS-2905' });
});

describe('a client', () => {
  const expiryOf = ({ certificate }: { certificate: string }) => new X509Certificate(certificate).validToDate.getTime();

  it('gets the same lifetime again after a third of it, and the cluster records that', async () => {
    const [fixture] = await Fixture.founded();
    const shop = fixture.issue('shop', 30 * DAY);
    const first = expiryOf(shop);
    fixture.now += 9 * DAY;
    expect((await shop.renew()).certificate).toBeNull();
    fixture.now += 2 * DAY;
    await shop.renew();
    expect(expiryOf(shop)).toBe(first + 11 * DAY);
    expect(fixture.keys).toContainEqual(expect.objectContaining({ name: 'shop', expires: expiryOf(shop) }));
  });

  it('starts no epochs by renewing early', async () => {
    const [fixture] = await Fixture.founded();
    const shop = fixture.issue('shop');
    await fixture.sync();
    const { epoch } = fixture;
    fixture.now += DAY;
    expect((await shop.renew(true)).certificate).not.toBeNull();
    expect(fixture.epoch).toBe(epoch);
  });

  it('may renew for a month after its expiry, unless it is temporary', async () => {
    const [fixture] = await Fixture.founded();
    const [late, later, guest] = [
      fixture.issue('late'),
      fixture.issue('later'),
      fixture.issue('guest', 365 * DAY, true),
    ];
    expect((await guest.renew(true)).certificate).toBeNull();
    fixture.now += 394 * DAY;
    expect((await late.renew()).certificate).not.toBeNull();
    await expect(guest.renew()).rejects.toThrow('has expired');
    fixture.now += 2 * DAY;
    await expect(later.renew()).rejects.toThrow('has expired');
  });

  it("cannot renew another client's certificate, or have the issuer sync", async () => {
    const [fixture] = await Fixture.founded();
    const shop = Object.assign(fixture.issue('shop'), { certificate: fixture.issue('rival').certificate });
    await expect(shop.renew(true)).rejects.toThrow('not signed correctly');
    await expect(requestSync(fixture.client(), shop.key)).rejects.toThrow('not signed correctly');
  });
});
