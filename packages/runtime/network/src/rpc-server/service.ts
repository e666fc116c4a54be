import type { Socket } from 'node:net';
import { planForProcess } from '@hypersync/base/memory-plan';
import { Metadata, status } from '@grpc/grpc-js';
import { codes, errorFrom, LIMITS, type ErrorCode } from '@hypersync/base';
import { DEFAULT_POLICY, type DecisionPoint, AccessGuard, type ClientIdentity } from '@hypersync/access';
import { ClientAuthenticator, type ClientToken } from './auth.ts';
import { Accounts } from './accounts.ts';
import type { ClientHandler } from './handler.ts';
import { HealthService } from './health.ts';
import { REFLECTION_METHODS, serveReflection } from './reflection.ts';
import { ClientSession, type ClientLimits, type SessionDeps } from './session.ts';
import { onCertificateRefused, type CertificateCheck } from '../tls/certificate-check.ts';
import { plaintextNotEnabled, tlsOptions, type Credentials } from '../tls/credentials.ts';
import { failCall, listen, type Call, type CallTransport, type TransportMethod } from '../grpc/listener.ts';
import { FRAME_PAYLOAD } from '../grpc/frame-writer.ts';
import { ClientMemory, noMemoryFor } from '../memory/client-memory.ts';
import { COSTS } from '../memory/connection-memory.ts';
import type { Roster } from '../tls/member-identity.ts';
import { Refusals, type Refusal } from '../primitives/refusals.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import { CLIENT_METHOD, FRAME_BYTES_HEADER, MAX_REQUEST_BYTES } from '../rpc/messages.ts';

/** Options for {@link openClientService}. */
export interface ClientServiceOptions {
  /** `host:port` to listen on. Port 0 picks a free port. */
  readonly listen: string;
  readonly credentials?: Credentials;
  /** Use plaintext instead of `credentials`. Allowed on loopback only. */
  readonly insecure?: true;
  /**
   * Access list. On a plaintext listener, null makes every local caller an admin, and an empty list admits no caller.
   */
  readonly tokens: readonly ClientToken[] | null;
  /** Returns the current members, so that a certificate that names one by a DNS name has the admin role. */
  readonly roster?: () => Roster;
  /** Decides which certificates are accepted after their handshake, also on open connections. */
  readonly check?: CertificateCheck;
  /** Decides what each client may do. By default, its role does. */
  readonly policy?: DecisionPoint;
  readonly handler: ClientHandler;
  /** Overrides for the defaults in `LIMITS`. */
  readonly limits?: Partial<ClientLimits>;
  /** The memory for clients. The listeners of a node should share one. By default, this one has its own. */
  readonly memory?: ClientMemory;
  readonly time?: TransportTime;
}

/** The client service, once it is listening. */
export interface ClientService {
  /** The bound `host:port`. */
  readonly address: string;
  /** Number of open client streams. */
  readonly clients: number;
  /**
   * Replaces the credentials for new connections. Open connections are kept.
   * @throws HS-2202 for invalid credentials; the old ones stay in use.
   */
  reload(credentials: Credentials): void;
  /** Replaces the access list, and disconnects clients whose access was revoked or whose role changed. */
  changeTokens(tokens: readonly ClientToken[]): void;
  /** Counts of rejections, by error code (HS-2207, HS-2208, HS-2210, HS-2211, HS-2212). */
  refusals(): ReadonlyMap<ErrorCode, Refusal>;
  /** Answers the requests in flight for at most `drainMs` (default 1000), then closes all connections. */
  close(options?: { readonly drainMs?: number }): Promise<void>;
}

/** The authenticated client of a call. */
interface Caller {
  readonly client: ClientIdentity;
  readonly socket: Socket;
  readonly transport: CallTransport;
  readonly hasToken: boolean;
  /** Whether the client's credentials still give it the same name and role. */
  readonly isStillValid: () => boolean;
}

