/** @file Authenticated transport between cluster members, and both ends of the gRPC client service. */
export type {
  HandshakeMessage,
  PeerAddress,
  PeerState,
  Transport,
  TransportHandlers,
  UnexpectedCall,
  Expulsion,
} from './peer/transport.ts';
export { parseDuplicate } from './peer/duplicate.ts';
export { parseExpulsion, parseNonMember } from './peer/non-member.ts';
export { NOT_CONNECTED_YET } from './peer/transport.ts';
export { MemoryNetwork } from './peer/memory-network.ts';
export { openTransport, type GrpcTransport, type TransportOptions } from './peer/open-transport.ts';
export { freePort } from './primitives/free-port.ts';
export { isGeneratedAuthority, issueCertificates, type IssuedCertificates, type KeyPair } from './tls/certificates.ts';
export { Refusals, type Refusal } from './primitives/refusals.ts';
export {
  bindableHost,
  formatAddress,
  isLoopback,
  listenAddress,
  loopbackHost,
  parseAddress,
  splitAddress,
} from './primitives/address.ts';
export { memberTlsOptions, tlsOptions, type ClientCredentials, type Credentials } from './tls/credentials.ts';
export { addressesIn, followCredentialFiles, isRereadable } from './tls/credential-source.ts';
export { readClientCredentials, type Pem, type PemCredentials } from './tls/client-credentials.ts';
export {
  findMisconfiguration,
  isMisconfigured,
  misconfigurationError,
  probeMisconfiguration,
  wrongPort,
} from './rpc-client/misconfiguration.ts';
export { trustAnchors } from './tls/chain.ts';
export { checkCredentials, firstToExpire } from './tls/check-credentials.ts';
export { describeCertificate } from './tls/credential-file.ts';
export { checkNodeIdentity, nodeNamedBy, type Roster } from './tls/member-identity.ts';
export { tryHandshake } from './tls/trial-handshake.ts';
export type { TransportTime } from './primitives/time.ts';
export type { DiscoverySource } from './discovery/discovery.ts';
export { podApi, type KubernetesApi } from './discovery/kubernetes.ts';
export { openClientService, type ClientService, type ClientServiceOptions } from './rpc-server/service.ts';
export type { ClientHandler, PacedWatch } from './rpc-server/handler.ts';
export type { ResponseRoom } from './memory/response-room.ts';
export type { ClientLimits } from './rpc-server/session.ts';
export { certifiedClient, holderOf, type ClientToken } from './rpc-server/auth.ts';
export {
  connectClient,
  type ClientConnection,
  type ClientOptions,
  type NodeConnection,
  type StoreConnection,
} from './rpc-client/connection.ts';
export { ROLES } from '@hypersync/access';
export type {
  ClientWatchEvent,
  CommittedAnswer,
  ExecuteOptions,
  ProposalKind,
  ProposeRequest,
  ReadRequest,
  ResumePosition,
  ValuesAnswer,
} from './rpc/messages.ts';
export type { LogPosition } from '@hypersync/kv-model';
export { isStoreRefusal } from './rpc/store-refusal.ts';
export { CURSOR_PATTERN, formatCursor, parseCursor } from './rpc/cursor.ts';
export type { ClientIdentity, Role } from '@hypersync/access';
export { SessionPool } from './rpc-client/session-pool.ts';
export { decodeWrite, assertValidKey, encodeWrite, type KeyWrite } from '@hypersync/kv-model';
export { Deadline, withDeadline, type Waiter } from './primitives/deadline.ts';
export { PendingCalls } from './primitives/pending-calls.ts';
export { ConnectionLimiter } from './grpc/connection-limiter.ts';
export { TokenBucket } from '@hypersync/base/token-bucket';
export * from '@hypersync/kv-model';
