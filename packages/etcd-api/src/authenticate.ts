import { codes, LIMITS } from '@hypersync/base';
import { holderOf, type Refusals } from '@hypersync/network';
import { failCall, type ClientAuthenticator, type Method } from '@hypersync/network/server';
import { etcdError, statusOf } from './errors.ts';
import { AuthenticateRequestSchema, AuthenticateResponseSchema } from './generated/rpc_pb.ts';
import { decode, encode } from './methods.ts';

/**
 * `Authenticate` of the Auth service, which is how most etcd clients obtain the token for their calls. The user is the
 * name of a client and the password is its token, which is returned as it is.
 */
export function authenticateMethod(access: ClientAuthenticator, refusals: Refusals): Method {
  return {
    path: '/etcdserverpb.Auth/Authenticate',
    accept(call, socket) {
      // An unauthenticated caller must not keep its connection by leaving the call open.
      const timer = setTimeout(() => socket.destroy(), LIMITS.handshakeMs).unref();
      call.once('close', () => clearTimeout(timer));
      call.once('data', (frame: Buffer) => {
        try {
          const { name, password: token } = decode(AuthenticateRequestSchema, frame);
          if (access.tokens === null) throw etcdError('authNotEnabled');
          if (holderOf(token, access.tokens)?.name !== name) {
            refusals.add(codes.clientUnauthenticated, 'The user or the token is unknown.', socket.remoteAddress);
            throw etcdError('authFailed');
          }
          call.write(Buffer.from(encode(AuthenticateResponseSchema, { header: {}, token })));
          call.end();
        } catch (thrown) {
          const { code, message } = statusOf(thrown);
          failCall(call, code, message);
        }
      });
      return 'anonymous';
    },
  };
}
