import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createProxy } from 'node:http';
import { createServer } from 'node:https';
import { connect, type AddressInfo, type Server } from 'node:net';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { writeSigstore } from '../../src/sigstore/settings.ts';
import { IDENTITY, ISSUER, startSigstoreServices } from './sigstore-services.ts';

/** Signs in a separate process, because the library reads the proxy variables when it is loaded. */
const SIGN = `
const { readSigstore } = await import('${new URL('../../src/sigstore/settings.ts', import.meta.url).href}');
const { signWitnessed } = await import('${new URL('../../src/sigstore/sign-witnessed.ts', import.meta.url).href}');
await signWitnessed(Buffer.from('{}'), readSigstore('.'));`;

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

it('uses the proxy and the configured CA', async () => {
  const services = await startSigstoreServices();
  onTestFinished(() => services.close());
  const cwd = dirname(services.tokenFile);
  const names = '-subj /CN=tls -addext subjectAltName=DNS:localhost -keyout tls.key -out tls.pem';
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes ${names}`;
  execFileSync('openssl', request.split(' '), { cwd, stdio: 'pipe' });
  const credentials = { key: readFileSync(join(cwd, 'tls.key')), cert: readFileSync(join(cwd, 'tls.pem')) };
  const port = await listen(createServer(credentials, services.listener));
  const tunnels = new Set<string | undefined>();
  const proxy = createProxy().on('connect', ({ url }, socket) => {
    tunnels.add(url);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => {});
  });
  const proxyUrl = `http://127.0.0.1:${await listen(proxy)}`;
  const url = `https://localhost:${port}`;
  const sign = (caFile: string | null) => {
    const keyless = { fulcioUrl: url, issuer: ISSUER, identity: IDENTITY, tokenFile: services.tokenFile };
    const settings = { timestampUrl: `${url}/timestamp`, rekorUrl: `${url}/`, keyless, caFile };
    writeSigstore(cwd, settings, JSON.parse(readFileSync(services.trustedRootFile, 'utf8')));
    const env = { HTTPS_PROXY: proxyUrl };
    return promisify(execFile)(process.execPath, ['--input-type=module', '-e', SIGN], { cwd, env });
  };
  await expect(sign(null)).rejects.toThrow('self-signed certificate');
  await sign(join(cwd, 'tls.pem'));
  expect([...tunnels]).toEqual([`localhost:${port}`]);
});
