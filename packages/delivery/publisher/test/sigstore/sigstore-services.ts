import { execFileSync } from 'node:child_process';
import { createHash, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';

export const ISSUER = 'https://ci.acme.example';
export const IDENTITY = 'https://ci.acme.example/hypersync/release.yml@main';

/** Private Sigstore services on loopback: OpenSSL as the timestamp authority, and stand-ins for Fulcio and Rekor. */
export interface SigstoreServices {
  readonly url: string;
  readonly timestampUrl: string;
  readonly trustedRootFile: string;
  /** A file with an OIDC token for {@link ISSUER} and {@link IDENTITY}. */
  readonly tokenFile: string;
  /** The arguments of `hyper-publish` that configure the timestamp authority and the log. */
  readonly configure: readonly string[];
  /** Further arguments of that command for keyless signing. */
  readonly keyless: readonly string[];
  /** The paths of all requests so far. */
  readonly requests: readonly string[];
  /** Requests for these paths are answered with status 400. */
  readonly failing: Set<string>;
  /** The request handler, for serving it over TLS. */
  readonly listener: RequestListener;
  close(): Promise<void>;
}

/** Creates an unsigned OIDC token. The stand-in for Fulcio does not check signatures. */
export function identityToken(sub = IDENTITY, iss = ISSUER, claims: object = {}): string {
  const parts = [{ alg: 'none' }, { iss, sub, aud: 'sigstore', ...claims }, 'unsigned'];
  return parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
}

/** The timestamp authority's key, as arguments of `openssl req -newkey`, and its digest. */
interface AuthoritySigning {
  readonly key: string;
  readonly digest: string;
  readonly fractionalDigits?: number;
}
const P256: AuthoritySigning = { key: 'ec -pkeyopt ec_paramgen_curve:P-256', digest: 'sha256' };

type Route = (body: Buffer) => Promise<{ statusCode: number; response: string | ArrayBufferView }>;

const newKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });
const sha256 = (data: string | Uint8Array): Buffer => createHash('sha256').update(data).digest();

/**
 * Loads `@sigstore/mock` with the WebCrypto of Node.js. Its polyfill cannot import keys when npm installs several
 * copies of `@peculiar/asn1-schema`, because each copy has its own schema registry.
 */
function loadMock(): Promise<typeof import('@sigstore/mock')> {
  const native = crypto.subtle;
  // The mock also asks to sign with a public key, which only the polyfill tolerates.
  const importKey = (...[format, key, algorithm, , usages]: Parameters<typeof native.importKey>) =>
    native.importKey(format, key, algorithm, true, format === 'spki' ? ['verify'] : usages);
  const subtle = {
    importKey,
    exportKey: native.exportKey.bind(native),
    digest: native.digest.bind(native),
    sign: native.sign.bind(native),
  };
  const requireFromMock = createRequire(createRequire(import.meta.url).resolve('@sigstore/mock'));
  (requireFromMock('@peculiar/webcrypto') as { Crypto: unknown }).Crypto = function () {
    return { subtle, getRandomValues: crypto.getRandomValues.bind(crypto) };
  };
  loadWithOwnContainer(requireFromMock);
  return import('@sigstore/mock');
}

/**
 * Loads the mock's version of `@peculiar/x509` with a private instance of `tsyringe`. The runtime uses another major
 * version, and in one process both would register their algorithms in the same global container.
 */
function loadWithOwnContainer(requireFromMock: NodeJS.Require): void {
  const evict = () => {
    const entries = Object.entries(requireFromMock.cache).filter(([path]) => path.includes('/node_modules/tsyringe/'));
    for (const [path] of entries) Reflect.deleteProperty(requireFromMock.cache, path);
    return Object.fromEntries(entries);
  };
  requireFromMock('reflect-metadata');
  requireFromMock('tsyringe');
  const shared = evict();
  requireFromMock('@peculiar/x509');
  evict();
  Object.assign(requireFromMock.cache, shared);
}

