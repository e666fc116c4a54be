import type { ErrorTable } from './entry.ts';

/** HS-22xx: peer and client connections. */
export const NETWORK_ERRORS = {
  'HS-2201': {
    title: 'Invalid or unavailable address',
    cause:
      'The address is not in host:port form or does not belong to this machine, or the port is in use or requires privileges.',
    hint: 'Write it as host:port, without a scheme. If the port is in use, choose another or stop the process that uses it.',
    exit: 73,
    http: 500,
  },
  'HS-2202': {
    title: 'Invalid TLS credentials',
    cause:
      'The certificate, private key or CA is not valid PEM, they do not match each other, a certificate in the chain is missing or outside its validity period, or the certificate does not identify exactly this node.',
    hint: 'Correct the file paths, or issue new certificates: with hypersync clients issue in a cluster from hypersync init, and otherwise with hypersync certs.',
    exit: 78,
    http: 500,
  },
  'HS-2203': {
    title: 'Plaintext connection is not allowed',
    cause: 'Connections without TLS are unauthenticated, so they are allowed only on the loopback interface.',
    hint: 'Configure TLS with certificates from hypersync certs, or use a loopback address.',
    exit: 78,
    http: 500,
  },
  'HS-2204': {
    title: 'Peer belongs to a different cluster',
    cause: 'Both nodes have certificates from the same CA, but they were bootstrapped as different clusters.',
    hint: "Correct the peer's address, or start both nodes with the same initial cluster configuration.",
    exit: 78,
    http: 409,
  },
  'HS-2205': {
    title: 'Peer is not a member',
    cause:
      "The peer's certificate is valid, but it is not a member of the cluster, or this node has not yet learned that it was added.",
    hint: 'Add the node with hypersync members add. The connection is retried automatically.',
    exit: 77,
    http: 403,
  },
  'HS-2206': {
    title: 'Peer identity mismatch',
    cause:
      "The peer's certificate identifies no member, several members, or a different one than the one expected at that address or claimed in the message.",
    hint: "Correct the peer's address, or run hypersync validate on the peer to check the names in its certificate. If both are correct, someone is impersonating the peer.",
    exit: 80,
    http: 403,
  },
  'HS-2207': {
    title: 'Protocol violation',
    cause:
      'The other side sent a malformed or oversized message, or one that it is not allowed to send. The connection was closed.',
    hint: 'Check that both sides run compatible releases. If they do, the other side is faulty or malicious.',
    exit: 65,
    http: 400,
  },
  'HS-2208': {
    title: 'Handshake failed',
    cause:
      "The other side has no valid certificate from this cluster's CA or does not support TLS 1.3, or the connection limit was reached.",
    hint: 'If it is a member, run hypersync validate there to check its certificate. The log and the audit log show how often this happens and the most recent source address.',
    exit: 80,
    http: 403,
  },
  'HS-2209': {
    title: 'Peer discovery failed',
    cause:
      'The discovery source (DNS or Kubernetes) did not respond, denied the request, or returned an invalid response.',
    hint: 'The node keeps the last known addresses and retries. Check the discovery setting and, on Kubernetes, the permissions of the service account.',
    exit: 69,
    http: 503,
  },
  'HS-2210': {
    title: 'Client is not authenticated',
    cause:
      'The client presented neither a certificate with a role nor a token that this node accepts, or its credentials were revoked.',
    hint: "Pass --token-file, or --cert and --key. The cluster's administrator issues certificates, and lists tokens in api_tokens_file.",
    exit: 77,
    http: 401,
  },
  'HS-2211': {
    title: 'Permission denied',
    cause:
      "The access policy, or else the client's role, does not allow this request. The roles are read, write and admin, and each includes the previous ones.",
    hint: 'Use credentials that have the role named in the message.',
    exit: 77,
    http: 403,
  },
  'HS-2212': {
    title: 'In-flight limit reached',
    cause:
      'A client exceeded its limit on in-flight requests, in-flight bytes or proposals per second, has used up its part of the memory of the node, or consumed a watch too slowly.',
    hint: 'Wait for replies before sending more requests. A watch can resume from where it ended.',
    exit: 75,
    http: 429,
  },
  'HS-2213': {
    title: 'No connection to the cluster',
    cause:
      'Every node was unreachable, or the connection closed while requests were in flight. A write may have taken effect.',
    hint: 'Try again. With total order, a retry with the same session and sequence number is applied only once. With other mechanisms, read before you write again.',
    exit: 69,
    http: 503,
  },
  'HS-2214': {
    title: 'Trace export failed',
    cause: 'The collector at traces_endpoint did not respond or rejected the traces.',
    hint: 'The node keeps running. Check traces_endpoint: it must accept OTLP over HTTP, usually on port 4318 at /v1/traces.',
    exit: 69,
    http: 503,
  },
  'HS-2215': {
    title: 'Replies from nodes do not match',
    cause:
      'The client trusts no single member, and too few members have confirmed a reply. A write may have taken effect.',
    hint: 'Retry if other clients are writing the same key. Otherwise check that every address belongs to one cluster, and run hypersync status.',
    exit: 83,
    http: 503,
  },
  'HS-2216': {
    title: 'Another process runs as this node',
    cause: 'A peer refused a connection, because it has a working one to another process with the same name.',
    hint: 'If this host is a copy of a member, stop its node, and delete its keys and data. After a restart, the peer accepts the node once the former process is silent.',
    exit: 69,
    http: 503,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const NETWORK_CODES = {
  invalidAddress: 'HS-2201',
  invalidCredentials: 'HS-2202',
  plaintextRejected: 'HS-2203',
  clusterMismatch: 'HS-2204',
  peerNotAMember: 'HS-2205',
  peerIdentityMismatch: 'HS-2206',
  protocolViolation: 'HS-2207',
  handshakeFailed: 'HS-2208',
  discoveryFailed: 'HS-2209',
  clientUnauthenticated: 'HS-2210',
  clientForbidden: 'HS-2211',
  inFlightLimitReached: 'HS-2212',
  connectionLost: 'HS-2213',
  traceExportFailed: 'HS-2214',
  repliesDisagree: 'HS-2215',
  duplicateProcess: 'HS-2216',
} as const satisfies Record<string, keyof typeof NETWORK_ERRORS>;
