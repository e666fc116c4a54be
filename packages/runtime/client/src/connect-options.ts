/** @file The options of a client, and the connection that they describe. */
import { codes, HyperSyncError, systemRandom } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { SessionToken } from '@hypersync/interface';
import {
  addressesIn,
  connectClient,
  followCredentialFiles,
  type ClientOptions,
  type Credentials,
  type StoreConnection,
} from '@hypersync/network';
import { ByzantineConnection } from './byzantine-connection.ts';
import { FollowLeader } from './follow-leader.ts';
import { ConfirmedConnection } from './trust/confirmed-connection.ts';
import { Routes, type Connection } from './trust/routes.ts';

/** The options of `connect`. */
export type ConnectOptions = Omit<ClientOptions, 'addresses'> & {
  /**
   * `host:port` of the client service of one or more nodes, tried in this order. The default is the content of the file
   * `addresses` in the directory `credentialFiles`.
   */
  readonly addresses?: readonly string[];
  /**
   * Deadline for a call, including retries, in ms. Without one, a call times out after 30 s in which no large request
   * or reply has made progress.
   */
  readonly timeoutMs?: number;
  /**
   * By default, the client learns the cluster's fault model. Under a Byzantine mechanism, it then accepts an answer
   * only if members with more than a third of the weight have signed it. With 0, it trusts the one node that it asks.
   * With f above 0, it needs at least 2f + 1 addresses, queries every node and accepts f + 1 matching replies.
   */
  readonly faulty?: number;
  /**
   * Whether a busy client switches to the leader. If false, it stays with the first node that answers, such as a nearby
   * one.
   * @default true
   */
  readonly followsLeader?: boolean;
  /** Causal session to continue: the `session` property of another client. */
  readonly session?: SessionToken;
};

/** The options once the addresses are known. */
export type CheckedOptions = ConnectOptions & ClientOptions;

const CONNECT: OptionRules<Omit<ConnectOptions, 'credentialSource'>> = {
  addresses: 'array?',
  credentials: 'any',
  credentialFiles: 'any',
  insecure: 'boolean?',
  token: 'string?',
  timeoutMs: 'positive?',
  faulty: 'any',
  followsLeader: 'boolean?',
  session: { epoch: 'integer', seen: 'object' },
  onProgress: 'function?',
  time: 'object?',
  random: 'object?',
};

/** The parts of `credentials` and of `credentialFiles`. The connection checks their values. */
const PARTS: OptionRules<Credentials> = { ca: 'any', certificate: 'any', key: 'any' };

/**
 * Returns the options with their addresses.
 * @throws HS-1007 without a list of addresses, HS-2406 for an option that cannot be honored.
 */
export function checkConnectOptions(given: ConnectOptions): CheckedOptions {
  const files = given?.credentialFiles;
  const addresses: unknown = given?.addresses ?? (typeof files === 'string' ? addressesIn(files) : undefined);
  if (!Array.isArray(addresses) || addresses.some((address) => typeof address !== 'string'))
    throw new HyperSyncError(codes.invalidConfiguration, 'addresses: the option must be an array of strings.', {
      hint: "Pass the client_address of each node, as in connect({ addresses: ['10.0.0.1:7100'], credentials }), or a directory as credentialFiles that has the file addresses.",
    });
  const options = { ...given, addresses };
  checkOptions('connect', options, CONNECT);
  for (const name of ['credentials', 'credentialFiles'] as const) {
    const parts = options[name];
    if (typeof parts === 'object') checkOptions('connect', { [name]: parts }, { [name]: PARTS });
  }
  return options;
}

export function connectionFor(given: CheckedOptions): StoreConnection {
  const { credentialFiles: files } = given;
  // A connection that is opened in the middle of a renewal needs the last valid files too.
  const options = files === undefined ? given : { ...given, credentialSource: followCredentialFiles(files) };
  const { faulty, followsLeader = true } = options;
  let routes: Routes | undefined;
  const onProgress = (): void => {
    if (routes !== undefined) routes.progressAt = performance.now();
    options.onProgress?.();
  };
  const connect = (addresses: readonly string[]): Connection => connectClient({ ...options, addresses, onProgress });
  const direct = (first: Connection): StoreConnection =>
    followsLeader && options.addresses.length > 1 ? new FollowLeader(options.addresses, connect, first) : first;
  const confirmed = (): StoreConnection => {
    routes = new Routes(options.addresses, connect);
    const { first } = routes;
    const fanOut = (tolerated: number): StoreConnection => new ByzantineConnection(options, tolerated, () => first);
    return new ConfirmedConnection(direct(first), routes, fanOut, options.random ?? systemRandom);
  };
  if (faulty === undefined) return confirmed();
  return faulty === 0 ? direct(connect(options.addresses)) : new ByzantineConnection(options, faulty, confirmed);
}
