import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { readSigstore } from '../../src/sigstore/settings.ts';
import { signWitnessed } from '../../src/sigstore/sign-witnessed.ts';
import { runCli } from '../run-cli.ts';
import { IDENTITY, identityToken, ISSUER, startSigstoreServices, type SigstoreServices } from './sigstore-services.ts';
import { makeVendorBox, type VendorBox } from '../test-vendor.ts';
import { artifact, statement } from './witnessed-samples.ts';

let services: SigstoreServices;
let vendor: VendorBox;
beforeAll(async () => {
  [services, vendor] = await Promise.all([startSigstoreServices(), makeVendorBox([])]);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  services.failing.clear();
  await runCli(vendor, ['sigstore', 'remove']);
});
afterAll(async () => {
  await services.close();
  vendor.remove();
});

async function signKeyless(...args: readonly string[]): Promise<Uint8Array> {
  await runCli(vendor, args.length > 0 ? args : [...services.configure, ...services.keyless]);
  const configuration = readSigstore(vendor.workspace.directory) ?? expect.unreachable();
  return signWitnessed(statement, configuration, () => expect.unreachable());
}

describe('sigstore set', () => {
  it('stores the settings without contacting a service', async () => {
    const show = async () => (await runCli(vendor, ['sigstore', 'show', '--output', 'json'])).json()['settings'];
    const before = services.requests.length;
    expect(await show()).toBeNull();
    await runCli(vendor, [...services.configure, ...services.keyless]);
    expect(await show()).toMatchObject({ rekorUrl: services.url, keyless: { identity: IDENTITY } });
    expect(services.requests).toHaveLength(before);
  });

  it.each([
    [[], '--timestamp-url, --rekor-url or both'],
    [['--rekor-url', ''], 'is not a URL'],
    [['--rekor-url', 'http://rekor.example'], 'plain HTTP'],
    [['--rekor-url', 'https://rekor.example', '--issuer', ISSUER], 'needs --fulcio-url'],
  ])('refuses %j', async (flags, message) => {
    const { code, stderr } = await runCli(vendor, [...services.configure.slice(0, 4), ...flags]);
    expect([code, stderr]).toEqual([78, expect.stringContaining(message)]);
    expect(existsSync(join(vendor.workspace.directory, 'sigstore.json'))).toBe(false);
  });

  it('refuses a Rekor v2 log, but not the v1 log of the same trusted root', async () => {
    const root = JSON.parse(readFileSync(services.trustedRootFile, 'utf8'));
    // The key and the ID of the public v2 log.
    const rawBytes = 'MCowBQYDK2VwAyEAt8rlp1knGwjfbcXAYPYAkn0XiLz1x8O4t0YkEhie244=';
    root.tlogs.push({
      baseUrl: 'https://v2.rekor.example',
      hashAlgorithm: 'SHA2_256',
      publicKey: { rawBytes, keyDetails: 'PKIX_ED25519', validFor: { start: '2025-09-23T00:00:00Z' } },
      logId: { keyId: 'zxGZFVvd0FEmjR8WrFwMdcAJ9vtaY/QXf44Y1wUeP6A=' },
    });
    const file = join(vendor.box, 'two-logs.json');
    writeFileSync(file, JSON.stringify(root));
    const set = (url: string) => runCli(vendor, ['sigstore', 'set', '--trusted-root', file, '--rekor-url', url]);
    expect(await set('https://v2.rekor.example/')).toMatchObject({
      code: 78,
      stderr: expect.stringContaining('v2 log'),
    });
    expect(await set(services.url)).toMatchObject({ code: 0 });
  });
});

