import type { RegistryCredentials } from '../engine/engine.ts';
import type { ImageReference } from '../engine/image-reference.ts';

/** A container port to publish on the host. */
export interface PublishedPort {
  readonly container: number;
  readonly host: number;
  /** The host's IP address to bind. By default the engine binds all of them. */
  readonly address?: string;
  /** @default 'tcp' */
  readonly protocol?: 'tcp' | 'udp';
}

/** A volume or a host path to mount. */
export interface VolumeMount {
  /** The name of a volume, or an absolute path on the host. Null detaches what is mounted at `target`. */
  readonly source: string | null;
  readonly target: string;
  readonly readOnly?: boolean;
}

/** The resource limits of a container. Null removes a limit. */
export interface ResourceLimits {
  /** A number of bytes, or a size such as `512MiB` or `2g`. */
  readonly memory?: number | string | null;
  readonly cpus?: number | null;
  readonly pids?: number | null;
}

/** The body of `POST /deploy`. A setting that is left out keeps its previous value, and null restores its default. */
export interface DeployPatch {
  readonly image: string;
  /** Identifies the container within its environment. The default is the last component of the image's path. */
  readonly name?: string;
  /** Replaces the image's command. No shell interprets it. */
  readonly command?: readonly string[] | null;
  /** Environment variables, which are merged into the previous ones. A null value removes a variable. */
  readonly env?: Readonly<Record<string, string | null>> | null;
  /** Labels, which are merged into the previous ones. A null value removes a label. */
  readonly labels?: Readonly<Record<string, string | null>> | null;
  /** Mounts, each of which replaces the previous mount with the same target. */
  readonly volumes?: readonly VolumeMount[];
  readonly limits?: ResourceLimits | null;
  readonly ports?: readonly PublishedPort[] | null;
  readonly network?: string | null;
  /** @default 'unless-stopped' */
  readonly restart?: 'no' | 'on-failure' | 'unless-stopped' | null;
  /** The whole seconds between the container's stop signal and SIGKILL. */
  readonly stopSeconds?: number | null;
  /** The previous settings to drop, by their names in `docker inspect`. With `true`, only the mounts are kept. */
  readonly reset?: boolean | readonly string[];
  /** @default 'missing' */
  readonly pull?: 'missing' | 'always' | 'never';
  readonly auth?: RegistryCredentials;
}

/** A request whose basic settings are never null. */
export interface DeployRequest extends DeployPatch {
  readonly command?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly ports?: readonly PublishedPort[];
  readonly network?: string;
  readonly restart?: 'no' | 'on-failure' | 'unless-stopped';
}

/** A validated request. */
export interface Deployment extends Omit<DeployPatch, 'image'> {
  readonly image: ImageReference;
  readonly name: string;
}

/** Converts a size to bytes, or to NaN if it is invalid. As in Docker, every unit is a power of 1024. */
export function toBytes(size: unknown): number {
  if (typeof size === 'number') return size;
  const match = typeof size === 'string' ? /^(\d{1,16}(?:\.\d{1,6})?) ?(?:([kmgt])i?)?b?$/i.exec(size) : null;
  const [, amount, unit = 'b'] = match ?? [];
  return Math.round(Number(amount) * 1024 ** 'bkmgt'.indexOf(unit.toLowerCase()));
}
