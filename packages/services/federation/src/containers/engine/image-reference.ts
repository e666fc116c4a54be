/** @file The grammar of image references, as the `distribution/reference` library defines it for Docker. */
import { codes, HyperSyncError } from '@hypersync/base';

/** A valid image reference. */
export interface ImageReference {
  /** The reference as it was written. */
  readonly text: string;
  /** The registry, if there is one, and the path. */
  readonly repository: string;
  /** The digest, or else the tag, or else `latest`. A pull without a version would fetch every tag. */
  readonly version: string;
}

const HOST_LABEL = '[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?';
const REGISTRY = new RegExp(`^(?:${HOST_LABEL}(?:\\.${HOST_LABEL})*|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?$`);
const PATH_COMPONENT = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/;
const TAG = /^\w[\w.-]{0,127}$/;
/** The grammar allows other algorithms, but the engine knows only these. */
const DIGEST = /^(?:sha256:[a-f0-9]{64}|sha384:[a-f0-9]{96}|sha512:[a-f0-9]{128})$/;
const MAX_REPOSITORY_LENGTH = 255;

/**
 * Parses `[HOST[:PORT]/]PATH[:TAG][@DIGEST]`.
 * @throws HS-2546 with the part that is wrong.
 */
export function parseImageReference(text: string): ImageReference {
  const invalid = (problem: string): HyperSyncError =>
    new HyperSyncError(codes.invalidImageReference, `The image ${JSON.stringify(text.slice(0, 100))} ${problem}.`);
  const [named, digest] = splitAt(text, text.indexOf('@'));
  const [repository, tag] = splitAt(named, named.indexOf(':', named.lastIndexOf('/') + 1));
  if (repository.length > MAX_REPOSITORY_LENGTH)
    throw invalid(`has a name of more than ${MAX_REPOSITORY_LENGTH} characters`);
  if (/^(?:sha256:)?[a-f0-9]{64}$/.test(text)) throw invalid('is an image ID, not a name');

  const components = repository.split('/');
  const path = components.length > 1 && REGISTRY.test(components[0]!) ? components.slice(1) : components;
  if (!path.every((component) => PATH_COMPONENT.test(component))) throw invalid('has an invalid name');
  if (tag !== undefined && !TAG.test(tag)) throw invalid('has an invalid tag');
  if (digest !== undefined && !DIGEST.test(digest)) throw invalid('has an invalid digest');
  return { text, repository, version: digest ?? tag ?? 'latest' };
}

function splitAt(text: string, index: number): readonly [string, string | undefined] {
  return index < 0 ? [text, undefined] : [text.slice(0, index), text.slice(index + 1)];
}
