// @module-tag slow
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { codes, fixedClock, LIMITS } from '@hypersync/base';
import { issueCertificates } from '@hypersync/network';
import { Validator } from '@seriousme/openapi-schema-validator';
import { describe, expect, it, onTestFinished } from 'vitest';
import { conform, type Schema } from '../../src/forge/schema.ts';
import { forgeUrl } from '../../src/protocol/forge-address.ts';
import { ROUTES } from '../../src/protocol/messages.ts';
import { HEADERS, requestContent, Seals, signRequest } from '../../src/protocol/signing.ts';
import { beat, clientOf, deploySummary, SEAL, testForge, vote, WEB } from './fixture.ts';

const MANUAL = readFileSync(new URL('../../../../docs/reference/federation/forge.md', import.meta.url), 'utf8');

function signed(body: string, now: number, seal = SEAL) {
  const request = { method: 'POST', target: ROUTES.consensus, body: Buffer.from(body) };
  return { method: 'POST', body, headers: signRequest(new Seals([seal]), request, now) };
}

async function codeOf(url: string, request: RequestInit, path: string = ROUTES.consensus): Promise<unknown> {
  const answer = await fetch(url + path, request);
  return answer.ok ? 'ok' : ((await answer.json()) as { code: string }).code;
}

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe('the forge', () => {
  it('refuses bad reports with a specific error and changes nothing', async () => {
    const { url, clock, client, metrics, logs } = await testForge();
    const now = clock.now();
    const json = (changes: object = {}): string => JSON.stringify({ ...vote('a'), ...changes });
    const good = signed(json(), now);
    const cases: [RequestInit, string][] = [
      [{ method: 'POST', body: json() }, codes.signatureRejected],
      [signed(json(), now, 'another seal'), codes.signatureRejected],
      [{ ...good, body: json({ priority: 9 }) }, codes.signatureRejected],
      [{ ...good, headers: { ...good.headers, [HEADERS.nonce]: 'n'.repeat(32) } }, codes.signatureRejected],
      [{ ...good, headers: { ...good.headers, [HEADERS.timestamp]: `${now / 1000 + 1}` } }, codes.signatureRejected],
      [{ ...good, headers: { ...good.headers, [HEADERS.signature]: 'ab' } }, codes.signatureRejected],
      [signed(json(), now - 301_000), codes.clockSkewed],
      [signed(json(), now + 301_000), codes.clockSkewed],
      [signed(json({ pad: 'x'.repeat(LIMITS.federationMessageBytes) }), now), codes.messageTooLarge],
      [signed('{', now), codes.malformedJson],
      [signed('null', now), codes.invalidRequest],
      [signed(json({ nodeId: 'a\nb' }), now), codes.invalidRequest],
      [signed(json({ epoch: '1' }), now), codes.invalidRequest],
      [signed(json({ epoch: -1 }), now), codes.invalidRequest],
      [signed(json({ method: 'dice' }), now), codes.invalidRequest],
      [signed(json({ leader: undefined }), now), codes.invalidRequest],
    ];
    for (const [request, code] of cases) expect(await codeOf(url, request)).toBe(code);
    expect(await codeOf(url, good, ROUTES.heartbeat)).toBe(codes.signatureRejected);
    expect(await codeOf(url, {}, `${ROUTES.history}?limit=many`)).toBe(codes.invalidRequest);
    expect(await codeOf(url, {}, '/nothing')).toBe(codes.routeNotFound);
    expect((await client.status()).environments).toEqual([]);
    expect(await metrics()).toContain('hypersync_federation_refused_requests_total{code="HS-2501"} 7');
    expect(logs).toHaveLength(5);
    expect(await codeOf(url, good)).toBe('ok');
    expect(await codeOf(url, signed(json({ addedLater: true }), now))).toBe('ok');
  });

  it('refuses a replay for as long as its timestamp is acceptable, also after a restart', async () => {
    const first = await testForge();
    const request = signed(JSON.stringify(vote('a')), first.clock.now() + 300_000);
    expect(await codeOf(first.url, request)).toBe('ok');
    expect(await codeOf(first.url, request)).toBe(codes.requestReplayed);
    await first.close();
    const { url, advance } = await testForge({ dataDir: first.dataDir });
    advance(600_000);
    expect(await codeOf(url, request)).toBe(codes.requestReplayed);
    advance(1000);
    expect(await codeOf(url, request)).toBe(codes.clockSkewed);
  });

  it('serves old and new agents throughout a rotation of the seal', async () => {
    const { url, clock, seals, client: old } = await testForge();
    const rotated = clientOf({ address: url, seals: new Seals(['new']), clock });
    await expect(rotated.heartbeat(beat('b'))).rejects.toMatchObject({ code: codes.signatureRejected });
    seals.replace(Seals.split(`new\r\n\r\n${SEAL}\r\n`));
    await old.heartbeat(beat('a'));
    await rotated.heartbeat(beat('b'));
    seals.replace(['new']);
    expect(() => seals.replace([])).toThrow(expect.objectContaining({ code: codes.sealMissing }));
    await expect(old.heartbeat(beat('a'))).rejects.toMatchObject({ code: codes.signatureRejected });
    expect((await rotated.heartbeat(beat('b'))).activePeers).toBe(2);
  });

  it('serves a valid OpenAPI description that its answers match', async () => {
    type Described = { responses: { 200: { content: Record<string, { schema: Schema }> } } };
    const { url, client } = await testForge();
    const document = (await (await fetch(`${url}/openapi.json`)).json()) as {
      paths: Record<string, Record<string, Described>>;
    };
    expect(await new Validator().validate(structuredClone(document))).toEqual({ valid: true });
    const answers = {
      consensus: await client.report(vote('a')),
      heartbeat: await client.heartbeat(beat('b', { leadingTerm: 1 })),
      workload: await client.reportWorkload({ ...beat('a'), containers: [WEB], deploys: [deploySummary(1)] }),
      writeDeployment: await client.writeDeployment({ ...beat('a'), fencingToken: 2, name: 'web', record: 'x' }),
      listDeployments: await client.listDeployments({ environment: 'prod' }),
      switchover: await client.switchover(beat('a')),
      leader: await client.leader(beat('a')),
      status: await client.status(),
      history: await client.history(),
      keys: await client.keys(),
      leave: await client.leave(beat('b')),
    };
    for (const [name, path] of Object.entries(ROUTES)) {
      const { schema } = Object.values(document.paths[path]!)[0]!.responses[200].content['application/json']!;
      const answer = answers[name as keyof typeof answers];
      expect(conform(answer, schema, name)).toEqual(answer);
    }
    for (const [path, { get }] of Object.entries(document.paths)) {
      if (get !== undefined) expect(await codeOf(url, {}, path)).toBe('ok');
    }
  });
});

