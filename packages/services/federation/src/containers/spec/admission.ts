import { isDeepStrictEqual } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Engine } from '../engine/engine.ts';
import { isReservedVolume, LABELS } from '../engine/labels.ts';
import { boundLimits, checkLabels, matchesAny, outOfBounds, validateBounds, type DeployBounds } from './bounds.ts';
import { HostPaths } from './host-paths.ts';
import { apiNeededBy } from './portable-mounts.ts';
import { isSameMount, type ContainerSpec, type Mount } from './spec.ts';

const VOLUMES_SETTING = 'BRH_HANDOVER_ALLOWED_VOLUMES';

/** Applies this host's bounds to a deploy, whether it comes from a request or a record. A refusal is HS-2552. */
export class Admission {
  readonly #environment: string;
  readonly #bounds: DeployBounds;
  readonly #hostPaths: HostPaths;

  /** @throws HS-1007 if a bound is unusable. */
  constructor(environment: string, bounds: DeployBounds, isEngineLocal: boolean) {
    validateBounds(bounds);
    this.#environment = environment;
    this.#bounds = bounds;
    this.#hostPaths = new HostPaths(bounds.hostPaths ?? [], isEngineLocal);
  }

  /**
   * Returns the settings to create the container with. `previous` holds the settings of the container on this engine.
   */
  async admit(engine: Engine, spec: ContainerSpec, previous: ContainerSpec): Promise<ContainerSpec> {
    checkLabels(spec, previous, this.#bounds);
    const host = boundLimits(spec, previous, this.#bounds);
    const mounts: Mount[] = [];
    for (const mount of spec.mounts) {
      // A record holds every option of a tmpfs or image mount, so those mounts are compared in full. A mount of another
      // type keeps the options that it has on this host.
      const isSame = mount.Type === 'tmpfs' || mount.Type === 'image' ? isDeepStrictEqual : isSameMount;
      const inherited = previous.mounts.find((other) => isSame(other, mount));
      mounts.push(inherited ?? (await this.#admitMount(engine, mount)));
    }
    return { ...spec, host, mounts };
  }

  /** Checks the host paths between creation and start, so that concurrent deploys see each other. */
  async checkCreated(engine: Engine, spec: ContainerSpec, previous: ContainerSpec): Promise<void> {
    const binds = spec.mounts.filter(({ Type }) => Type === 'bind');
    if (binds.length === 0) return;
    const containers = await engine.containers({});
    const deployable = containers.filter(({ labels }) => LABELS.environment in labels);
    for (const mount of binds) {
      const { Source = '', ReadOnly = false } = mount;
      if (previous.mounts.some((other) => isSameMount(other, mount))) {
        await this.#hostPaths.checkStillInside(Source);
      } else {
        await this.#hostPaths.checkNesting(mount, deployable);
        await this.#hostPaths.admit(Source, ReadOnly);
      }
    }
  }

  async #admitMount(engine: Engine, mount: Mount): Promise<Mount> {
    const { Type, Source, ReadOnly = false } = mount;
    checkSupported(engine, mount);
    if (Source === undefined || Type === 'image') return mount;
    if (Type === 'bind') return { ...mount, Source: await this.#hostPaths.admit(Source, ReadOnly) };
    await this.#checkVolume(engine, Source, ReadOnly);
    // The engine applies the label only if it has to create the volume.
    return { ...mount, VolumeOptions: { ...mount.VolumeOptions, Labels: { [LABELS.environment]: this.#environment } } };
  }

  async #checkVolume(engine: Engine, name: string, isReadOnly: boolean): Promise<void> {
    const { volumes: patterns } = this.#bounds;
    if (isReservedVolume(name)) throw outOfBounds(`The volume name ${name} is reserved for the agent.`);
    if (patterns !== undefined && !matchesAny(patterns, name))
      throw outOfBounds(`The volume ${name} is not allowed.`, VOLUMES_SETTING);
    const volume = await engine.inspectVolume(name);
    if (volume === null || patterns?.includes(name)) return;
    if (Object.keys(volume.options).length > 0)
      throw outOfBounds(
        `The volume ${name} has driver options, which can name a host path, so it must be allowed by its full name.`,
        VOLUMES_SETTING,
      );
    if (patterns !== undefined || volume.labels[LABELS.environment] === this.#environment) return;
    const containers = await engine.containers({ [LABELS.environment]: this.#environment });
    const mounts = containers.flatMap((container) => container.mounts);
    if (!mounts.some(({ Name, RW }) => Name === name && (RW || isReadOnly)))
      throw outOfBounds(
        `The volume ${name} exists and does not belong to the environment "${this.#environment}".`,
        VOLUMES_SETTING,
      );
  }
}

/**
 * Refuses a mount that the engine is too old for, because the engine would silently ignore unknown options.
 * @throws HS-2553
 */
function checkSupported(engine: Engine, mount: Mount): void {
  const minor = apiNeededBy(mount);
  if (minor === null || engine.hasApi(minor)) return;
  throw new HyperSyncError(
    codes.settingsNotKept,
    `The ${mount.Type} mount at ${mount.Target} needs API version 1.${minor}, but the engine has ${engine.apiVersion}.`,
    { hint: 'Upgrade the engine, or detach that mount in "volumes".' },
  );
}
