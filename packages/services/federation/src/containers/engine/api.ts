/** @file The objects of the Docker Engine API. Only the fields that the handover interprets are named. */

export type Labels = Readonly<Record<string, string>>;

/** A container's `Config`: the settings for which an image can supply defaults. */
export interface Config {
  Image?: string;
  Cmd?: readonly string[] | null;
  Entrypoint?: readonly string[] | null;
  Env?: readonly string[] | null;
  Labels?: Labels | null;
  ExposedPorts?: Readonly<Record<string, object>> | null;
  Volumes?: Readonly<Record<string, object>> | null;
  Healthcheck?: Readonly<Record<string, unknown>> | null;
  Hostname?: string;
  /** The fixed address on the primary network. */
  MacAddress?: string | undefined;
  StopSignal?: string;
  /** In seconds. A negative value means no limit. */
  StopTimeout?: number | null;
  [field: string]: unknown;
}

export interface RestartPolicy {
  readonly Name: string;
  readonly MaximumRetryCount?: number;
}

/** A container's settings that depend on its host. */
export interface HostConfig {
  AutoRemove?: boolean;
  Binds?: readonly string[] | null;
  Mounts?: readonly MountSetting[] | null;
  Tmpfs?: Readonly<Record<string, string>> | null;
  Links?: readonly string[] | null;
  NetworkMode?: string | undefined;
  PortBindings?: Readonly<Record<string, unknown>> | null;
  RestartPolicy?: RestartPolicy;
  LogConfig?: { readonly Type: string; readonly Config?: Labels | null };
  Memory?: number;
  MemorySwap?: number;
  MemorySwappiness?: number | null;
  NanoCpus?: number;
  CpuQuota?: number;
  CpuPeriod?: number;
  PidsLimit?: number | null;
  Ulimits?: readonly { readonly Name: string; readonly Soft: number; readonly Hard: number }[] | null;
  Annotations?: Labels | null;
  [field: string]: unknown;
}

/** A mount as it was requested. */
export interface MountSetting {
  readonly Type: string;
  readonly Source?: string | undefined;
  readonly Target: string;
  readonly ReadOnly?: boolean | undefined;
  readonly VolumeOptions?: {
    readonly Labels?: Labels;
    readonly NoCopy?: boolean;
    readonly Subpath?: string;
    readonly DriverConfig?: { readonly Name?: string; readonly Options?: Labels };
  };
  readonly BindOptions?: { readonly Propagation?: string; readonly ReadOnlyForceRecursive?: boolean };
  readonly TmpfsOptions?: TmpfsOptions | undefined;
  readonly ImageOptions?: { readonly Subpath?: string };
}

interface TmpfsOptions {
  readonly SizeBytes?: number | undefined;
  readonly Mode?: number | undefined;
  /** The mount options. Each option is a flag, or a name and a value. */
  readonly Options?: readonly (readonly string[])[];
}

/** A mount that is in effect, whether it comes from the settings, the image or another container. */
export interface MountPoint {
  readonly Type: string;
  readonly Name?: string;
  readonly Source: string;
  readonly Destination: string;
  readonly RW: boolean;
  readonly Propagation?: string;
}

/** A container's attachment to a network. */
export interface Endpoint {
  readonly Aliases?: readonly string[] | null | undefined;
  readonly IPAMConfig?: { readonly IPv4Address?: string } | null | undefined;
  readonly IPAddress?: string;
  /** While the container runs, this is the address in use, whether it was requested or generated. */
  readonly MacAddress?: string | undefined;
  readonly Links?: unknown;
  readonly DriverOpts?: unknown;
  readonly GwPriority?: unknown;
}

/** An item in the answer to `GET /containers/json`. */
export interface ListedContainer {
  readonly Id: string;
  readonly Names: readonly string[] | null;
  readonly Image: string;
  readonly Labels: Labels | null;
  readonly State: string;
  readonly Mounts?: readonly MountPoint[] | null;
  readonly HostConfig?: HostConfig;
}

/** The answer to `GET /containers/{id}/json`. */
export interface InspectedContainer {
  readonly Id: string;
  readonly Name: string;
  readonly Created: string;
  readonly Image: string;
  readonly RestartCount: number;
  readonly Config: Config;
  readonly HostConfig: HostConfig;
  readonly Mounts?: readonly MountPoint[] | null;
  readonly NetworkSettings?: { readonly Networks?: Readonly<Record<string, Endpoint>> | null };
  readonly State: {
    readonly Status: string;
    readonly StartedAt: string;
    readonly ExitCode: number;
    readonly Error?: string;
    readonly Health?: { readonly Status: string } | null;
  };
}

/** The answer to `GET /images/{name}/json`. */
export interface InspectedImage {
  readonly Id: string;
  readonly RepoTags?: readonly string[] | null;
  readonly RepoDigests?: readonly string[] | null;
  readonly Config?: Config | null;
}

/** The answer to `GET /version`. */
export interface EngineVersion {
  readonly ApiVersion?: string;
  readonly MinAPIVersion?: string;
  readonly Components?: readonly { readonly Name: string }[] | null;
}

/** The answer to `GET /volumes/{name}`. */
export interface InspectedVolume {
  readonly Name: string;
  readonly Labels: Labels | null;
  readonly Options?: Labels | null;
}
