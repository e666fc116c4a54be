/** @file The part of a container's settings that another host may take from a stored record. */
import { posix } from 'node:path';
import type { Config, HostConfig } from '../engine/api.ts';
import {
  checkBoolean,
  checkName,
  checkTarget,
  checkText,
  listOf,
  mapOf,
  objectOf,
  oneOf,
  orNull,
  passes,
  rule,
  wholeNumber,
  type Check,
} from './checks.ts';
import { checkPortableMounts, toPortableMount } from './portable-mounts.ts';
import { filterEntries, omit, type ContainerSpec, type Mount } from './spec.ts';

type Fields = Readonly<Record<string, Check>>;

// Only the size of a record limits these lists. They may exceed the limits of one request, because each request can add
// to them.
const checkTexts = rule(
  'a list of strings',
  (value) => Array.isArray(value) && value.every((entry) => typeof entry === 'string'),
);
const checkNumber = wholeNumber(-1);
const byName = (check: Check): Check => mapOf('a name', /^[^\0]{1,255}$/, check);
const each = (check: Check, ...fields: readonly string[]): Fields =>
  Object.fromEntries(fields.map((field) => [field, check]));

const CONFIG_FIELDS: Fields = {
  ...each(checkTexts, 'Cmd', 'Entrypoint', 'Env'),
  ...each(checkText, 'User', 'WorkingDir', 'StopSignal', 'Hostname', 'Domainname'),
  ...each(checkBoolean, 'Tty', 'OpenStdin', 'NetworkDisabled'),
  Labels: byName(checkText),
  ExposedPorts: byName(objectOf({})),
  StopTimeout: checkNumber,
  Healthcheck: objectOf({
    Test: checkTexts,
    ...each(checkNumber, 'Interval', 'Timeout', 'Retries', 'StartPeriod', 'StartInterval'),
  }),
};

/** The portable host settings. None gives a container more access to its host than a deploy request can. */
const HOST_FIELDS: Fields = {
  ...each(checkNumber, 'Memory', 'MemorySwap', 'MemoryReservation', 'ShmSize', 'PidsLimit'),
  ...each(checkNumber, 'NanoCpus', 'CpuQuota', 'CpuPeriod', 'CpuShares'),
  ...each(checkBoolean, 'AutoRemove', 'Init', 'PublishAllPorts', 'ReadonlyRootfs'),
  ...each(checkTexts, 'CapDrop', 'Dns', 'DnsOptions', 'DnsSearch', 'ExtraHosts', 'GroupAdd'),
  NetworkMode: checkName,
  PortBindings: byName(orNull(listOf(objectOf(each(checkText, 'HostIp', 'HostPort'))))),
  RestartPolicy: objectOf({ Name: checkText, MaximumRetryCount: checkNumber }, ['Name']),
  Tmpfs: byName(rule('options of a tmpfs', (value) => typeof value === 'string' && !value.includes('bind'))),
  Ulimits: listOf(
    objectOf({ Name: oneOf('nofile', 'nproc', 'core', 'stack', 'memlock'), Soft: checkNumber, Hard: checkNumber }),
  ),
  SecurityOpt: listOf(oneOf('no-new-privileges', 'no-new-privileges:true', 'no-new-privileges=true')),
  // Other drivers read files and open connections on the host.
  LogConfig: objectOf({ Type: oneOf('json-file', 'local', 'none'), Config: orNull(byName(checkText)) }, ['Type']),
};

/** The settings that only a host's operator can give, each with the values that an engine fills in by itself. */
const PRIVILEGES: Readonly<Record<string, readonly unknown[]>> = {
  Privileged: [],
  CapAdd: [],
  Devices: [],
  DeviceRequests: [],
  DeviceCgroupRules: [],
  Sysctls: [],
  Links: [],
  VolumeDriver: [],
  PidMode: ['private'],
  UTSMode: ['private'],
  UsernsMode: ['private'],
  IpcMode: ['private', 'shareable', 'none'],
};