describe('keyless signing', () => {
  it.each([
    ['/timestamp', 'The timestamp authority at'],
    ['/api/v1/log/entries', 'Rekor at'],
    ['/api/v2/signingCert', 'Fulcio at'],
  ])('names the service when %s fails', async (path, name) => {
    services.failing.add(path);
    await expect(signKeyless()).rejects.toMatchObject({ code: 'HS-1761', message: expect.stringContaining(name) });
  });

  it.each([
    ['not-a-token', 'HS-1762'],
    [identityToken(IDENTITY, 'https://other.example'), 'HS-1762'],
    [identityToken('https://other.example/job'), 'HS-1761'],
  ])('refuses a wrong token from the environment without quoting it (%#)', async (token, code) => {
    vi.stubEnv('SIGSTORE_ID_TOKEN', token);
    await expect(signKeyless()).rejects.toMatchObject({ code, message: expect.not.stringContaining(token) });
  });

  it('requests a token from GitHub Actions', async () => {
    vi.stubEnv('ACTIONS_ID_TOKEN_REQUEST_URL', `${services.url}/token`);
    vi.stubEnv('ACTIONS_ID_TOKEN_REQUEST_TOKEN', 'job');
    await signKeyless(...services.configure, ...services.keyless.slice(0, -2));
    expect(services.requests).toContain('/token?audience=sigstore');
  });
});

it('verify-bundle prints what a bundle proves, and refuses another identity', async () => {
  const [bundle, file] = [join(vendor.box, 'bundle.json'), join(vendor.box, 'artifact')];
  writeFileSync(bundle, await signKeyless());
  writeFileSync(file, artifact);
  const command = ['verify-bundle', file, '--bundle', bundle, '--trusted-root', services.trustedRootFile];
  const verify = (identity: string) =>
    runCli(vendor, [
      ...command,
      '--certificate-oidc-issuer',
      ISSUER,
      '--certificate-identity',
      identity,
      '--output',
      'json',
    ]);
  expect((await verify(IDENTITY)).json()).toMatchObject({ mode: 'keyless', logEntries: [{ log: services.url }] });
  expect((await verify('other')).json()).toMatchObject({ error: { code: 'HS-1214' } });
  expect((await runCli(vendor, command)).code).toBe(64);
});

describe('the keyless signer', () => {
  it('has the upstream provider as its issuer if the token is from Dex', async () => {
    const dex = (provider: string): string =>
      identityToken(IDENTITY, 'https://dex.example', { federated_claims: { connector_id: provider } });
    vi.stubEnv('SIGSTORE_ID_TOKEN', dex(ISSUER));
    await expect(signKeyless()).resolves.toBeInstanceOf(Uint8Array);
    vi.stubEnv('SIGSTORE_ID_TOKEN', dex('https://other.example'));
    await expect(signKeyless()).rejects.toThrow('is from "https://other.example"');
  });

  const WORKFLOW = 'https://ci.acme.example/release.yml';
  const configure = (identity: string): string[] => [
    ...services.configure,
    ...services.keyless.map((word) => (word === IDENTITY ? identity : word)),
  ];

  it.each([
    [`${WORKFLOW}@refs/tags/v1.0.0`, true],
    [`${WORKFLOW}@refs/tags/v2/rc.1`, true],
    [`${WORKFLOW}@refs/heads/v1`, false],
    [`${WORKFLOW}@refs/tags/v/other.yml@refs/heads/main`, false],
    [`https://fork.example/${WORKFLOW}@refs/tags/v1`, false],
  ])('%s matches @refs/tags/v*: %s', async (identity, matches) => {
    vi.stubEnv('SIGSTORE_ID_TOKEN', identityToken(identity));
    const outcome = await signKeyless(...configure(`${WORKFLOW}@refs/tags/v*`)).then(() => 'signed', String);
    expect(outcome).toContain(matches ? 'signed' : 'does not match');
  });

  it('can have a pattern only in its Git ref', async () => {
    expect(await runCli(vendor, configure('https://ci.acme.example/*'))).toMatchObject({ code: 78 });
    expect((await runCli(vendor, configure(`${WORKFLOW}@refs/tags/*`))).code).toBe(0);
  });
});
