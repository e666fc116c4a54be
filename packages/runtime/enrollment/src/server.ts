/** @file The issuer's HTTPS server. */
import type { AddressInfo } from 'node:net';
import type { Server } from 'node:tls';
import { codes, errorFrom, HyperSyncError, LIMITS, type Clock, type Random } from '@hypersync/base';
import { PREVIOUS_CA_SERVER } from '@hypersync/base/enrollment';
import { clip, type Shape } from '@hypersync/base/shape';
import { createHttpServer } from '@hypersync/http-server';
import { isLoopback, listenAddress, type Credentials } from '@hypersync/network';
import { Admissions } from './admissions.ts';
import { renewClient } from './client-renewals.ts';
import type { ClusterAccess } from './cluster-access.ts';
import type { Caller, IssuerDeps } from './deps.ts';
import { verifyEnvelope } from './envelope.ts';
import type { IssuerFolder } from './folder.ts';
import { digestOf } from './issued.ts';
import {
  ADMIT_REQUEST,
  ANYTHING,
  CLIENT_RENEW_REQUEST,
  DEPOSIT,
  ENROLL_REQUEST,
  malformed,
  PLACE_REQUEST,
  RENEW_REQUEST,
  TICKET,
} from './protocol.ts';
import { Registry } from './registry.ts';
import { deposit, renew } from './renewals.ts';
import { Signer } from './signer.ts';
import { requireInCharge } from './succession.ts';

/** The options of {@link openIssuer}. */
export interface IssuerOptions extends Pick<IssuerDeps, 'log'> {
  readonly folder: IssuerFolder;
  /** The `host:port` to listen on. */
  readonly listen: string;
  /**
   * Creates the issuer's access to the cluster. `credentials` returns the credentials with which to call the members.
   */
  readonly cluster: (credentials: () => Credentials) => ClusterAccess;
  readonly clock: Clock;
  readonly random: Random;
  /** Whether a request from this address comes from the issuer's own host. The default accepts loopback. */
  readonly isLocal?: (address: string) => boolean;
}

/** A running issuer. */
export interface Issuer extends AsyncDisposable {
  readonly port: number;
  /** Whether no host is in the middle of joining. */
  readonly isIdle: boolean;
  /** Merges the issuer's records with the cluster's, if the cluster is up. */
  refresh(): Promise<void>;
}

type HttpServer = ReturnType<typeof createHttpServer>;

const REQUEST_TIMEOUT_MS = 30_000;

/**
 * Starts an issuer's server.
 * @throws HS-2904 if it cannot listen.
 */
export async function openIssuer(options: IssuerOptions): Promise<Issuer> {
  const { folder, listen, clock, random, log, isLocal = isLoopback } = options;
  const signer = new Signer(folder, clock, random);
  const cluster = options.cluster(() => signer.ownCredentials());
  const registry = new Registry({ folder, cluster, clock, log });
  const deps: IssuerDeps = { folder, registry, signer, cluster, clock, log };
  const admissions = new Admissions(deps);

  const { certificate: cert, key } = signer.serverIdentity();
  const app = createHttpServer({
    tls: { cert, key, minVersion: 'TLSv1.3', handshakeTimeout: LIMITS.handshakeMs },
    bodyLimit: LIMITS.enrollmentMessageBytes,
    requestTimeout: REQUEST_TIMEOUT_MS,
    forceCloseConnections: true,
  });
  app.server.maxConnections = LIMITS.connections;
  // Hosts and clients that trust only the old CA learn the new one from an issuer that still has the old key.
  const former = signer.previous && signer.serverIdentity(signer.previous);
  if (former !== null)
    (app.server as unknown as Server).addContext(PREVIOUS_CA_SERVER, { cert: former.certificate, key: former.key });
  addRoutes(app, deps, admissions, isLocal);
  try {
    await app.listen(listenAddress(listen, true));
  } catch (cause) {
    throw new HyperSyncError(codes.portClosed, `The issuer cannot listen on ${listen}: ${(cause as Error).message}.`, {
      cause,
      hint: 'Stop the program that uses the port.',
    });
  }
  return {
    port: (app.server.address() as AddressInfo).port,
    get isIdle() {
      return admissions.isIdle;
    },
    refresh: async () => registry.syncIfPossible(await registry.refreshIfPossible()),
    [Symbol.asyncDispose]: () => app.close(),
  };
}

function addRoutes(
  app: HttpServer,
  deps: IssuerDeps,
  admissions: Admissions,
  isLocal: (host: string) => boolean,
): void {
  const signed = <T>(path: string, shape: Shape<T>, handle: (request: T, caller: Caller) => Promise<object>): void =>
    void app.post(path, ({ body, ip }) => {
      const { request, publicKey } = verifyEnvelope(path, body, shape);
      return handle(request, { publicKey, isLocal: isLocal(ip.replace(/^::ffff:/, '')) });
    });
  app.addHook('preHandler', async ({ method }) => {
    if (method === 'POST') requireInCharge(deps.folder);
  });
  app.get('/v1/authority', async () => ({
    certificate: deps.signer.certificate.toString(),
    previous: deps.signer.previous?.certificate?.toString(),
  }));
  app.post('/v1/describe', async ({ body }) => {
    if (!TICKET(body)) throw malformed();
    return admissions.describe(body);
  });
  signed('/v1/enroll', ENROLL_REQUEST, (request, caller) => admissions.enroll(request, caller).then(() => ({})));
  signed('/v1/place', PLACE_REQUEST, ({ tlsKey }, caller) => admissions.place(tlsKey, caller));
  signed('/v1/admit', ADMIT_REQUEST, async (request, { publicKey }) => admissions.admit(request, publicKey));
  signed('/v1/withdraw', ANYTHING, (_, { publicKey }) => admissions.withdraw(publicKey));
  signed('/v1/renew', RENEW_REQUEST, (request, caller) => renew(deps, request, caller));
  signed('/v1/deposit', DEPOSIT, async (request, caller) => deposit(deps, request, caller));
  app.post('/v1/renew-client', ({ body }) => {
    const { request, publicKey } = verifyEnvelope('/v1/renew-client', body, CLIENT_RENEW_REQUEST, 'tls');
    return renewClient(deps, request, publicKey);
  });
  app.post('/v1/sync', async ({ body }) => {
    if (verifyEnvelope('/v1/sync', body, ANYTHING, 'tls').publicKey !== digestOf(deps.signer.certificate.publicKey))
      throw malformed();
    const view = deps.registry.isFounded ? await deps.registry.sync() : null;
    return { recorded: view?.keys.map(({ sha256 }) => sha256) ?? null, isFull: view?.isFull, up: view?.up ?? [] };
  });

  app.setErrorHandler((thrown: { statusCode?: number }, _request, reply) => {
    const error = (thrown.statusCode ?? 500) < 500 ? malformed() : errorFrom(thrown);
    const { code, message, hint } = error;
    // Released clients read the code from the body, so every refusal has the same status.
    if (code !== codes.unexpected) return reply.code(400).send({ code, message: clip(message), hint: clip(hint) });

    // The caller may be unauthenticated, and the text of an unexpected error can name the issuer's files.
    deps.log('issuer.failed', `${code}: ${message}`);
    const advice = "Read the cause with journalctl -u hypersync-issuer on the issuer's host.";
    return reply.code(500).send({ code, message: 'The issuer has failed to handle the request.', hint: advice });
  });
}
