import { X509Certificate } from 'node:crypto';
import { describe, expect, it } from 'vitest';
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

it('a removed member and a stranger get no certificate', async () => {
  const [fixture, a] = await Fixture.founded();
  const [removed, stranger] = [await fixture.joined('b'), await fixture.host('a')];
  fixture.members = [a.member];
  for (const host of [removed, stranger]) await expect(host.renew(true)).rejects.toMatchObject({ code: 'HS-2905' });
});

it('a new CA signs for nobody until all members trust it', async () => {
  const [fixture, a] = await Fixture.founded();
  const b = await fixture.joined('b');
  await fixture.createAuthority({ expect: 0, previousAuthorities: a.authorities });
  a.authorities = b.authorities = fixture.folder.readTrusted();

  expect(await a.renew(true)).toMatchObject({ certificate: null, waitsFor: ['b'] });
  for (const host of [b, a]) expect((await host.renew()).certificate).not.toBeNull();
  expect(fixture.folder.readState().renewed).toEqual([]);
  for (const host of [a, b]) await host.renew();
  expect(fixture.folder.readState().renewed).toEqual(['a', 'b']);
});
