import { status } from '@grpc/grpc-js';
import { codes, LIMITS } from '@hypersync/base';
import { holderOf, type Refusals } from '@hypersync/network';
import { failCall, type ClientAuthenticator, type Method } from '@hypersync/network/server';
import { etcdError, statusOf } from './errors.ts';
import { AuthenticateRequestSchema, AuthenticateResponseSchema } from './generated/rpc_pb.ts';
import { decode, encode } from './methods.ts';
import type { CallMetrics } from './metrics.ts';

const PATH = '/etcdserverpb.Auth/Authenticate';

/**
 * `Authenticate` of the Auth service, which is how most etcd clients obtain the token for their calls. The user is the
 * name of a client and the password is its token, which is returned as it is.
 */
export function authenticateMethod(access: ClientAuthenticator, refusals: Refusals, metrics: CallMetrics): Method {
  const counts = metrics.add(PATH);
  return {
    path: PATH,
    accept(call, socket) {
      // An unauthenticated caller must not keep its connection by leaving the call open.
      const timer = setTimeout(() => socket.destroy(), LIMITS.handshakeMs).unref();
      let outcome = status.CANCELLED;
      counts.begin();
      call.once('close', () => {
        clearTimeout(timer);
        counts.end(outcome);
      });
      call.once('data', (frame: Buffer) => {
        try {
          const { name, password: token } = decode(AuthenticateRequestSchema, frame);
          if (access.tokens === null) throw etcdError('authNotEnabled');
          if (holderOf(token, access.tokens)?.name !== name) {
            refusals.add(codes.clientUnauthenticated, 'The user or the token is unknown.', socket.remoteAddress);
            throw etcdError('authFailed');
          }
          call.write(Buffer.from(encode(AuthenticateResponseSchema, { header: {}, token })));
          outcome = status.OK;
          call.end();
        } catch (thrown) {
          const { code, message } = statusOf(thrown);
          outcome = code;
          failCall(call, code, message);
        }
      });
      return 'anonymous';
    },
  };
}