/** The settings that a request can reset by name. */
export const SETTING_NAMES: readonly string[] = Object.keys({ ...CONFIG_FIELDS, ...HOST_FIELDS, ...PRIVILEGES }).sort();

/** Checks the settings in a stored record. */
export const checkPortableSpec: Check = objectOf(
  {
    config: objectOf(CONFIG_FIELDS),
    host: objectOf(HOST_FIELDS),
    mounts: checkPortableMounts,
    detached: listOf(checkTarget),
    networks: mapOf('the name of a network', /^[a-zA-Z0-9][\w.-]{0,254}$/, objectOf({ Aliases: checkTexts })),
  },
  ['config', 'host', 'mounts', 'detached', 'networks'],
);

/** Returns the part of a container's settings that a record holds. */
export function toPortableSpec({ config, host, mounts, detached, networks }: ContainerSpec): ContainerSpec {
  const portableConfig: Config = filterEntries(config, (field, value) => isPortable(CONFIG_FIELDS, field, value));
  const portableHost: HostConfig = filterEntries(host, (field, value) => isPortable(HOST_FIELDS, field, value));
  // The engine has filled in these two, and the other host's engine has its own values for them.
  if (host.NetworkMode === 'host') delete portableConfig.Hostname;
  if (host.LogConfig?.Type === 'json-file' && !isSet(host.LogConfig.Config)) delete portableHost.LogConfig;
  const aliases = Object.entries(networks).map(
    ([network, { Aliases }]) => [network, { Aliases: Aliases ?? [] }] as const,
  );
  return {
    config: portableConfig,
    host: portableHost,
    mounts: mounts.flatMap((mount) => toPortableMount(mount) ?? []),
    detached,
    networks: Object.fromEntries(aliases),
  };
}

/** Names the settings that a container needs, but that its portable part lacks. */
export function localSettings({ config, host, mounts }: ContainerSpec): readonly string[] {
  const needsOperator = (field: string, value: unknown): boolean => {
    if (!isSet(value) || field === 'LogConfig') return false;
    const check = CONFIG_FIELDS[field] ?? HOST_FIELDS[field];
    return check === undefined ? PRIVILEGES[field]?.includes(value) === false : !passes(check, value);
  };
  const names = Object.keys(filterEntries({ ...config, ...host }, needsOperator));
  const hasOptions = ({ VolumeOptions: options }: Mount): boolean =>
    isSet(options?.DriverConfig) || isSet(options?.Subpath);
  if (mounts.some(hasOptions)) names.push('VolumeOptions');
  if (mounts.some((mount) => toPortableMount(mount) === null)) names.push('Mounts');
  return names;
}

/** Replaces the portable part of `local`. A local mount stays unless `portable` has replaced or detached it. */
export function applyPortableSpec(local: ContainerSpec, portable: ContainerSpec): ContainerSpec {
  const replaced = toPortableSpec(local);
  const kept = local.mounts.filter(({ Target }) => !portable.detached.includes(Target));
  const mounts = new Map(kept.map((mount) => [mount.Target, mount]));
  for (const mount of portable.mounts) {
    const Target = posix.resolve(mount.Target);
    const isAnonymous = mount.Type === 'volume' && mount.Source === undefined;
    const existing = local.mounts.find((other) => other.Target === Target);
    // An anonymous volume stands for whatever holds this host's data at that path.
    const isStillMounted = existing !== undefined && (kept.includes(existing) || local.detached.includes(Target));
    mounts.set(Target, isAnonymous && isStillMounted ? existing : { ...mount, Target });
  }
  const networks = Object.entries(portable.networks).map(
    ([network, endpoint]) => [network, { ...local.networks[network], ...endpoint }] as const,
  );
  return {
    config: { ...omit(local.config, Object.keys(replaced.config)), ...portable.config },
    host: { ...omit(local.host, Object.keys(replaced.host)), ...portable.host },
    mounts: [...mounts.values()],
    detached: portable.detached,
    networks: Object.fromEntries(networks),
  };
}

function isPortable(fields: Fields, field: string, value: unknown): boolean {
  const check = fields[field];
  return check !== undefined && passes(check, value);
}

function isSet(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value);
}
