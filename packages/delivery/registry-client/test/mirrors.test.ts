import { toUtf8 } from '@hypersync/base';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { openRegistry, readCredentialFile } from '../src/index.ts';
import { publishPackage } from './publish-package.ts';
import { errorOf } from './errors.ts';
import { connect, serve, type Handler } from './servers.ts';

const HEX_PAIR = btoa(`${'0f'.repeat(16)}:${'a1'.repeat(20)}`);
const NAME = '@hypersync/metadata';
const TARBALL = new Uint8Array(gzipSync('the files'));
const digest = (algorithm: string, encoding: 'hex' | 'base64'): string =>
  createHash(algorithm).update(TARBALL).digest(encoding);
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** An npm registry with one version of the metadata package. `other` answers every other path. */
const mirror =
  (digests: object, other: Handler, tarball: Handler = (_, response) => void response.end(TARBALL)): Handler =>
  (request, response) => {
    const dist = { ...digests, tarball: `http://${request.headers.host}/files/metadata.tgz` };
    const packument = { name: NAME, 'dist-tags': { latest: '1.0.0' }, versions: { '1.0.0': { dist } } };
    if (request.url === '/@hypersync%2fmetadata') response.end(JSON.stringify(packument));
    else (request.url === '/files/metadata.tgz' ? tarball : other)(request, response);
  };
const answering =
  (status: number, body = ''): Handler =>
  (_, response) =>
    void response.writeHead(status).end(body);

/** Reads a file through a client whose "unpacked" timestamp is the tarball itself. */
async function read(address: string, path = 'metadata/timestamp.json'): Promise<Uint8Array | null> {
  const registry = await openRegistry(
    { address, token: null, kind: 'auto', partials: null, environment: {} },
    async (tarball) => new Map([['tuf/metadata/timestamp.json', tarball]]),
  );
  onTestFinished(() => registry.close());
  return registry.metadata(path, 1000);
}

function fileWith(content: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'credential-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'token'), content);
  return join(folder, 'token');
}

test.each([
  [400, '{"error":"Bad request"}'],
  [401, ''],
  [403, '<html>Forbidden</html>'],
  [405, ''],
  [501, ''],
  [200, '<!doctype html><title>Packages</title>'],
])('a registry that answers %i for unknown paths is an npm registry', async (status, body) => {
  await using server = await serve(mirror({}, answering(status, body)));
  expect(await read(server.address)).toEqual(TARBALL);
});

test.each([
  ['labelled', TARBALL],
  ['encoded', gzipSync(TARBALL)],
])('a metadata package without digests can be %s as gzip', async (_, body) => {
  const tarball: Handler = (_, response) => void response.setHeader('content-encoding', 'gzip').end(body);
  await using server = await serve(mirror({}, answering(404), tarball));
  expect(await read(server.address)).toEqual(TARBALL);
});

test("a tier that the mirror's license does not cover is reported as the mirror's problem", async () => {
  await using server = await serve(mirror({}, answering(404)));
  const error = await errorOf(read(server.address, `targets/pro/${'a'.repeat(128)}.manifest.json`));
  expect(error).toMatchObject({
    code: 'HS-1413',
    message: expect.stringContaining('tier pro'),
    hint: expect.stringContaining('mirror'),
  });
});

test.each([
  ['only a shasum', { shasum: digest('sha1', 'hex') }],
  ['a SHA-1 integrity', { integrity: `sha1-${digest('sha1', 'base64')}` }],
  ['several digests', { integrity: `sha1-${digest('sha1', 'base64')} sha512-${digest('sha512', 'base64')}` }],
  ['no digest', {}],
])('with %s in the packument, publishing again recognizes the same and different bytes', async (_, digests) => {
  await using server = await serve(mirror(digests, answering(404)));
  const manifest = { name: NAME, version: '1.0.0' };
  const request = { address: server.address, token: null, manifest, tag: 'latest', environment: {} };
  expect(await publishPackage({ ...request, tarball: TARBALL })).toBe('exists');
  expect((await errorOf(publishPackage({ ...request, tarball: toUtf8('other') }))).code).toBe('HS-1409');
  expect(server.seen.map(({ method }) => method)).not.toContain('PUT');
  expect(await read(server.address)).toEqual(TARBALL);
});

