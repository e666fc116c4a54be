/** @file Authenticated messages between the members of a cluster, and the service that clients talk to. */
export type { Greeting, PeerAddress, PeerState, Transport, TransportHandlers } from './transport.ts';
export { MemoryNetwork } from './memory-network.ts';
export { openTransport, type GrpcTransport, type TransportOptions } from './open-transport.ts';
export { freePort } from './free-port.ts';
export { issueCertificates, type IssuedCertificates, type KeyPair } from './certificates.ts';
export { Refusals, type Refusal } from './refusals.ts';
export { listenAddress } from './address.ts';
export { memberTlsOptions, type ClientCredentials, type Credentials } from './credentials.ts';
export type { TransportTime } from './time.ts';
export type { DiscoverySource } from './discovery.ts';
export { podApi, type KubernetesApi } from './kubernetes-source.ts';
export { openClientService, type ClientService, type ClientServiceOptions } from './client-service.ts';
export type { ClientHandler, ClientLimits } from './client-session.ts';
export { certifiedClient, holderOf, type ClientToken } from './client-access.ts';
export { connectClient, type ClientConnection, type ClientOptions, type NodeConnection } from './client-connection.ts';
export { ROLES } from './client-messages.ts';
export type {
  ClientIdentity,
  ClientNews,
  CommittedAnswer,
  Place,
  ProposalKind,
  ProposeRequest,
  ReadRequest,
  Role,
  ValuesAnswer,
} from './client-messages.ts';
export { SessionPool } from './session-pool.ts';
export { decodeWrite, demandKey, encodeWrite, type KeyWrite } from './key-write.ts';
export { Deadline, within, type Waiter } from './within.ts';
export { OpenCalls } from './open-calls.ts';
export { Places } from './places.ts';
