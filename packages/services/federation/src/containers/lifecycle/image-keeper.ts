import { errorFrom, sha256Hex } from '@hypersync/base';
import type { Container } from '../engine/container.ts';
import { LABELS } from '../engine/labels.ts';
import type { Leadership } from './leadership.ts';

/** The repository of the agent's tags. The domain `.invalid` is reserved, so no registry can have this name. */
const REPOSITORY = 'hypersync.invalid/kept';

/**
 * Gives a second tag to the images that the federation agent will need again. With the containerd image store, a build
 * that takes an image's only tag deletes the image, even while a container runs it. The agent needs the image of an
 * operator's container to tell the container's own settings from the defaults. It needs the image of a container with
 * `--rm` to recreate the container after a stop.
 */
export class ImageKeeper {
  /** The ID of the image that each container needs, or null, by the container's ID. */
  #needs = new Map<string, string | null>();
  #mayHaveTags = true;
  #updating: Promise<void> | null = null;
  #lastFailure: string | null = null;

  /**
   * Adds and removes tags to suit the environment's containers, or waits for the update that is in progress. A failure
   * is only logged.
   */
  async update(leadership: Leadership, containers: readonly Container[]): Promise<void> {
    // Podman keeps the image of every container.
    if (leadership.engine.isPodman) return;
    this.#updating ??= this.#tryUpdate(leadership, containers).finally(() => {
      this.#updating = null;
    });
    await this.#updating;
  }

  async #tryUpdate(leadership: Leadership, containers: readonly Container[]): Promise<void> {
    try {
      const images = await this.#neededImages(leadership, containers);
      if (images.length > 0 || this.#mayHaveTags) await this.#setTags(leadership, images);
      this.#lastFailure = null;
    } catch (thrown) {
      const { code, message: error } = errorFrom(thrown);
      if (error !== this.#lastFailure && !leadership.signal.aborted)
        leadership.log('warn', 'Cannot update the tags that keep the images of containers.', { code, error });
      this.#lastFailure = error;
    }
  }

  async #neededImages(leadership: Leadership, containers: readonly Container[]): Promise<readonly string[]> {
    const needs = new Map<string, string | null>();
    for (const { id } of containers) {
      const known = this.#needs.get(id);
      needs.set(id, known === undefined ? await imageNeededBy(leadership, id) : known);
    }
    this.#needs = needs;
    return [...needs.values()].filter((image) => image !== null);
  }

  async #setTags({ engine, owner }: Leadership, images: readonly string[]): Promise<void> {
    this.#mayHaveTags = true;
    const shortHash = (text: string): string => sha256Hex(Buffer.from(text)).slice(0, 16);
    // The environment's name is hashed, because it may contain characters that a repository's name may not.
    const repository = `${REPOSITORY}-${shortHash(owner.environment)}`;
    const wanted = new Map(images.map((image) => [shortHash(image), image]));
    const existing = await engine.imageTags(repository);
    for (const [tag, image] of wanted) if (!existing.includes(tag)) await engine.tagImage(image, repository, tag);
    for (const tag of existing) if (!wanted.has(tag)) await engine.untagImage(repository, tag);
    this.#mayHaveTags = wanted.size > 0 || existing.length > 0;
  }
}

async function imageNeededBy({ engine }: Leadership, id: string): Promise<string | null> {
  const container = await engine.inspect(id);
  if (container === null) return null;
  if (LABELS.explicit in container.labels && container.host.AutoRemove !== true) return null;
  // An image without a tag needs no protection from builds. Tagging it would do harm, because removing the agent's tag
  // later would delete the image.
  const image = await engine.inspectImage(container.imageId);
  return image?.RepoTags?.length ? container.imageId : null;
}
