import type { Config, Endpoint, HostConfig, Labels, MountSetting } from '../engine/api.ts';
import type { Engine } from '../engine/engine.ts';
import { LABELS } from '../engine/labels.ts';

/** A mount in a container's settings. */
export interface Mount extends MountSetting {
  /** The mount as an entry of `Binds`, if it was one. Only that form can carry SELinux options. */
  readonly bind?: string;
}

/** The settings of a container, without its image, the image's defaults and the agent's own labels. */
export interface ContainerSpec {
  readonly config: Readonly<Config>;
  readonly host: Readonly<HostConfig>;
  readonly mounts: readonly Mount[];
  /** The targets from which requests have detached a mount. Another host detaches only these. */
  readonly detached: readonly string[];
  readonly networks: Readonly<Record<string, Endpoint>>;
}

export const EMPTY_SPEC: ContainerSpec = { config: {}, host: {}, mounts: [], detached: [], networks: {} };

/** The settings that a container takes whole from its image, unless it has its own. */
export const IMAGE_FIELDS: readonly string[] = ['Cmd', 'Entrypoint', 'User', 'WorkingDir', 'StopSignal'];

export function filterEntries<Value>(
  record: Readonly<Record<string, Value>> | null | undefined,
  isKept: (key: string, value: Value) => boolean,
): Record<string, Value> {
  return Object.fromEntries(Object.entries(record ?? {}).filter(([key, value]) => isKept(key, value)));
}

export function omit<Value>(record: Readonly<Record<string, Value>>, keys: readonly string[]): Record<string, Value> {
  return filterEntries(record, (key) => !keys.includes(key));
}

/** Returns the name in an entry of `Env`. */
export function variableName(entry: string): string {
  return entry.replace(/=.*/s, '');
}

/** Returns the network that a container is created on. */
export function primaryNetwork({ NetworkMode = 'default' }: Readonly<HostConfig>): string {
  return NetworkMode === 'default' ? 'bridge' : NetworkMode;
}

/** Whether two mounts give the same access to the same data at the same path. */
export function isSameMount(a: Mount, b: Mount): boolean {
  return a.Type === b.Type && a.Source === b.Source && a.Target === b.Target && !a.ReadOnly === !b.ReadOnly;
}

/** Whether `path` lies strictly below `folder`. Both must be normalized. */
export function isBelow(path: string, folder: string): boolean {
  return path !== folder && path.startsWith(folder === '/' ? folder : `${folder}/`);
}

/** Creates a container that is attached to all of its networks, and returns its ID. */
export async function createContainer(
  engine: Engine,
  { config, host, mounts, detached, networks }: ContainerSpec,
  { name, image, labels }: { readonly name: string; readonly image: string; readonly labels: Labels },
): Promise<string> {
  if (engine.isPodman) await createLabelledVolumes(engine, mounts);
  const primary = primaryNetwork(host);
  const published = Object.keys(host.PortBindings ?? {}).map((port) => [port, {}] as const);
  const macAddresses = Object.entries(networks).flatMap(([network, { MacAddress }]) =>
    MacAddress ? `${network}=${MacAddress}` : [],
  );
  const id = await engine.create(name, {
    ...config,
    Image: image,
    MacAddress: primaryMacAddress(config, networks, primary),
    Labels: {
      ...config.Labels,
      ...labels,
      [LABELS.explicit]: JSON.stringify([...explicitSettings(config), ...explicitPorts(config)]),
      [LABELS.detached]: JSON.stringify(detached),
      ...(macAddresses.length > 0 && { [LABELS.macAddresses]: JSON.stringify(macAddresses) }),
    },
    ExposedPorts: { ...config.ExposedPorts, ...Object.fromEntries(published) },
    HostConfig: {
      ...host,
      Binds: mounts.flatMap(({ bind }) => bind ?? []),
      Mounts: mounts.filter(({ bind }) => bind === undefined),
    },
    // Before API version 1.44, a container is created with one network only.
    NetworkingConfig: { EndpointsConfig: filterEntries(networks, (network) => network === primary) },
  });
  for (const [network, endpoint] of Object.entries(omit(networks, [primary])))
    await engine.connectNetwork(id, network, endpoint);
  return id;
}

/**
 * Creates the volumes that need labels. Podman ignores the labels in a mount, and an unlabelled volume would not belong
 * to the environment.
 */
async function createLabelledVolumes(engine: Engine, mounts: readonly Mount[]): Promise<void> {
  for (const { Source, VolumeOptions } of mounts)
    if (Source !== undefined && VolumeOptions?.Labels) await engine.createVolume(Source, VolumeOptions.Labels);
}

/**
 * Returns the MAC address for `Config`. The engine refuses an address that differs from the primary endpoint's, as it
 * can after a change of the primary network.
 */
function primaryMacAddress(
  { MacAddress }: Readonly<Config>,
  networks: ContainerSpec['networks'],
  primary: string,
): string | undefined {
  if (!MacAddress) return undefined;
  const isTaken = Object.values(networks).some((endpoint) => endpoint.MacAddress === MacAddress);
  return networks[primary]?.MacAddress ?? (isTaken ? undefined : MacAddress);
}

/**
 * Names the container's own exposed ports. The entry `ExposedPorts` distinguishes the label from that of version 0.3.0,
 * which omitted ports.
 */
function explicitPorts({ ExposedPorts }: Readonly<Config>): readonly string[] {
  return ['ExposedPorts', ...Object.keys(ExposedPorts ?? {}).map((port) => `ExposedPorts.${port}`)];
}

/**
 * Names the settings in `config`. They go into a label, because the engine cannot later tell a setting from an equal
 * default of the image.
 */
export function explicitSettings(config: Readonly<Config>): readonly string[] {
  return [
    ...IMAGE_FIELDS.filter((field) => Boolean(config[field])),
    ...(config.Env ?? []).map((entry) => `Env.${variableName(entry)}`),
    ...Object.keys(config.Labels ?? {}).map((key) => `Labels.${key}`),
    ...Object.keys(config.Healthcheck ?? {}).map((key) => `Healthcheck.${key}`),
  ];
}