/** The block that learn.microsoft.com/azure/devops/artifacts/npm/npmrc tells users to copy. */
const azureBlock = (password: string): string =>
  [
    '; begin auth token',
    ...['//pkgs.azure.test/acme/_packaging/pro/npm/registry/', '//pkgs.azure.test/acme/_packaging/pro/npm/'].flatMap(
      (path) => [
        `${path}:username=acme`,
        `${path}:_password=${password}`,
        `${path}:email=npm requires email to be set but doesn't use the value`,
      ],
    ),
    '; end auth token',
  ].join('\r\n');

test.each([
  [azureBlock(base64('pat')), `Basic ${base64('acme:pat')}`],
  [`@hypersync:registry=https://a.test/npm/\nalways-auth=true\n//a.test/npm/:_authToken=abc`, 'Bearer abc'],
  ['ops:secret', `Basic ${base64('ops:secret')}`],
  ['\uFEFF\r\nops@corp.test:zwei Wörter:3\r\n', `Basic ${base64('ops@corp.test:zwei Wörter:3')}`],
  [base64('ops:secret'), `Basic ${base64('ops:secret')}`],
  [`_auth = "${base64('ops:secret')}"`, `Basic ${base64('ops:secret')}`],
  [`//mirror.test:4873/npm/:_auth=${base64('ops:secret')}`, `Basic ${base64('ops:secret')}`],
  ['//mirror.test/:_authToken=a:b', 'Bearer a:b'],
  [HEX_PAIR, `Bearer ${HEX_PAIR}`],
  [base64('abc:123'), `Basic ${base64('abc:123')}`],
  ['npm_0123456789', 'Bearer npm_0123456789'],
  [digest('sha256', 'base64'), `Bearer ${digest('sha256', 'base64')}`],
  [base64('reftkn:01:1700000000:abc'), `Bearer ${base64('reftkn:01:1700000000:abc')}`],
])('the token file %j is sent as %s', async (content, authorization) => {
  await using server = await serve(answering(200, '{}'));
  const registry = await connect(server.address, { token: await readCredentialFile(fileWith(content)) });
  await registry.metadata('metadata/timestamp.json', 100);
  expect(server.seen[0]?.authorization).toBe(authorization);
});

test('a login that looks like a token of Verdaccio works for reading and publishing', async () => {
  await using server = await serve((request, response) => {
    const isKnown = request.headers.authorization === `Basic ${HEX_PAIR}`;
    const status = request.url?.includes('metadata/timestamp') === true || request.method === 'PUT' ? 200 : 404;
    answering(isKnown ? status : 401, '{}')(request, response);
  });
  const token = await readCredentialFile(fileWith(HEX_PAIR));
  const registry = await connect(server.address, { token });
  expect(await registry.metadata('metadata/timestamp.json', 100)).toEqual(toUtf8('{}'));
  const manifest = { name: NAME, version: '1.0.0' };
  const request = { address: server.address, token, manifest, tarball: TARBALL, tag: 'latest', environment: {} };
  expect(await publishPackage(request)).toBe('published');
});

test.each([
  ['names more than one registry', 'registry=https://a.test\n//b.test/:_authToken=Marzipan'],
  ['has more than one _authToken', '//a.test/x/:_authToken=Marzipan\n//a.test/y/:_authToken=Nougat'],
  ['only the lines for this registry', 'save-exact=true\n_authToken=Marzipan'],
  ['not encoded in base64', azureBlock('[Marzipan]')],
  ['without a username', '//a.test/:_password=Marzipan'],
  ['has no token or password', '//a.test/:username=Marzipan'],
  ['names a variable', '//a.test/:_authToken=${Marzipan}'],
])('an .npmrc file is refused with the words "%s", and is not quoted', async (problem, content) => {
  const error = await errorOf(readCredentialFile(fileWith(content)));
  expect(error).toMatchObject({ code: 'HS-1404', message: expect.stringContaining(problem) });
  expect(JSON.stringify(error)).not.toContain('Marzipan');
});