/** Starts the services. It needs `openssl` on the PATH. */
export async function startSigstoreServices(signing: AuthoritySigning = P256): Promise<SigstoreServices> {
  const { fulcioHandler, initializeCA, initializeCTLog, initializeTLog, rekorHandler } = await loadMock();
  const directory = mkdtempSync(join(tmpdir(), 'sigstore-'));
  const routes = new Map<string, Route>();
  const requests: string[] = [];
  const failing = new Set<string>();
  const listener: RequestListener = (request, reply) => {
    const path = request.url ?? '';
    requests.push(path);
    const route = failing.has(path) ? undefined : routes.get(path);
    void buffer(request)
      .then(async (body) => (await route?.(body)) ?? { statusCode: 400, response: 'refused' })
      .then(({ statusCode, response }) => reply.writeHead(statusCode).end(response))
      .catch(() => reply.writeHead(500).end());
  };
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  const authority = openSslAuthority(directory, signing);
  const ctLog = await initializeCTLog(newKeys());
  const ca = await initializeCA(newKeys(), ctLog);
  const log = await initializeTLog(url, newKeys());
  const [fulcio, rekor] = [fulcioHandler(ca), rekorHandler(log)];
  routes.set('/timestamp', async (query) => ({ statusCode: 200, response: authority.reply(query) }));
  routes.set('/token?audience=sigstore', async () => ({
    statusCode: 200,
    response: JSON.stringify({ value: identityToken() }),
  }));
  routes.set(fulcio.path, (body) => fulcio.fn(withIssuerClaim(body.toString())));
  routes.set(rekor.path, (body) => rekor.fn(storedEntry(body.toString())));

  const [trustedRootFile, tokenFile] = [join(directory, 'trusted_root.json'), join(directory, 'token')];
  const trustedRoot = {
    mediaType: 'application/vnd.dev.sigstore.trustedroot+json;version=0.1',
    tlogs: [logOf(url, log.publicKey)],
    ctlogs: [logOf(url, ctLog.publicKey)],
    certificateAuthorities: [authorityOf(url, [ca.rootCertificate])],
    timestampAuthorities: [authorityOf(url, authority.chain)],
  };
  writeFileSync(trustedRootFile, JSON.stringify(trustedRoot));
  writeFileSync(tokenFile, `${identityToken()}\n`, { mode: 0o600 });
  const timestampUrl = `${url}/timestamp`;
  const services = ['--timestamp-url', timestampUrl, '--rekor-url', url];
  return {
    url,
    timestampUrl,
    trustedRootFile,
    tokenFile,
    configure: ['sigstore', 'set', '--trusted-root', trustedRootFile, ...services],
    keyless: ['--fulcio-url', url, '--issuer', ISSUER, '--identity', IDENTITY, '--token-file', tokenFile],
    requests,
    failing,
    listener,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

const OPENSSL_CONFIGURATION = `
[req]
distinguished_name = name
[name]
[root]
basicConstraints = critical,CA:true
keyUsage = critical,keyCertSign
[leaf]
keyUsage = critical,digitalSignature
extendedKeyUsage = critical,timeStamping
[tsa]
default_tsa = authority
[authority]
serial = serial
signer_cert = leaf.pem
signer_key = leaf.key
ess_cert_id_alg = sha256
default_policy = 1.2.3.4
digests = sha256
`;

function openSslAuthority(cwd: string, signing: AuthoritySigning) {
  const settings = `signer_digest = ${signing.digest}\nclock_precision_digits = ${signing.fractionalDigits ?? 0}\n`;
  writeFileSync(join(cwd, 'openssl.cnf'), OPENSSL_CONFIGURATION + settings);
  const openssl = (command: string): Buffer =>
    execFileSync('openssl', `${command} -config openssl.cnf`.split(' '), { cwd, stdio: 'pipe' });
  const certificate = (name: string, issuer = ''): Buffer => {
    const key = `-newkey ${signing.key} -${signing.digest} -nodes -keyout ${name}.key`;
    openssl(`req -x509 ${key} -subj /CN=${name} -extensions ${name} -days 30 -out ${name}.pem${issuer}`);
    return new X509Certificate(readFileSync(join(cwd, `${name}.pem`))).raw;
  };
  const root = certificate('root');
  return {
    chain: [certificate('leaf', ' -CA root.pem -CAkey root.key'), root],
    reply: (query: Buffer): Buffer => {
      writeFileSync(join(cwd, 'query'), query);
      return openssl('ts -reply -queryfile query');
    },
  };
}

/** Applies the public Fulcio's `issuer-claim` for Dex to a request. The stand-in always reads `iss`. */
function withIssuerClaim(request: string): string {
  return request.replace(/eyJ[\w-]+\.([\w-]+)\.[\w-]+/, (token, payload: string) => {
    const claims = JSON.parse(Buffer.from(payload, 'base64url').toString()) as {
      sub: string;
      federated_claims?: { connector_id: string };
    };
    return claims.federated_claims ? identityToken(claims.sub, claims.federated_claims.connector_id) : token;
  });
}

/** Converts a proposed DSSE entry to the form that Rekor stores. The stand-in would log it as it was sent. */
function storedEntry(proposed: string): string {
  const entry = JSON.parse(proposed) as { spec: { proposedContent: { envelope: string; verifiers: string[] } } };
  const { envelope, verifiers } = entry.spec.proposedContent;
  const { payload, signatures } = JSON.parse(envelope) as { payload: string; signatures: { sig: string }[] };
  const hashOf = (data: string | Buffer) => ({ algorithm: 'sha256', value: sha256(data).toString('hex') });
  const spec = {
    envelopeHash: hashOf(envelope),
    payloadHash: hashOf(Buffer.from(payload, 'base64')),
    signatures: signatures.map(({ sig }) => ({ signature: sig, verifier: verifiers[0] })),
  };
  return JSON.stringify({ ...entry, spec });
}

const validFor = { start: '2020-01-01T00:00:00Z' };

function logOf(baseUrl: string, key: Buffer) {
  const publicKey = { rawBytes: key.toString('base64'), keyDetails: 'PKIX_ECDSA_P256_SHA_256', validFor };
  return { baseUrl, hashAlgorithm: 'SHA2_256', publicKey, logId: { keyId: sha256(key).toString('base64') } };
}

function authorityOf(uri: string, chain: readonly ArrayBufferView[]) {
  const certificates = chain.map(({ buffer: bytes, byteOffset, byteLength }) => ({
    rawBytes: Buffer.from(bytes, byteOffset, byteLength).toString('base64'),
  }));
  return { uri, subject: { organization: 'Acme', commonName: 'Acme' }, certChain: { certificates }, validFor };
}
