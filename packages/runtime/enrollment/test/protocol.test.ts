import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { authorityHash, IssuerClient } from '@hypersync/base/enrollment';
import { issueCertificates } from '@hypersync/network';
import { expect, it, onTestFinished } from 'vitest';
import { signEnvelope } from '../src/envelope.ts';
import { RENEW_ANSWER } from '../src/protocol.ts';
import { Fixture, NEVER } from './fixture.ts';

it('a host refuses an issuer whose CA has another hash', async () => {
  const [own, other] = [await Fixture.create(), await Fixture.create()];
  await expect(IssuerClient.pinned(other.address, own.invite().authority, NEVER)).rejects.toMatchObject({
    code: 'HS-2901',
  });
});

it("a host sends no secret to a server that shows the right CA, but has a member's or a foreign certificate", async () => {
  const authority = (await Fixture.create()).folder.readAuthority();
  const nodes = [{ id: 'a', hosts: ['127.0.0.1'] }];
  for (const { nodes: issued } of [issueCertificates({ nodes, authority }), issueCertificates({ nodes })]) {
    const { certificate: cert, key } = issued.get('a')!;
    const paths: unknown[] = [];
    const server = createServer({ cert, key }, (request, response) => {
      paths.push(request.url);
      response.end(JSON.stringify({ certificate: authority.certificate + cert }));
    });
    onTestFinished(() => void server.close());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));

    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const client = await IssuerClient.pinned(address, authorityHash(authority.certificate), NEVER);
    await expect(client.post('/v1/describe', { secret: 's' }, RENEW_ANSWER)).rejects.toMatchObject({ code: 'HS-2901' });
    expect(paths).toEqual(['/v1/authority']);
  }
});

it("the issuer refuses a request that the member's key has not signed for this route", async () => {
  const [fixture, a] = await Fixture.founded();
  const nonMember = await fixture.host('x');
  const request = { tlsKey: nonMember.tlsKey, certificate: '', authorities: '', isForced: true };
  const post = (body: object) => fixture.client().post('/v1/renew', body, RENEW_ANSWER);
  const forgeries = [
    { ...signEnvelope('/v1/renew', request, nonMember.signingKey), publicKey: a.member.publicKey },
    { ...signEnvelope('/v1/renew', { ...request, tlsKey: a.tlsKey }, a.signingKey), content: JSON.stringify(request) },
    signEnvelope('/v1/place', request, a.signingKey),
    signEnvelope('/v1/renew', { ...request, tlsKey: 'not a key' }, a.signingKey),
    { content: 'x'.repeat(100_000) },
    [],
  ];
  for (const body of forgeries) await expect(post(body)).rejects.toMatchObject({ code: 'HS-2905' });
  expect((await post(signEnvelope('/v1/renew', request, a.signingKey))).certificate).not.toBeNull();
});
