import type { Config, Endpoint, HostConfig, InspectedContainer, Labels, ListedContainer, MountPoint } from './api.ts';

/** A container as the engine lists it. */
export interface Container {
  readonly id: string;
  readonly name: string;
  readonly image: string;
  readonly labels: Labels;
  /** The state as the engine names it, such as `created`, `running`, `restarting` or `exited`. */
  readonly state: string;
  readonly mounts: readonly MountPoint[];
  /** In a list of containers, only `NetworkMode` is set. */
  readonly host: Readonly<HostConfig>;
}

/** A container with the details that only an inspection returns. */
export interface ContainerDetails extends Container {
  readonly imageId: string;
  readonly config: Readonly<Config>;
  readonly networks: Readonly<Record<string, Endpoint>>;
  /** In Unix milliseconds. */
  readonly createdAt: number;
  readonly startedAt: string;
  readonly exitCode: number;
  /** Whether the container is down because the engine crashed, or failed to start it. */
  readonly isInterrupted: boolean;
  readonly restarts: number;
  /** `starting`, `healthy` or `unhealthy`, or null if the container has no health check. */
  readonly health: string | null;
}

/** The exit code that an engine gives to the containers that it finds dead when it starts. */
const LOST_EXIT_CODE = 255;

/** Whether a container has a process, or will get one without being started. */
export function isActive({ state }: Container): boolean {
  return state === 'running' || state === 'restarting' || state === 'paused';
}

/** Whether the engine is removing a container, or is about to. */
export function isBeingRemoved({ state, host }: ContainerDetails): boolean {
  return state === 'removing' || (host.AutoRemove === true && (state === 'exited' || state === 'dead'));
}

/** Converts an item of the engine's list of containers. */
export function fromListing(listed: ListedContainer): Container {
  return {
    id: listed.Id,
    // A linked container has further names of the form /parent/alias.
    name: listed.Names?.find((name) => name.lastIndexOf('/') === 0)?.slice(1) ?? listed.Id,
    image: listed.Image,
    labels: listed.Labels ?? {},
    state: listed.State,
    mounts: listed.Mounts ?? [],
    host: listed.HostConfig ?? {},
  };
}

/** Converts the engine's answer to an inspection. */
export function fromInspection(inspected: InspectedContainer): ContainerDetails {
  const { Config: config, State: state } = inspected;
  return {
    id: inspected.Id,
    name: inspected.Name.replace(/^\//, ''),
    image: config.Image ?? inspected.Image,
    imageId: inspected.Image,
    labels: config.Labels ?? {},
    state: state.Status,
    mounts: inspected.Mounts ?? [],
    config,
    host: inspected.HostConfig,
    networks: inspected.NetworkSettings?.Networks ?? {},
    createdAt: Date.parse(inspected.Created),
    startedAt: state.StartedAt,
    exitCode: state.ExitCode,
    isInterrupted: state.Status === 'exited' && (state.ExitCode === LOST_EXIT_CODE || Boolean(state.Error)),
    restarts: inspected.RestartCount,
    health: state.Health?.Status || null,
  };
}
