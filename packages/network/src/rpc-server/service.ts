import { Metadata, status } from '@grpc/grpc-js';
import { codes, errorFrom, HyperSyncError, LIMITS, type ErrorCode } from '@hypersync/base';
import { ClientAccess, type ClientToken } from './auth.ts';
import { Share } from './quota.ts';
import { ClientSession, type ClientHandler, type ClientLimits, type SessionParts } from './session.ts';
import { tlsOptions, type Credentials } from '../tls/credentials.ts';
import { listen } from '../grpc/listener.ts';
import { FRAME_PAYLOAD } from '../grpc/frame-writer.ts';
import { Refusals, type Refusal } from '../primitives/refusals.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import { TokenBucket } from '../primitives/token-bucket.ts';
import { CLIENT_METHOD } from '../rpc/messages.ts';

export interface ClientServiceOptions {
  /** `host:port`; port 0 takes a free one. */
  readonly listen: string;
  readonly credentials?: Credentials;
  /** Instead of credentials: plain text, on loopback only. */
  readonly insecure?: true;
  /** With null and plain text, everybody on this machine is administrator; with an empty list nobody is. */
  readonly tokens: readonly ClientToken[] | null;
  readonly handler: ClientHandler;
  /** Default: those of `LIMITS`. */
  readonly limits?: Partial<ClientLimits>;
  readonly time?: TransportTime;
}

export interface ClientService {
  /** `host:port` that it listens on. */
  readonly address: string;
  /** Streams of clients that are open. */
  readonly clients: number;
  /** For connections from now on; those that are open stay. Throws HS-2202, and then nothing has changed. */
  reload(credentials: Credentials): void;
  /** From now on these count. Whoever is connected with one that is gone, or has another role now, is sent away. */
  changeTokens(tokens: readonly ClientToken[]): void;
  /** Who was refused, by code: HS-2207, HS-2208, HS-2210, HS-2211, HS-2212. */
  refusals(): ReadonlyMap<ErrorCode, Refusal>;
  /** Answers what is open, for at most `drainMs` (default 1000), then closes everything. */
  close(options?: { readonly drainMs?: number }): Promise<void>;
}

/** All clients together may have as much open as so many of them: more who do that at once find no room. */
const AT_THEIR_LIMITS = 4;

const USUAL_LIMITS: ClientLimits = {
  requests: LIMITS.clientRequests,
  requestBytes: LIMITS.clientRequestBytes,
  answerBytes: LIMITS.clientAnswerBytes,
  proposalsPerSecond: LIMITS.clientProposalsPerSecond,
};

/** What is held against a client: the same on all connections that it has, and will have. */
class Accounts {
  readonly #limits: ClientLimits;
  readonly #time: TransportTime;
  readonly #all: Share;
  readonly #known = new Map<string, Pick<SessionParts, 'share' | 'proposals'>>();

  constructor(limits: ClientLimits, time: TransportTime) {
    this.#limits = limits;
    this.#time = time;
    this.#all = new Share({
      requests: AT_THEIR_LIMITS * limits.requests,
      requestBytes: AT_THEIR_LIMITS * limits.requestBytes,
      answerBytes: AT_THEIR_LIMITS * limits.answerBytes,
    });
  }

  of(name: string): Pick<SessionParts, 'share' | 'proposals'> {
    const account = this.#known.get(name) ?? {
      share: new Share(this.#limits, this.#all),
      proposals: new TokenBucket(this.#limits.proposalsPerSecond, this.#time),
    };
    this.#known.set(name, account);
    return account;
  }
}

/**
 * The service that clients talk to, on a listener of its own: TLS 1.3, and a token or a certificate from each. Throws HS-2201,
 * HS-2202, HS-2203.
 */
export async function openClientService(options: ClientServiceOptions): Promise<ClientService> {
  const { credentials, tokens, handler, time = systemTime } = options;
  if (credentials === undefined && options.insecure !== true) {
    throw new HyperSyncError(codes.plaintextRejected, 'There are no credentials, and plain text was not asked for.');
  }
  const access = new ClientAccess(tokens);
  const accounts = new Accounts({ ...USUAL_LIMITS, ...options.limits }, time);
  /** With what ends those whose token does not count any more. */
  const sessions = new Map<ClientSession, () => void>();
  const refusals = new Refusals();

  const listener = await listen({
    address: options.listen,
    tls: credentials === undefined ? null : tlsOptions(credentials),
    certificateNeeded: false,
    path: CLIENT_METHOD,
    frameBytes: LIMITS.proposalBytes + FRAME_PAYLOAD,
    connections: LIMITS.connections,
    keepalive: true,
    refused: (reason, from) => refusals.add(codes.handshakeFailed, reason, from),
    accept(call, socket) {
      try {
        const authorization = String(call.metadata.get('authorization')[0] ?? '');
        const client = access.identify(authorization, socket);
        const hangUp = (): void => void socket.destroy();
        const refused: SessionParts['refused'] = (code, what) => refusals.add(code, what, socket.remoteAddress);
        const session = new ClientSession(call, { handler, client, ...accounts.of(client.name), hangUp, refused });
        sessions.set(session, () => access.stillKnows(client, authorization, socket) || hangUp());
        call.once('close', () => sessions.delete(session));
        call.sendMetadata(new Metadata());
        return true;
      } catch (error) {
        const { code, message } = errorFrom(error);
        refusals.add(codes.clientUnauthenticated, message, socket.remoteAddress);
        call.emit('error', { code: status.UNAUTHENTICATED, details: `${code}: ${message}` });
        return false;
      }
    },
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
      const over = new Promise<void>((resolve) => {
        const cancel = time.wake(time.monotonic() + drainMs * 1000, resolve);
        void Promise.all([...sessions.keys()].map((session) => session.end())).then(() => (cancel(), resolve()));
      });
      await over;
      await listener.close();
    },
  };
}
