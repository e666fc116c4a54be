import type { Socket } from 'node:net';
import { type ClientIdentity, DEFAULT_POLICY } from '@hypersync/access';
import { codes, errorFrom } from '@hypersync/base';
import { PATIENCE, type Patience } from '@hypersync/host';
import type { ClientServiceOptions, Refusals } from '@hypersync/network';
import {
  Accounts,
  ANONYMOUS,
  COSTS,
  guardOf,
  Intake,
  Lanes,
  onCertificateRefused,
  overheadOf,
  responsePool,
} from '@hypersync/network/server';
import { type ClientAuthenticator, type ClientMemory, type Tenure } from '@hypersync/network/server';
import { ResponseMemory } from './answers/memory.ts';
import { authorizationOf } from './authenticate.ts';
import type { Backend } from './backend.ts';
import type { Call, Method } from './call.ts';
import { etcdError } from './errors.ts';
import { Exchange, type ExchangeDeps } from './exchange.ts';
import { TxnRequestSchema } from './generated/rpc_pb.ts';
import type { Handler } from './methods.ts';
import type { CallMetrics } from './metrics.ts';
import type { OpenCalls } from './open-calls.ts';
import type { ListenerSettings } from './settings.ts';

/** The methods whose calls may stay open for as long as the client likes. */
const LASTING = /\/(Watch|LeaseKeepAlive|Observe|Lock|Campaign)$/;

/** Returns how long the calls of a method may stay open on a node that is not ready. */
function patienceOf(path: string): Patience {
  // These calls are never ended, because operators need them most when something is wrong.
  if (/\.(Maintenance|Cluster|Auth)\//.test(path)) return {};
  if (/\/(Watch|LeaseKeepAlive)$/.test(path)) return PATIENCE.stream;
  return LASTING.test(path) ? PATIENCE.waitingCall : PATIENCE.call;
}

/** Returns the class under which the calls of a method count against their client's memory. */
function tenureOf(path: string): Tenure {
  if (/\/(LeaseKeepAlive|Status)$/.test(path)) return 'urgent';
  return LASTING.test(path) ? 'lasting' : 'passing';
}

const txnOverhead = (request: Buffer): number => overheadOf(TxnRequestSchema, request);

/**
 * Wraps a method that needs no authentication, so that its calls count against the memory that anonymous callers share.
 */
export function anonymous(memory: ClientMemory, method: Method): Method {
  const { connections } = memory;
  return (call) => {
    if (!connections.take(ANONYMOUS.calls, COSTS.call, 'anonymous')) return refuse(call);
    call.onClose(() => connections.free(ANONYMOUS.calls, COSTS.call));
    call.open(new Intake(memory, ANONYMOUS.calls));
    method(call);
  };
}

function refuse(call: Call): void {
  const { code, message } = etcdError('tooManyRequests');
  call.fail(code, message);
}

/**
 * Returns the memory pools for responses. The listener's setting can lower the node's budget for them, but not raise
 * it.
 */
function responseLanes({ responses, budget }: ClientMemory, { responseMemoryBytes }: ListenerSettings): Lanes {
  return responseMemoryBytes < budget.responses ? new Lanes(responseMemoryBytes, responsePool) : responses;
}

interface ListenerState {
  readonly backend: Backend;
  readonly metrics: CallMetrics;
  readonly access: ClientAuthenticator;
  readonly refusals: Refusals;
  readonly calls: OpenCalls;
  readonly settings: ListenerSettings;
  readonly memory: ClientMemory;
}

/** Returns a function that turns a handler into a method for authenticated clients. */
export function authenticated(
  { policy = DEFAULT_POLICY, limits, time }: Pick<ClientServiceOptions, 'policy' | 'limits' | 'time'>,
  { backend, access, refusals, calls, metrics, settings, memory }: ListenerState,
): (path: string, handler: Handler) => Method {
  const accounts = new Accounts({ requests: settings.clientRequests, ...limits }, time);
  const watchAccounts = new Accounts({ requests: settings.clientWatches }, time);
  const responses = new ResponseMemory(responseLanes(memory, settings), memory.plan.responseKeyBytes);
  const known = new WeakMap<Socket, ExchangeDeps>();
  /**
   * Returns what depends only on a call's client. The calls of a connection share it while their client stays the same.
   */
  const depsFor = (client: ClientIdentity, socket: Socket): ExchangeDeps => {
    const last = known.get(socket);
    if (last?.client.name === client.name && last.client.role === client.role) return last;
    if (last === undefined) onCertificateRefused(socket, (objection) => calls.endRefused(socket, objection));
    const deps: ExchangeDeps = {
      account: accounts.of(client.name),
      watchQuota: () => watchAccounts.of(client.name).quota,
      memory,
      responses,
      backend,
      client,
      guard: guardOf(policy, client, socket, refusals),
      refused: (code, what) => refusals.add(code, what, socket.remoteAddress),
    };
    known.set(socket, deps);
    return deps;
  };
  return (path, handler) => {
    const [counts, isLasting] = [metrics.add(path), LASTING.test(path)];
    const patience = patienceOf(path);
    const tenure = tenureOf(path);
    const overhead = path.endsWith('/Txn') ? txnOverhead : undefined;
    return (call) => {
      const { socket } = call.connection;
      const token = authorizationOf(call);
      let client: ClientIdentity;
      try {
        client = access.identify(token, socket);
      } catch (thrown) {
        refusals.add(codes.clientUnauthenticated, errorFrom(thrown).message, socket.remoteAddress);
        const { code, message } = etcdError(token === '' ? 'userEmpty' : 'invalidToken');
        counts.begin();
        counts.end(code);
        return call.fail(code, message);
      }
      const exchange = new Exchange(call, counts, depsFor(client, socket));
      const isStillValid = (): boolean => access.isStillValid(client, token, socket);
      try {
        exchange.open(tenure, overhead);
        calls.add({ exchange, hasToken: token !== '', isStillValid, isLasting, patience });
        handler(exchange);
      } catch (thrown) {
        exchange.fail(thrown);
      }
    };
  };
}
