import { toUtf8 } from '@hypersync/base';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { parseCertificates, type RegistryOptions } from '../src/index.ts';
import { errorOf } from './errors.ts';
import { connect, serveTls, testAuthority } from './servers.ts';

const PEM = testAuthority();
const DER = new X509Certificate(PEM).raw;
const folder = mkdtempSync(join(tmpdir(), 'authorities-'));
writeFileSync(join(folder, 'ca.pem'), PEM);
mkdirSync(join(folder, 'certs'));
symlinkSync('../ca.pem', join(folder, 'certs/1a2b3c4d.0'));
symlinkSync('../gone.pem', join(folder, 'certs/00000000.0'));
writeFileSync(join(folder, 'certs/0-damaged.pem'), '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
afterAll(() => rmSync(folder, { recursive: true }));

async function fetchWith(options: Partial<RegistryOptions>): Promise<Uint8Array | null> {
  await using server = await serveTls((_, response) => void response.end('{}'));
  const registry = await connect(server.address, options);
  return await registry.metadata('metadata/timestamp.json', 100);
}

test.each([
  ['SSL_CERT_FILE', join(folder, 'ca.pem')],
  ['CURL_CA_BUNDLE', join(folder, 'ca.pem')],
  ['NODE_EXTRA_CA_CERTS', join(folder, 'ca.pem')],
  ['SSL_CERT_DIR', `${join(folder, 'missing')}:${join(folder, 'certs')}`],
])('a CA in %s is trusted', async (variable, value) => {
  expect(await fetchWith({ environment: { [variable]: value } })).toEqual(toUtf8('{}'));
  expect((await errorOf(fetchWith({ environment: { [variable]: join(folder, 'missing') } }))).code).toBe('HS-1403');
});

test("a CA in the system's store is trusted, also beside another one in `ca`", async () => {
  const spy = vi.spyOn(tls, 'getCACertificates').mockImplementation((store) => (store === 'system' ? [PEM] : []));
  onTestFinished(() => spy.mockRestore());
  expect(await fetchWith({ ca: tls.rootCertificates[0] ?? '' })).toEqual(toUtf8('{}'));
});

test.each([
  ['DER', DER],
  ['a bundle with comments', toUtf8(`# Others\n${tls.rootCertificates[0]}\nsubject=CN=Test\n${PEM}`)],
  ['UTF-16 with CRLF', Buffer.from(`\uFEFF${PEM.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('a certificate file can be %s', async (_, bytes) => {
  expect(await fetchWith({ ca: parseCertificates(bytes, 'corp.cer') })).toEqual(toUtf8('{}'));
});

test.each([
  ['empty', new Uint8Array()],
  ['a web page', toUtf8('<html></html>')],
  ['truncated DER', DER.subarray(0, 100)],
  ['damaged PEM', toUtf8(PEM.replace('MII', ''))],
])('a certificate file that is %s is refused with its path', (_, bytes) => {
  expect(() => parseCertificates(bytes, 'corp.cer')).toThrow(
    expect.objectContaining({ code: 'HS-1421', message: expect.stringContaining('corp.cer') }),
  );
});
