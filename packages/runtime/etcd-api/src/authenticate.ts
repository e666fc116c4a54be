import { status } from '@grpc/grpc-js';
import { codes, LIMITS } from '@hypersync/base';
import { holderOf, type Refusals } from '@hypersync/network';
import type { ClientAuthenticator } from '@hypersync/network/server';
import type { Call, Method } from './call.ts';
import { etcdError, statusOf } from './errors.ts';
import { AuthenticateRequestSchema, AuthenticateResponseSchema } from './generated/rpc_pb.ts';
import { decode, encode } from './methods.ts';
import type { CallMetrics } from './metrics.ts';

/** The path of the method `Authenticate`. */
export const AUTHENTICATE = '/etcdserverpb.Auth/Authenticate';

/** The size of the largest request from a client that has not authenticated. */
const ANONYMOUS_REQUEST_BYTES = 4096;

/** The prefix of a token that holds a password in base64, because a header cannot carry that password as it is. */
const ENCODED = 'hypersync-base64.';

/**
 * Returns the token for a password. A value of gRPC's metadata must be printable ASCII without spaces at either end.
 */
function tokenFor(password: string): string {
  const fitsHeader = /^[ -~]+$/.test(password) && password.trim() === password;
  const isAmbiguous = /^Bearer /i.test(password) || password.startsWith(ENCODED);
  return fitsHeader && !isAmbiguous ? password : ENCODED + Buffer.from(password).toString('base64url');
}

/** Returns the token of a call as `ClientAuthenticator` takes it, or an empty string. */
export function authorizationOf(call: Call): string {
  const header = call.header('token') || call.header('authorization');
  const token = header.replace(/^Bearer /i, '');
  if (!token.startsWith(ENCODED)) return header;
  return `Bearer ${Buffer.from(token.slice(ENCODED.length), 'base64url').toString()}`;
}

/**
 * Serves `Authenticate` of the Auth service, which is how most etcd clients obtain the token for their calls. The user
 * is the name of a HyperSync client, and the password is that client's token. The token is returned as etcd's token, so
 * it is valid on every member.
 */
export function authenticateMethod(access: ClientAuthenticator, refusals: Refusals, metrics: CallMetrics): Method {
  const counts = metrics.add(AUTHENTICATE);
  const answer = async (call: Call): Promise<Uint8Array> => {
    const frame = await call.receive(ANONYMOUS_REQUEST_BYTES);
    if (frame === null) throw etcdError('malformed');
    const { name, password } = decode(AuthenticateRequestSchema, frame);
    if (access.tokens === null) throw etcdError('authNotEnabled');
    if (holderOf(password, access.tokens)?.name === name)
      return encode(AuthenticateResponseSchema, { header: {}, token: tokenFor(password) });
    refusals.add(
      codes.clientUnauthenticated,
      'The user or the token is unknown.',
      call.connection.socket.remoteAddress,
    );
    throw etcdError('authFailed');
  };
  return (call) => {
    const { connection } = call;
    // An unauthenticated caller must not keep its connection by leaving the call open.
    const timer = setTimeout(() => call.close(), LIMITS.handshakeMs).unref();
    let outcome = status.CANCELLED;
    counts.begin();
    call.onClose(connection.keepOpen());
    call.onClose(() => {
      clearTimeout(timer);
      counts.end(outcome);
    });
    answer(call).then(
      (response) => {
        outcome = status.OK;
        call.send(response, () => {});
        call.end();
      },
      (thrown: unknown) => {
        const { code, message } = statusOf(thrown);
        outcome = code;
        call.fail(code, message);
      },
    );
  };
}
