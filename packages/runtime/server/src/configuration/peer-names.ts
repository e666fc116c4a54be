/** @file Names the members that the configuration lists only by an IP address or as `localhost`. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, parseJson, readUserText, toUtf8 } from '@hypersync/base';
import { anyText, isObject } from '@hypersync/base/shape';
import { unlessMissing } from '@hypersync/base/system-error';
import type { Log } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { writeDurably } from './data-directory.ts';
import { identifyPeers } from './identify-peers.ts';
import { readCredentials } from './key-files.ts';

const FILE = 'peer-names.json';

/** Node IDs by address. */
type Names = Readonly<Record<string, string>>;

const isNames = (value: unknown): value is Names => isObject(value) && Object.values(value).every(anyText);

interface NamingDeps {
  readonly dataDir: string;
  readonly log: Log;
  readonly signal: AbortSignal;
  readonly onWaiting?: ((text: string) => void) | undefined;
}

/**
 * Returns the configuration with the ID of every member. Unknown IDs are read from the members' certificates and kept
 * in the data directory, so that only the first start has to wait for those members.
 *
 * @returns Null if `signal` aborts first.
 * @throws HS-1007 if two addresses lead to the same member.
 */
export async function withPeerNames(
  configuration: NodeConfiguration,
  { dataDir, log, signal, onWaiting }: NamingDeps,
): Promise<NodeConfiguration | null> {
  const credentials = readCredentials(configuration);
  if (credentials === null) return configuration;
  const stored = readNames(dataDir);
  const addresses = unknownAddresses(configuration, stored);
  if (addresses.length === 0) return named(configuration, stored);
  const waiting = (address: string, reason: string): void => {
    const text = `Waiting to read the ID of the member at ${address} from its certificate: ${reason}.`;
    log.info({ event: 'peer.unnamed', address }, text);
    onWaiting?.(text);
  };
  const { nodeId: self, bindAddress: listen } = configuration;
  const found = await identifyPeers({ self, listen, addresses, credentials, signal, waiting });
  if (found === null) return null;
  const names = { ...stored, ...Object.fromEntries(found) };
  const complete = named(configuration, names);
  writeDurably(dataDir, FILE, JSON.stringify(names));
  return complete;
}

/**
 * Returns the configuration with the ID of every member, without contacting any.
 * @throws HS-1007 if the node has never read the ID of one of them.
 */
export function withStoredPeerNames(configuration: NodeConfiguration, dataDir: string): NodeConfiguration {
  const stored = readNames(dataDir);
  const [address] = unknownAddresses(configuration, stored);
  if (address === undefined) return named(configuration, stored);
  throw new HyperSyncError(codes.invalidConfiguration, `The ID of the member at ${address} is not known.`, {
    hint: 'Set its "id" in peers, or write id=host:port in CONSENSUS_PEERS.',
  });
}

function unknownAddresses({ peers }: NodeConfiguration, names: Names): readonly string[] {
  return peers.filter(({ id, isUnnamed }) => isUnnamed === true && !Object.hasOwn(names, id)).map(({ id }) => id);
}

function named(configuration: NodeConfiguration, names: Names): NodeConfiguration {
  const members = configuration.peers.map(({ isUnnamed, ...peer }) =>
    isUnnamed === true ? { ...peer, id: names[peer.id]! } : peer,
  );
  const twice = members.find(({ id }, i) => members.findIndex((other) => other.id === id) < i);
  if (twice !== undefined)
    throw new HyperSyncError(codes.invalidConfiguration, `Two entries of peers lead to node "${twice.id}".`, {
      hint: 'List each member once, and give each its own certificate.',
    });
  // All nodes may share one list, which then includes this node.
  const own = members.find(({ id }) => id === configuration.nodeId);
  const peers = members.filter((member) => member !== own);
  return { ...configuration, peers, ...(own === undefined ? {} : { weight: own.weight, publicKey: own.publicKey }) };
}

function readNames(dataDir: string): Names {
  const source = join(dataDir, FILE);
  if (unlessMissing(() => statSync(source)) === null) return {};
  const bytes = toUtf8(readUserText(source, LIMITS.configBytes));
  const names = parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: 2, source });
  if (isNames(names)) return names;
  throw new HyperSyncError(codes.storageCorrupt, `${source} does not list the IDs of members.`, {
    hint: "Delete the file. The node then reads the IDs from the members' certificates again.",
  });
}
