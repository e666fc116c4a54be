import type { ErrorTable } from '../entry.ts';

/** HS-14xx: the registry client. */
export const REGISTRY_CLIENT_ERRORS = {
  'HS-1401': {
    title: 'Registry is unreachable',
    cause: 'The host name does not resolve, the connection was refused, or it closed before a response arrived.',
    hint: 'Check the URL and the firewall. If this network requires a proxy, set HTTPS_PROXY; HTTP_PROXY does not apply to HTTPS. Completed downloads are kept.',
    exit: 69,
    http: 502,
  },
  'HS-1402': {
    title: 'Registry timed out',
    cause:
      'The connection was not open within the connect timeout, no data arrived within the idle timeout, or the average transfer rate fell below the minimum. These limits stop an attacker from stalling a client indefinitely.',
    hint: 'Run the command again; downloads resume where they stopped. If a gateway delays or scans downloads, raise hyper-install --timeout.',
    exit: 69,
    http: 504,
  },
  'HS-1403': {
    title: 'TLS verification failed',
    cause:
      'The certificate of the registry, or of a TLS-intercepting proxy, is not signed by a trusted CA, is for a different host, or has expired.',
    hint: 'If your organization has its own CA, add it to the system store, or name its file with --ca or SSL_CERT_FILE. Otherwise check the URL and the system clock. Verification cannot be disabled.',
    exit: 69,
    http: 502,
  },
  'HS-1404': {
    title: 'Invalid secret file',
    cause: 'The file that should contain a license or password is missing, unreadable, empty, too large or not text.',
    hint: 'Put the secret alone on the first line of the file, and make the file readable only by this user.',
    exit: 78,
    http: 500,
  },
  'HS-1405': {
    title: 'Invalid registry URL',
    cause:
      'The URL is malformed, contains a user name, query or fragment, or uses plain HTTP to a remote host, which would expose the license.',
    hint: 'Use a URL such as https://registry.example. Plain HTTP is allowed only for loopback (127.0.0.1, localhost).',
    exit: 78,
    http: 400,
  },
  'HS-1406': {
    title: 'Redirect rejected',
    cause: 'The registry redirected to plain HTTP, to a location that is not an HTTP(S) URL, or in a loop.',
    hint: 'The redirect was not followed. If it leads to a login page, sign in to the network or ask its administrator to exempt the registry. Otherwise report it to the registry operator.',
    exit: 80,
    http: 502,
  },
  'HS-1407': {
    title: 'Broken HTTP response',
    cause:
      'The response was truncated, did not match its declared length or the requested range, or was not valid HTTP.',
    hint: 'Run the command again. If the error persists, a proxy may be altering responses: try without it.',
    exit: 69,
    http: 502,
  },
  'HS-1408': {
    title: 'Download does not match the signed manifest',
    cause:
      'The size or SHA-512 digest of a download differs from the signed one, because of a damaged mirror, a stale cache or tampering.',
    hint: 'Nothing was installed. Run the command again. If the error persists, stop using that registry and notify the vendor.',
    exit: 80,
    http: 502,
  },
  'HS-1409': {
    title: 'Version is already published with different content',
    cause: 'Published versions are immutable, and the registry already has this version with a different digest.',
    hint: 'Publish the build under a new version. If the registry should have had this build, find out who published the other one.',
    exit: 65,
    http: 409,
  },
  'HS-1410': {
    title: 'Proxy connection failed',
    cause: 'The proxy is unreachable, does not answer, requires credentials (407) or denies access to the registry.',
    hint: 'Check the address in HTTPS_PROXY and that the proxy is running. If the registry is reachable directly, list it in NO_PROXY.',
    exit: 69,
    http: 502,
  },
  'HS-1411': {
    title: 'Registry requires valid credentials',
    cause:
      'No license was sent, or the registry rejected it as expired, revoked or malformed (401). A mirror requires an account of its own instead.',
    hint: 'Pass the license with --license FILE. Run hyper-install doctor to see its dates. CORE does not require a license.',
    exit: 77,
    http: 401,
  },
  'HS-1412': {
    title: 'Registry denied access',
    cause:
      'The license is valid, but its tier does not include the requested resource (403). On a mirror, the account lacks permission.',
    hint: 'Choose a tier that the license covers, or ask the vendor for a license for the tier named in the message.',
    exit: 77,
    http: 403,
  },
  'HS-1413': {
    title: 'Not found on the registry',
    cause:
      'The registry does not have this package, version or file (404). If it is a mirror, it may not have finished synchronizing.',
    hint: 'Check the registry URL. If it is correct, try again later or contact the registry operator.',
    exit: 69,
    http: 404,
  },
  'HS-1414': {
    title: 'Version is quarantined',
    cause: 'The vendor recalled this version, and the registry no longer serves it (410).',
    hint: 'Run hyper-install upgrade. The current tier manifest lists the replacement.',
    exit: 81,
    http: 410,
  },
  'HS-1415': {
    title: 'Registry server error',
    cause: 'The registry responded to every attempt with a server error (5xx) or a rate limit (429).',
    hint: 'Try again in a few minutes. If the error persists, contact the registry operator.',
    exit: 69,
    http: 503,
  },
  'HS-1416': {
    title: 'Unsafe name rejected',
    cause:
      'A package name, version or metadata path is malformed and could allow path traversal, so no request was sent.',
    hint: 'Use a name such as @hypersync/mechanism-raft and a version such as 1.2.3. If the name came from a manifest, do not trust that manifest.',
    exit: 65,
    http: 400,
  },
  'HS-1417': {
    title: 'Unexpected response from the registry',
    cause:
      'The server does not behave like a registry: it returned an unexpected status, a different package, or a document that is not a packument.',
    hint: 'Check the registry URL. A captive portal or proxy login page may be responding instead of the registry.',
    exit: 69,
    http: 502,
  },
  'HS-1418': {
    title: 'Tarball URL points to another host',
    cause:
      'A packument lists a tarball outside the registry. Following such a URL would let anyone who can edit a packument choose the download source.',
    hint: "Correct the registry's public URL (VERDACCIO_PUBLIC_URL in Verdaccio, ROOT_URL in Gitea), or use the URL that its packuments contain.",
    exit: 80,
    http: 502,
  },
  'HS-1419': {
    title: 'Request was blocked or intercepted',
    cause:
      'A firewall, gateway or login portal answered instead of the registry, with a web page or with a refusal that a registry does not send.',
    hint: 'Check the registry URL. Sign in to the network, set HTTPS_PROXY, or ask the network administrator to allow this URL.',
    exit: 69,
    http: 502,
  },
  'HS-1420': {
    title: 'Invalid proxy setting',
    cause:
      'HTTPS_PROXY or ALL_PROXY is malformed or names an unsupported kind of proxy, such as SOCKS. No request was sent, because it would have bypassed the proxy.',
    hint: 'Set HTTPS_PROXY to http://HOST:PORT or http://USER:PASSWORD@HOST:PORT. To connect directly, list the registry in NO_PROXY.',
    exit: 78,
    http: 500,
  },
  'HS-1421': {
    title: 'Invalid certificate file',
    cause:
      'The file with additional CA certificates contains no X.509 certificate in PEM or DER format, or a damaged one.',
    hint: 'Export the CA certificate as PEM or DER. To convert a PKCS #7 file, run openssl pkcs7 -print_certs.',
    exit: 78,
    http: 500,
  },
  'HS-1422': {
    title: 'Token command failed',
    cause: 'The command that should print the token for a registry failed, took too long, or printed no token.',
    hint: 'Run the token command by hand as the same user. It must print only the token, and ask no questions.',
    exit: 78,
    http: 500,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const REGISTRY_CLIENT_CODES = {
  registryUnreachable: 'HS-1401',
  registryTimeout: 'HS-1402',
  registryTlsFailed: 'HS-1403',
  invalidSecretFile: 'HS-1404',
  invalidRegistryUrl: 'HS-1405',
  redirectRejected: 'HS-1406',
  brokenResponse: 'HS-1407',
  downloadDigestMismatch: 'HS-1408',
  publishConflict: 'HS-1409',
  proxyRejected: 'HS-1410',
  registryUnauthorized: 'HS-1411',
  registryForbidden: 'HS-1412',
  registryNotFound: 'HS-1413',
  registryVersionGone: 'HS-1414',
  registryServerError: 'HS-1415',
  unsafeName: 'HS-1416',
  unexpectedResponse: 'HS-1417',
  foreignTarballHost: 'HS-1418',
  requestIntercepted: 'HS-1419',
  invalidProxy: 'HS-1420',
  invalidCertificateFile: 'HS-1421',
  tokenCommandFailed: 'HS-1422',
} as const satisfies Record<string, keyof typeof REGISTRY_CLIENT_ERRORS>;
