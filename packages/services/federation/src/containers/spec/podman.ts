/**
 * @file Docker reports the settings that a container was created with. Podman reports those in effect, which include
 * values that it filled in, and some that it refuses in a new container.
 */
import { constants } from 'node:os';
import type { Config, HostConfig } from '../engine/api.ts';
import type { ContainerDetails } from '../engine/container.ts';
import { defaultsFromLabel } from './image-defaults.ts';
import { inheritSpec } from './inherit.ts';
import { filterEntries, omit, variableName, type ContainerSpec } from './spec.ts';

/**
 * The annotations that Podman derives from other settings. Copying them would bring back a dropped setting, such as
 * `--rm`.
 */
const GENERATED_ANNOTATIONS = [
  'io.podman.annotations.',
  'io.container.manager',
  'io.kubernetes.cri-o.',
  'org.opencontainers.image.stopSignal',
  'org.systemd.property.KillSignal',
  'org.systemd.property.TimeoutStopUSec',
];
const DEFAULT_VARIABLES = [
  'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  'TERM=xterm',
  'container=podman',
  'HOME=',
  'HOME=/',
  'HOME=/root',
];
/** The times are in nanoseconds. */
const DEFAULT_HEALTH_CHECK = { Interval: 30e9, Timeout: 30e9, Retries: 3 };
const SIGNALS: Readonly<Record<string, number>> = { ...constants.signals };

/** Does what {@link inheritSpec} does, for a container that Podman has described. */
export function inheritPodmanSpec(container: ContainerDetails, image: Readonly<Config>): ContainerSpec {
  const spec = inheritSpec(container, defaultsFromLabel(container) ?? withPodmanDefaults(container, image));
  const config = { ...spec.config };
  // Podman does not complete a health check from the image's.
  if (config.Healthcheck) config.Healthcheck = { ...container.config.Healthcheck };
  return { ...spec, config, host: toRequestedHostConfig(spec.host) };
}

function withPodmanDefaults({ config }: ContainerDetails, image: Readonly<Config>): Config {
  const fromImage = image.Env ?? [];
  const names = fromImage.map(variableName);
  const generated = [...DEFAULT_VARIABLES, `HOSTNAME=${config.Hostname}`];
  const signal = (image.StopSignal || 'SIGTERM').toUpperCase();
  return {
    ...image,
    Env: [...fromImage, ...generated.filter((entry) => !names.includes(variableName(entry)))],
    WorkingDir: image['WorkingDir'] || '/',
    StopSignal: String(SIGNALS[signal] ?? SIGNALS[`SIG${signal}`] ?? signal),
    Healthcheck: { ...DEFAULT_HEALTH_CHECK, ...image.Healthcheck },
  };
}

function toRequestedHostConfig(reported: Readonly<HostConfig>): HostConfig {
  // The runtime is always reported as "oci".
  const host: HostConfig = omit(reported, ['Runtime']);
  // An unset swappiness is 0 or -1, depending on the version. Under cgroup v2, crun refuses any swappiness.
  if ((host.MemorySwappiness ?? 0) <= 0) delete host.MemorySwappiness;
  // Podman reports both forms of a CPU limit, and accepts only one.
  if ((host.NanoCpus ?? 0) > 0) {
    delete host.CpuQuota;
    delete host.CpuPeriod;
  }
  if (host.Ulimits)
    host.Ulimits = host.Ulimits.map((limit) => ({ ...limit, Name: limit.Name.replace(/^RLIMIT_/, '').toLowerCase() }));
  // Every user namespace is reported as "private", which needs mappings that this API cannot carry.
  const userNamespace = reported.Annotations?.['io.podman.annotations.userns'];
  if (userNamespace !== undefined) host['UsernsMode'] = userNamespace;
  const isGenerated = (key: string): boolean => GENERATED_ANNOTATIONS.some((prefix) => key.startsWith(prefix));
  host.Annotations = filterEntries(reported.Annotations, (key) => !isGenerated(key));
  return host;
}
