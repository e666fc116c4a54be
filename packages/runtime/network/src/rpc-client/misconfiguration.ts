/**
 * @file Recognizes the failures to connect that a retry cannot cure. grpc-js drops the error codes of TLS and HTTP/2
 * and reports only text, and the released functions take that text. All matching of the text is therefore in this file.
 */
import { connect } from 'node:tls';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';

/** A mistake in a client's address or CA, or in a server's certificate. */
export interface Misconfiguration {
  readonly kind: 'ca' | 'host-name' | 'server-certificate' | 'tls' | 'port';
  readonly message: string;
  readonly hint: string;
}

/** The listener that a client means to reach, by the name of its setting. */
type Port = 'client_address' | 'api_address';

const CERTIFICATE_FAULTS: readonly (readonly [RegExp, Misconfiguration])[] = [
  [
    /self.signed certificate|unable to verify|unable to get (local )?issuer|certificate signature failure/,
    {
      kind: 'ca',
      message: "The server's certificate was not issued by a CA that this client trusts.",
      hint: 'The CA certificate (ca) does not belong to this cluster. Use the ca.crt of the cluster, which a command takes as --ca. If its issuer has a new CA, hypersync issuer status there prints how to renew this client.',
    },
  ],
  [
    /certificate has expired|certificate is not yet valid/,
    {
      kind: 'server-certificate',
      message: "The server's certificate or its CA has expired, or is not valid yet.",
      hint: "Check the clock of this machine. If it is right, renew the node's certificate.",
    },
  ],
];

const OTHER_PROTOCOL = 'It speaks another version of HTTP, or another protocol.';

/** What each failure says about the port that has answered. */
const OTHER_PORTS: readonly (readonly [RegExp, string])[] = [
  [/certificate required/, 'It demands a certificate in the handshake, as the peer port does.'],
  [
    /does not implement the method|unknown service/,
    'It serves other gRPC methods, as the peer port and the etcd API do.',
  ],
  [/no application protocol|Protocol error|Parse Error/, OTHER_PROTOCOL],
  [/Received HTTP status code 40[045]/, 'It is an HTTP server without gRPC.'],
];

const NO_TLS = /wrong version number|packet length too long/;
/** How a server with TLS ends a plaintext connection. So does one that is stopping or full. */
const DROPPED = /Connection dropped|ECONNRESET|EPIPE|socket hang up|Failed to connect|Session closed/;
/** How a client switches to plaintext, and how it switches to TLS. */
const USE_PLAINTEXT: Readonly<Record<Port, string>> = {
  api_address: 'use http://',
  client_address: 'leave out the certificates, and give the library insecure: true',
};
const USE_TLS: Readonly<Record<Port, string>> = {
  api_address: "use https:// with the cluster's CA as --ca",
  client_address:
    "pass the cluster's CA as credentials.ca, or to a command as --ca. With --clients, a command uses a node's credentials only if --config names its file",
};
const PROBE_MS = 1000;

/**
 * Returns the mistake of a client that has reached a different listener. `evidence` is a sentence that says how this
 * shows.
 */
export function wrongPort(port: Port, evidence: string): Misconfiguration {
  const [wanted, others] =
    port === 'client_address'
      ? ['the client port', 'the REST API (api_address)']
      : ['the REST API', 'the client port (client_address)'];
  return {
    kind: 'port',
    message: `This is not ${wanted} of a node. ${evidence}`,
    hint: `Use the ${port} from the node.yaml of a node, not ${others}, the peer port (bind_address) or the etcd API (etcd_address).`,
  };
}

/** Returns the mistake that the text of a failure proves, or null. */
export function findMisconfiguration(failure: string, port: Port): Misconfiguration | null {
  const fault = CERTIFICATE_FAULTS.find(([sign]) => sign.test(failure))?.[1];
  if (fault !== undefined) return fault;

  const names = /does not match certificate's altnames: (.*)/.exec(failure)?.[1];
  if (names !== undefined)
    return {
      kind: 'host-name',
      message: `The server's certificate is not valid for this host name (${names.trim()}).`,
      hint: "Use a name that the certificate lists, or add this one to the node's certificate.",
    };
  if (NO_TLS.test(failure))
    return {
      kind: 'tls',
      message: 'The port answers in plaintext, but this client uses TLS.',
      hint: `Check that this is the ${port} of a node. If so, ${USE_PLAINTEXT[port]}.`,
    };

  const evidence = OTHER_PORTS.find(([sign]) => sign.test(failure))?.[1];
  return evidence === undefined ? null : wrongPort(port, evidence);
}

/** Like `findMisconfiguration`, for a plaintext client. It tries TLS on a server that has only hung up. */
export async function probeMisconfiguration(
  failure: string,
  port: Port,
  address: { readonly host: string; readonly port: number },
): Promise<Misconfiguration | null> {
  const proven = findMisconfiguration(failure, port);
  if (proven !== null || !DROPPED.test(failure)) return proven;
  const answer = await tryTls(address, port);
  if (answer === 'other-protocol') return wrongPort(port, OTHER_PROTOCOL);
  if (answer === 'none') return null;
  return {
    kind: 'tls',
    message: 'The port uses TLS, but this client has connected in plaintext.',
    hint: `Check that this is the ${port} of a node. If so, ${USE_TLS[port]}.`,
  };
}

/** Starts a handshake, and sends nothing else. A certificate from any issuer proves TLS. */
function tryTls(
  address: { readonly host: string; readonly port: number },
  port: Port,
): Promise<'certificate' | 'other-protocol' | 'none'> {
  const socket = connect({ ...address, ALPNProtocols: [port === 'client_address' ? 'h2' : 'http/1.1'] });
  const timer = setTimeout(() => socket.destroy(), PROBE_MS);
  socket.once('secureConnect', () => socket.destroy());
  return new Promise((resolve) => {
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL') resolve('other-protocol');
    });
    socket.once('close', () => {
      clearTimeout(timer);
      resolve(socket.authorized || socket.authorizationError ? 'certificate' : 'none');
    });
  });
}

/** Returns the error for a mistake. It has the code of any failure to connect, and `details.misconfigured`. */
export function misconfigurationError(address: string, { kind, message, hint }: Misconfiguration): HyperSyncError {
  return new HyperSyncError(codes.connectionLost, `${address}: ${message}`, { hint, details: { misconfigured: kind } });
}

/** Whether a call has failed because of a mistake that a retry cannot cure. */
export function isMisconfigured(error: unknown): boolean {
  return isHyperSyncError(error) && error.details['misconfigured'] !== undefined;
}
