import { posix } from 'node:path';
import { LIMITS } from '@hypersync/base';
import type { Config, HostConfig } from '../engine/api.ts';
import { toBytes, type Deployment, type PublishedPort, type VolumeMount } from './request.ts';
import { RESOURCES } from './resources.ts';
import { filterEntries, omit, primaryNetwork, variableName, type ContainerSpec, type Mount } from './spec.ts';

/** Returns the settings that result from making the request's changes to `previous`. */
export function applyRequest(
  previous: ContainerSpec,
  request: Deployment,
  defaultNetwork: string | undefined,
): ContainerSpec {
  const kept = resetSettings(previous, request.reset);
  const spec = { ...kept, config: changeConfig(kept.config, request), host: changeHostConfig(kept.host, request) };
  const { network = kept.host.NetworkMode, volumes = [] } = request;
  return changeMounts(changeNetwork(spec, network ?? defaultNetwork), volumes);
}

function resetSettings(spec: ContainerSpec, reset: Deployment['reset'] = false): ContainerSpec {
  if (reset === false) return spec;
  if (reset === true) return { ...spec, config: {}, host: { Tmpfs: spec.host.Tmpfs ?? null }, networks: {} };
  // The engine refuses a swap limit without a memory limit.
  const fields = reset.includes('Memory') ? [...reset, 'MemorySwap'] : reset;
  const networks = reset.includes('NetworkMode') ? {} : spec.networks;
  return { ...spec, config: omit(spec.config, fields), host: omit(spec.host, fields), networks };
}

function changeConfig(previous: Readonly<Config>, { command, env = {}, labels = {}, stopSeconds }: Deployment): Config {
  const config: Config = { ...previous, Env: [], Labels: {} };
  if (command !== undefined) config.Cmd = command?.length ? command : null;
  if (stopSeconds !== undefined) config.StopTimeout = stopSeconds;
  if (env !== null) {
    const kept = (previous.Env ?? []).filter((entry) => !Object.hasOwn(env, variableName(entry)));
    config.Env = [...kept, ...entriesWithValues(env).map(([name, value]) => `${name}=${value}`)];
  }
  if (labels !== null) config.Labels = Object.fromEntries(entriesWithValues({ ...previous.Labels, ...labels }));
  return config;
}

function entriesWithValues(record: Readonly<Record<string, string | null>>): readonly [string, string][] {
  return Object.entries(record).filter((entry): entry is [string, string] => entry[1] !== null);
}

function changeHostConfig(previous: Readonly<HostConfig>, { ports, restart, limits = {} }: Deployment): HostConfig {
  const host = { ...previous };
  if (ports !== undefined) host.PortBindings = portBindings(ports ?? []);
  if (restart !== undefined || host.RestartPolicy === undefined) {
    host.RestartPolicy = { Name: restart ?? 'unless-stopped' };
    // The engine cannot both remove and restart a container that exits.
    if (restart !== 'no') delete host.AutoRemove;
  }
  const { memory, cpus, pids } = limits ?? { memory: null, cpus: null, pids: null };
  if (memory !== undefined) RESOURCES.memory.write(host, toBytes(memory ?? 0));
  if (cpus !== undefined) RESOURCES.cpus.write(host, cpus ?? 0);
  if (pids !== undefined) RESOURCES.pids.write(host, pids ?? 0);
  return host;
}

function portBindings(ports: readonly PublishedPort[]): Record<string, unknown> {
  const published = [...Map.groupBy(ports, ({ container, protocol = 'tcp' }) => `${container}/${protocol}`)];
  const toBinding = ({ address = '', host }: PublishedPort): object => ({ HostIp: address, HostPort: String(host) });
  return Object.fromEntries(published.map(([port, bindings]) => [port, bindings.map(toBinding)]));
}

/** Sets the primary network. If the container is not on that network yet, it leaves all of its other networks. */
function changeNetwork(spec: ContainerSpec, network: string | undefined): ContainerSpec {
  const host = { ...spec.host, NetworkMode: network };
  if (network === spec.host.NetworkMode || Object.hasOwn(spec.networks, primaryNetwork(host))) return { ...spec, host };
  // On the host's network, the engine has filled in the host's name.
  const config = spec.host.NetworkMode === 'host' ? omit(spec.config, ['Hostname']) : spec.config;
  return { ...spec, config, host, networks: {} };
}

function changeMounts(spec: ContainerSpec, volumes: readonly VolumeMount[]): ContainerSpec {
  const targets = new Set(volumes.map(({ target }) => posix.resolve(target)));
  const mounts = spec.mounts.filter(({ Target }) => !targets.has(Target));
  const detached = spec.detached.filter((target) => !targets.has(target));
  for (const { source, target, readOnly = false } of volumes) {
    if (source === null) detached.push(posix.resolve(target));
    else mounts.push(toMount(source, posix.resolve(target), readOnly));
  }
  const Tmpfs = filterEntries(spec.host.Tmpfs, (target) => !targets.has(posix.resolve('/', target)));
  return { ...spec, host: { ...spec.host, Tmpfs }, mounts, detached: detached.slice(-LIMITS.deployListed) };
}

function toMount(source: string, Target: string, ReadOnly: boolean): Mount {
  if (source.startsWith('/')) return { Type: 'bind', Source: posix.resolve(source), Target, ReadOnly };
  return { Type: 'volume', Source: source, Target, ReadOnly };
}