/** Serves the calls of clients that authenticate and have memory for them, and fails the others. */
function authenticated(
  access: ClientAuthenticator,
  refusals: Refusals,
  { connections }: ClientMemory,
  serve: (call: Call, caller: Caller) => void,
): TransportMethod['accept'] {
  return (call, socket, transport) => {
    try {
      const authorization = String(call.metadata.get('authorization')[0] ?? '');
      const client = access.identify(authorization, socket);
      if (!transport.admit(client.name) || !connections.take(client.name, COSTS.call, 'passing')) {
        const { code, message } = noMemoryFor('another connection');
        refusals.add(code, `client "${client.name}" has more connections than the memory allows`, socket.remoteAddress);
        // The status has no error code, so clients treat the node as unreachable and try again.
        failCall(call, status.UNAVAILABLE, message);
        return false;
      }
      call.once('close', () => connections.free(client.name, COSTS.call));
      serve(call, {
        client,
        socket,
        transport,
        hasToken: authorization !== '',
        isStillValid: () => access.isStillValid(client, authorization, socket),
      });
      return true;
    } catch (error) {
      const { code, message } = errorFrom(error);
      refusals.add(codes.clientUnauthenticated, message, socket.remoteAddress);
      // The caller is unauthenticated, so the text of an unexpected error goes only to the record of refusals.
      const reason = code === codes.unexpected ? 'The node has failed to check the credentials.' : message;
      failCall(call, status.UNAUTHENTICATED, `${code}: ${reason}`);
      return false;
    }
  };
}

/** Returns the guard for a client of a gRPC listener. Its denials are HS-2211. */
export function guardOf(
  policy: DecisionPoint,
  client: ClientIdentity,
  socket: Socket,
  refusals: Refusals,
): AccessGuard {
  const address = socket.remoteAddress;
  const code = codes.clientForbidden;
  return new AccessGuard(policy, { ...client, address }, { code, refused: (why) => refusals.add(code, why, address) });
}

/**
 * Opens the gRPC client service on its own listener, with TLS 1.3 and token or certificate authentication. The listener
 * also serves the standard health and reflection services.
 * @throws HS-2201 if it cannot listen, HS-2202 for invalid credentials.
 * @throws HS-2203 for plaintext without `insecure` or on a non-loopback address.
 */
export async function openClientService(options: ClientServiceOptions): Promise<ClientService> {
  const { credentials, tokens, handler, policy = DEFAULT_POLICY, time = systemTime } = options;
  const { memory = new ClientMemory(planForProcess()) } = options;
  if (credentials === undefined && options.insecure !== true) throw plaintextNotEnabled();
  const access = new ClientAuthenticator(tokens, options.roster, options.check);
  const accounts = new Accounts(options.limits, time);
  /** Maps each session to a check that disconnects it if its access has been revoked. */
  const sessions = new Map<ClientSession, () => void>();
  const refusals = new Refusals();
  const health = new HealthService(() => handler.isReady?.() ?? true, time);

  const listener = await listen({
    address: options.listen,
    tls: credentials === undefined ? null : tlsOptions(credentials),
    certificateNeeded: false,
    path: CLIENT_METHOD,
    // This is for the other methods, because a session reads its own frames.
    frameBytes: FRAME_PAYLOAD,
    memory,
    clientOf: (socket) => access.nameOf(socket),
    connections: LIMITS.connections,
    keepalive: true,
    refused: (reason, from) => refusals.add(codes.handshakeFailed, reason, from),
    accept: authenticated(access, refusals, memory, (call, { client, socket, transport, hasToken, isStillValid }) => {
      const refused: SessionDeps['refused'] = (code, what) => refusals.add(code, what, socket.remoteAddress);
      const guard = guardOf(policy, client, socket, refusals);
      const deps = { handler, client, guard, ...accounts.of(client.name), memory, socket, transport, refused };
      const session = new ClientSession(call, deps);
      sessions.set(session, () => isStillValid() || socket.destroy());
      call.once('close', () => sessions.delete(session));
      if (!hasToken)
        call.once(
          'close',
          onCertificateRefused(socket, () => void session.end()),
        );
      call.sendMetadata(Metadata.fromHttp2Headers({ [FRAME_BYTES_HEADER]: String(MAX_REQUEST_BYTES) }));
    }),
    otherMethods: [
      ...health.methods,
      ...REFLECTION_METHODS.map((path) => ({ path, accept: authenticated(access, refusals, memory, serveReflection) })),
    ],
  });
  return {
    address: listener.address,
    get clients() {
      return sessions.size;
    },
    reload: (next) => listener.reload(tlsOptions(next)),
    changeTokens(next) {
      access.tokens = next;
      for (const check of sessions.values()) check();
    },
    refusals: () => refusals.counts,
    async close({ drainMs = 1000 } = {}) {
      const until = time.monotonic() + drainMs * 1000;
      await new Promise<void>((resolve) => {
        const cancel = time.wake(until, resolve);
        const ending = [health.close(), ...[...sessions.keys()].map((session) => session.end())];
        void Promise.all(ending).then(cancel).then(resolve);
      });
      await listener.close((until - time.monotonic()) / 1000);
    },
  };
}
