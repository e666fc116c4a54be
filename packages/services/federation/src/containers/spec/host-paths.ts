import { realpath } from 'node:fs/promises';
import { posix } from 'node:path';
import { fallbackIf, isSystemCallError } from '@hypersync/base/system-error';
import type { Container } from '../engine/container.ts';
import { outOfBounds } from './bounds.ts';
import { isBelow, type Mount } from './spec.ts';

const SETTING = 'BRH_HANDOVER_ALLOWED_HOST_PATHS';

interface Access {
  readonly path: string;
  readonly isReadOnly: boolean;
}

/**
 * The host paths that the operator allows. A listed path is trusted as written. In a path below it, links are resolved.
 */
export class HostPaths {
  readonly #allowed: readonly Access[];
  readonly #isEngineLocal: boolean;

  /** @param isEngineLocal Whether the agent sees the engine's files. If not, only the listed paths are allowed. */
  constructor(allowed: readonly string[], isEngineLocal: boolean) {
    this.#allowed = allowed.map((entry) => ({
      path: posix.resolve(entry.replace(/:ro$/, '')),
      isReadOnly: entry.endsWith(':ro'),
    }));
    this.#isEngineLocal = isEngineLocal;
  }

  /**
   * Returns the path to give to the engine.
   * @throws HS-2552 if the path is not allowed.
   */
  async admit(path: string, isReadOnly: boolean): Promise<string> {
    const granted = this.#listed(path) ?? (await this.#findBelowListed(path));
    // The message is the same for every cause, so that it does not reveal which files exist.
    if (granted === undefined)
      throw outOfBounds(`The host path ${path} is neither an allowed path nor known to exist below one.`, SETTING);
    if (granted.isReadOnly && !isReadOnly)
      throw outOfBounds(`The host path ${path} is allowed only with "readOnly".`, SETTING);
    return granted.path;
  }

  /** @throws HS-2552 if a mounted path below an allowed one has since become a link that leads out of it. */
  async checkStillInside(path: string): Promise<void> {
    const isBelowListed = this.#allowed.some((allowed) => isBelow(path, allowed.path));
    if (isBelowListed && (await this.#resolve(path)) !== null) await this.admit(path, true);
  }

  /**
   * The engine follows links at every start. A container that can write to a folder could therefore redirect a mount
   * below that folder after it was checked.
   * @throws HS-2552 if `mount` and a mount of one of `containers` are nested in that way.
   */
  async checkNesting({ Source = '', ReadOnly = false }: Mount, containers: readonly Container[]): Promise<void> {
    const added = { path: Source, isReadOnly: ReadOnly };
    for (const point of containers.flatMap(({ mounts }) => mounts)) {
      if (point.Type !== 'bind') continue;
      const other = { path: point.Source, isReadOnly: !point.RW };
      if ((await this.#canRedirect(added, other.path)) || (await this.#canRedirect(other, added.path)))
        throw outOfBounds(
          `The host paths ${added.path} and ${other.path} cannot both be mounted, because the outer one is writable and the inner one is not itself an allowed path.`,
          SETTING,
        );
    }
  }

  async #canRedirect(outer: Access, inner: string): Promise<boolean> {
    if (outer.isReadOnly || this.#listed(inner) !== undefined) return false;
    return isBelow(inner, outer.path) || isBelow(inner, (await this.#resolve(outer.path)) ?? outer.path);
  }

  #listed(path: string): Access | undefined {
    return this.#allowed.find((allowed) => allowed.path === path);
  }

  /** Resolves a path, and gives it the access of the innermost allowed path that contains it. */
  async #findBelowListed(path: string): Promise<Access | undefined> {
    const resolved = await this.#resolve(path);
    if (resolved === null) return undefined;
    let innermost: Access | undefined;
    for (const allowed of this.#allowed) {
      const folder = await this.#resolve(allowed.path);
      if (folder === null || !(resolved === folder || isBelow(resolved, folder))) continue;
      if (innermost === undefined || isBelow(folder, innermost.path)) innermost = { ...allowed, path: folder };
    }
    return innermost && { ...innermost, path: resolved };
  }

  /** Returns null if the agent cannot see the path. */
  async #resolve(path: string): Promise<string | null> {
    return this.#isEngineLocal ? realpath(path).catch(fallbackIf(isSystemCallError, null)) : null;
  }
}
