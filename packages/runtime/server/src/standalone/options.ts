/** @file Translates a node's configuration into the options of its parts. */
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import {
  readTraceSettings,
  Traces,
  type BootstrapOptions,
  type CreateNodeOptions,
  type Host,
  type Log,
} from '@hypersync/host';
import { podApi, type DiscoverySource } from '@hypersync/network';
import type { NodeConfiguration } from '@hypersync/settings';
import type { ServerConfiguration } from '../server.ts';

/** Environment variables by name. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** Returns the options of `createNode` that follow from the configuration alone. */
export function nodeOptions(
  host: Host,
  configuration: NodeConfiguration,
  dataDir: string,
  environment: Variables,
): Omit<CreateNodeOptions, 'mechanism' | 'config' | 'credentials' | keyof BootstrapOptions> {
  const { protocol, advertisedAddress } = configuration;
  const discovery = sourceOf(configuration, environment);
  return {
    host,
    dataDir,
    bindAddress: configuration.bindAddress,
    ...(advertisedAddress == null ? {} : { advertisedAddress }),
    clusterName: configuration.clusterName,
    ...(discovery === null ? {} : { discovery }),
    record: configuration.records,
    joins: configuration.joins,
    ...configuration.identity,
    ...configuration.features,
    clockErrorMs: configuration.maxClockErrorMs,
    heartbeatIntervalMs: configuration.heartbeatIntervalMs,
    suspectThreshold: configuration.suspectThreshold,
    patience: { attemptMs: protocol.timeoutMs, retries: protocol.retries },
  };
}

/** @throws HS-1007 for Kubernetes discovery outside a pod. */
function sourceOf({ discovery }: NodeConfiguration, environment: Variables): DiscoverySource | null {
  if (discovery?.kind !== 'kubernetes') return discovery;
  const api = podApi(environment);
  if (api !== null) return { ...discovery, port: 'peers', api };
  throw new HyperSyncError(
    codes.invalidConfiguration,
    'Kubernetes discovery is configured, but the node is not running in a pod: KUBERNETES_SERVICE_HOST is not set.',
    {
      hint: 'Outside Kubernetes, set discovery to dns:name:port or srv:name, or give the address of each member in peers.',
    },
  );
}

/** Starts the export of traces. Returns null if tracing is off. */
export function openTraces(
  { tracesEndpoint, nodeId: node }: NodeConfiguration,
  env: Variables,
  log: Log,
): Traces | null {
  const settings = readTraceSettings(env, tracesEndpoint, (message) => log.warn({ event: 'traces.setting' }, message));
  if (settings === null) return null;
  const failed = ({ code, message }: HyperSyncError): void => log.warn({ event: 'traces.failed', code }, message);
  return new Traces({ ...settings, node, failed });
}

/** Returns the configured listeners. */
export function listenersOf(
  configuration: NodeConfiguration,
  dataDir: string,
): Pick<ServerConfiguration, 'api' | 'clients' | 'etcd'> {
  const { apiAddress, clientAddress, isApiOpen } = configuration;
  return {
    api: apiAddress === null ? null : { listen: apiAddress, isGuarded: !isApiOpen },
    clients: clientAddress === null ? null : { listen: clientAddress },
    etcd: etcdListenerOf(configuration, dataDir),
  };
}

function etcdListenerOf(configuration: NodeConfiguration, dataDir: string): ServerConfiguration['etcd'] {
  const { etcdAddress: listen, etcdAdvertisedAddress, clusterName, advertisedAddress } = configuration;
  if (listen === undefined) return null;
  return {
    ...configuration.etcd,
    listen,
    clusterName,
    spoolDirectory: configuration.dataDir,
    membersFile: join(dataDir, 'etcd-members'),
    termFile: join(dataDir, 'etcd-term'),
    ...(etcdAdvertisedAddress === undefined ? {} : { advertisedAddress: etcdAdvertisedAddress }),
    ...(advertisedAddress == null ? {} : { peerAddress: advertisedAddress }),
  };
}
