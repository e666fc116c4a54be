/** @file Derives from an existing container the settings that its replacement keeps. */
import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Config, Endpoint, HostConfig, MountPoint } from '../engine/api.ts';
import type { ContainerDetails } from '../engine/container.ts';
import { isReservedLabel, LABELS, parseList } from '../engine/labels.ts';
import { filterEntries, omit, primaryNetwork, variableName, type ContainerSpec, type Mount } from './spec.ts';

/**
 * Returns a container's settings, given the defaults of its image. Fields that this code does not know are kept.
 * @throws HS-2553 if a mount cannot be repeated.
 */
export function inheritSpec(container: ContainerDetails, defaults: Readonly<Config>): ContainerSpec {
  return {
    config: inheritConfig(container, defaults),
    host: inheritHostConfig(container),
    mounts: inheritMounts(container),
    detached: parseList(container.labels[LABELS.detached]),
    networks: inheritNetworks(container),
  };
}

/**
 * Returns the container's own `Config`. The engine reports it merged with the image's defaults, which are removed here
 * so that they do not override the defaults of the next image.
 */
function inheritConfig(container: ContainerDetails, defaults: Readonly<Config>): Config {
  const merged = container.config;
  const explicit = new Set(parseList(container.labels[LABELS.explicit]));
  const isOwn = (name: string, value: unknown, byDefault: unknown): boolean =>
    explicit.has(name) || !isDeepStrictEqual(value, byDefault);

  const plain = omit(merged, ['Image', 'Volumes', 'Healthcheck', 'OnBuild', 'ArgsEscaped']);
  const config: Config = filterEntries(
    plain,
    (field, value) => value !== null && value !== '' && isOwn(field, value, defaults[field]),
  );
  config.Env = (merged.Env ?? []).filter(
    (entry) => explicit.has(`Env.${variableName(entry)}`) || !defaults.Env?.includes(entry),
  );
  config.Labels = filterEntries(
    merged.Labels,
    (key, value) => !isReservedLabel(key) && isOwn(`Labels.${key}`, value, defaults.Labels?.[key]),
  );
  const impliedPorts = Object.keys({ ...defaults.ExposedPorts, ...container.host.PortBindings });
  config.ExposedPorts = filterEntries(
    merged.ExposedPorts,
    (port) => explicit.has(`ExposedPorts.${port}`) || !impliedPorts.includes(port),
  );
  const healthCheck = filterEntries(merged.Healthcheck, (key, value) =>
    isOwn(`Healthcheck.${key}`, value, defaults.Healthcheck?.[key]),
  );
  if (Object.keys(healthCheck).length > 0) config.Healthcheck = healthCheck;

  // An entry point of one empty argument turns off the image's entry point. A container with its own entry point does
  // not inherit the image's command, so its command is always its own.
  if (!merged.Entrypoint?.length) {
    delete config.Entrypoint;
    if (defaults.Entrypoint?.length || explicit.has('Entrypoint')) config.Entrypoint = [''];
  }
  if (config.Entrypoint?.length && merged.Cmd) config.Cmd = merged.Cmd;

  if (merged.Hostname === shortId(container)) delete config.Hostname;
  const sharesHostname =
    primaryNetwork(container.host).startsWith('container:') || container.host['UTSMode'] === 'host';
  return sharesHostname ? omit(config, ['Hostname', 'Domainname']) : config;
}

function inheritHostConfig(container: ContainerDetails): HostConfig {
  const host: HostConfig = omit(container.host, ['Binds', 'Mounts', 'VolumesFrom', 'ContainerIDFile']);
  // The engine reports a link as /other:/container/alias.
  if (host.Links) host.Links = host.Links.map((link) => link.replace(/^\/(.+):.*\//, '$1:'));
  // The network mode may be an ID, or name a network that the container has since left.
  const attached = Object.keys(container.networks);
  if (attached.length > 0 && !attached.includes(primaryNetwork(host))) host.NetworkMode = attached[0];
  return host;
}

/** Names the source of every mount, including anonymous volumes and the mounts taken from other containers. */
function inheritMounts({ name, host, mounts: inEffect }: ContainerDetails): readonly Mount[] {
  const mounts = new Map<string, Mount>();
  for (const setting of host.Mounts ?? []) {
    const target = posix.resolve('/', setting.Target);
    mounts.set(target, { ...setting, Target: target });
  }
  for (const point of inEffect) {
    const target = posix.resolve('/', point.Destination);
    const setting = mounts.get(target);
    if (setting !== undefined) {
      if (point.Type === 'volume') mounts.set(target, { ...setting, Source: point.Name });
    } else if (point.Type === 'volume' || point.Type === 'bind') {
      mounts.set(target, repeatMount(point, target, host.Binds ?? []));
    } else if (host.Tmpfs?.[point.Destination] === undefined) {
      const message = `The ${point.Type} mount at ${target} of ${name} cannot be given to another container.`;
      throw new HyperSyncError(codes.settingsNotKept, message, { hint: 'Replace the container with Docker.' });
    }
  }
  return [...mounts.values()];
}

function repeatMount(point: MountPoint, target: string, binds: readonly string[]): Mount {
  const source = point.Type === 'volume' ? point.Name : point.Source;
  const mount = { Type: point.Type, Source: source, Target: target, ReadOnly: !point.RW };
  const bind = binds.find((entry) => posix.resolve('/', entry.split(':')[1] ?? '') === target);
  if (bind !== undefined) return { ...mount, bind };
  if (point.Type === 'bind' && point.Propagation) return { ...mount, BindOptions: { Propagation: point.Propagation } };
  return mount;
}

/** Returns the container's networks, without the IP addresses and the alias that the engine generated. */
function inheritNetworks(container: ContainerDetails): Record<string, Endpoint> {
  const endpoints = Object.entries(container.networks).map(([network, endpoint]) => {
    const { IPAMConfig, Links, DriverOpts, GwPriority } = endpoint;
    const Aliases = endpoint.Aliases?.filter((alias) => alias !== shortId(container));
    const MacAddress = inheritMacAddress(container, network, endpoint);
    return [network, { Aliases, IPAMConfig, Links, DriverOpts, GwPriority, MacAddress }] as const;
  });
  return Object.fromEntries(endpoints);
}

/**
 * Returns the MAC address to keep. The engine does not say whether an address was requested. A random address is safe
 * to keep. An address that was derived from a dynamic IP address is not, because the next container with that IP
 * address gets it too.
 */
function inheritMacAddress({ labels }: ContainerDetails, network: string, endpoint: Endpoint): string | undefined {
  const { MacAddress, IPAddress = '', IPAMConfig } = endpoint;
  if (!MacAddress) {
    const entry = parseList(labels[LABELS.macAddresses]).find((text) => text.startsWith(`${network}=`));
    return entry?.slice(network.length + 1);
  }
  const octets = IPAddress.split('.').map((octet) => Number(octet).toString(16).padStart(2, '0'));
  const isDerived = MacAddress === `02:42:${octets.join(':')}`;
  return isDerived && !IPAMConfig?.IPv4Address ? undefined : MacAddress;
}

function shortId({ id }: ContainerDetails): string {
  return id.slice(0, 12);
}