describe('the client', () => {
  it('maps dominion:// to HTTPS and refuses other addresses', () => {
    expect(forgeUrl('dominion://Forge.test:8443/a/')).toBe('https://forge.test:8443/a');
    expect(forgeUrl('http://[::1]:1')).toBe('http://[::1]:1');
    for (const address of ['', 'forge.test:80', 'ftp://a', 'dominion://', 'https://u:secret@a', 'http://a?b']) {
      expect(() => forgeUrl(address)).toThrow(expect.objectContaining({ code: codes.forgeAddressInvalid }));
    }
  });

  it('reaches a dominion:// forge only if it trusts the private CA', async () => {
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'forge', hosts: ['127.0.0.1'] }] });
    const { certificate: cert, key } = nodes.get('forge')!;
    const { port, clock, seals } = await testForge({ tls: { cert, key } });
    const options = { address: `dominion://127.0.0.1:${port}`, seals, clock };
    await expect(clientOf(options).leader()).rejects.toMatchObject({ code: codes.forgeUnreachable });
    expect((await clientOf({ ...options, ca: authority.certificate }).report(vote('a'))).accepted).toBe(true);
  });

  it('names a skewed clock, a missing seal, and a forge that is silent or gone', async () => {
    const { url: address, seals, clock, client, close } = await testForge();
    const skewed = clientOf({ address, seals, clock: fixedClock(clock.now() + 400_000) });
    await expect(skewed.heartbeat(beat('a'))).rejects.toThrow("400 s ahead of the forge's clock");
    await expect(clientOf({ address }).heartbeat(beat('a'))).rejects.toMatchObject({ code: codes.sealMissing });
    const silent = clientOf({ address: await serve(() => undefined), timeoutMs: 50 });
    await expect(silent.leader()).rejects.toThrow('no answer within 50 ms');
    await close();
    await expect(client.leader()).rejects.toMatchObject({ code: codes.forgeUnreachable });
  });

  it('refuses answers that are unsigned, changed or meant for an earlier request', async () => {
    const { url, seals, clock, client } = await testForge();
    await client.report(vote('a'));
    let last = { signature: '', body: '' };
    let mode = 'faithful';
    const proxy = await serve((request, response) => {
      const headers = Object.values(HEADERS).map((name): [string, string] => [name, String(request.headers[name])]);
      void fetch(url + request.url!.replace('/prefix', ''), { headers }).then(async (answer) => {
        if (mode !== 'earlier') last = { signature: answer.headers.get(HEADERS.signature)!, body: await answer.text() };
        if (mode !== 'unsigned') response.setHeader(HEADERS.signature, last.signature);
        response.end(mode === 'changed' ? last.body.replace('"a"', '"b"') : last.body);
      });
    });
    const behindProxy = clientOf({ address: `${proxy}/prefix`, seals, clock });
    expect((await behindProxy.leader()).leader).toBe('a');
    for (mode of ['unsigned', 'changed', 'earlier']) {
      await expect(behindProxy.leader()).rejects.toMatchObject({ code: codes.forgeAnswerInvalid });
    }
    const other = clientOf({ address: await serve((_request, response) => void response.end('<html>')) });
    await expect(other.status()).rejects.toMatchObject({ code: codes.forgeAnswerInvalid });
  });

  it('uses HTTP_PROXY, except for loopback', async () => {
    const proxy = await serve(({ url }, response) => void response.end(JSON.stringify({ term: 0, leader: url })));
    const env = { HTTP_PROXY: proxy };
    const proxied = await clientOf({ address: 'http://forge.localhost', env }).leader();
    expect(proxied.leader).toBe('http://forge.localhost/federation/leader');
    expect((await clientOf({ address: (await testForge()).url, env }).leader()).leader).toBeNull();
  });
});

it('derives a key for each seal and purpose, with that of the signing seal first', () => {
  const seals = new Seals(['old']);
  const [old] = seals.deriveKeys('records');
  expect(old).toHaveLength(32);
  expect(seals.deriveKeys('other')).not.toContainEqual(old);
  seals.replace(['new', 'old']);
  expect(seals.deriveKeys('records').map((key) => key.equals(old!))).toEqual([false, true]);
});

describe('the manual', () => {
  it('gives a correct test vector', () => {
    const request = { method: 'POST', target: ROUTES.consensus, timestamp: '1700000000', nonce: '0123456789abcdef' };
    const signature = new Seals(['example']).sign(requestContent({ ...request, body: Buffer.from('{}') }));
    expect(MANUAL).toContain(`\`${signature}\``);
  });
});
