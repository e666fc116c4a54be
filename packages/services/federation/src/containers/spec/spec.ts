import type { Config, Endpoint, HostConfig, Labels, MountSetting } from '../engine/api.ts';
import type { Engine } from '../engine/engine.ts';
import { LABELS } from '../engine/labels.ts';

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
  const primary = primaryNetwork(host);
  const published = Object.keys(host.PortBindings ?? {}).map((port) => [port, {}] as const);
  const id = await engine.create(name, {
    ...config,
    Image: image,
    Labels: {
      ...config.Labels,
      ...labels,
      [LABELS.explicit]: JSON.stringify(explicitSettings(config)),
      [LABELS.detached]: JSON.stringify(detached),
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

/** Names the settings in `config`. Later on, nothing else tells them from defaults of the image with equal values. */
function explicitSettings(config: Readonly<Config>): readonly string[] {
  return [
    ...['Cmd', 'Entrypoint', 'User', 'WorkingDir', 'StopSignal'].filter((field) => Boolean(config[field])),
    ...(config.Env ?? []).map((entry) => `Env.${variableName(entry)}`),
    ...Object.keys(config.Labels ?? {}).map((key) => `Labels.${key}`),
    ...Object.keys(config.Healthcheck ?? {}).map((key) => `Healthcheck.${key}`),
  ];
}
