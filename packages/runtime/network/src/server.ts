/** @file The parts of the client service from which other gRPC listeners are built. */
export {
  HealthCheckRequestSchema,
  HealthCheckResponseSchema,
  HealthCheckResponse_ServingStatus as ServingStatus,
} from './generated/health_pb.ts';
export { WINDOW } from './grpc/dialer.ts';
export { failCall, listen, type Call, type Method } from './grpc/listener.ts';
export { MessageReader, PREFIX_BYTES, type InputErrors } from './grpc/message-reader.ts';
export { paceConnections } from './grpc/pace-connections.ts';
export { queueConnections } from './grpc/queue-connections.ts';
export { openSocketServer, type SocketServerOptions } from './grpc/socket-server.ts';
export { ClientMemory, Lanes, noMemoryFor, responsePool } from './memory/client-memory.ts';
export { ANONYMOUS, COSTS, type Tenure } from './memory/connection-memory.ts';
export { CountedBody } from './memory/counted-body.ts';
export { Intake } from './memory/intake.ts';
export { memoryMetrics } from './memory/metrics.ts';
export { overheadOf, overheadOfJson } from './memory/overhead.ts';
export type { Claim, Holder } from './memory/pool.ts';
export { Room } from './memory/response-room.ts';
export { MIN_SLICE_BYTES, sliceWrites } from './memory/slice-writes.ts';
export { SocketHolder } from './memory/socket-holder.ts';
export { requireLoopbackHost, requireSameOrigin } from './primitives/browser-guard.ts';
export { closeAfterResponse } from './primitives/close-after-response.ts';
export { Accounts, type Account } from './rpc-server/accounts.ts';
export { ClientAuthenticator, judgeCertificate } from './rpc-server/auth.ts';
export { pollWithin } from './rpc-server/paced-watch.ts';
export { roomForPersonalData } from './rpc-server/personal-data.ts';
export type { Reader } from './rpc-server/quota.ts';
export { guardOf } from './rpc-server/service.ts';
export { CertificateCheck, onCertificateRefused, type ClusterKeys, type Objection } from './tls/certificate-check.ts';
export { NO_RESUMPTION } from './tls/credentials.ts';
export { chainOf } from './tls/chain.ts';
export { parsePresented, presentedOn } from './tls/presented.ts';
export { errorForClient } from './rpc/codec.ts';
