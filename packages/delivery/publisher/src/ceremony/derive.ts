import { canonicalJson, type JsonValue } from '@hypersync/base';
import { keyListDigest } from '../keyring.ts';
import { signMetadata, type ReleaseRequest } from '../publication/release.ts';
import { readListed } from '../releases/draft.ts';
import { availableSuccessors } from '../successors/successor-files.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import { npmMetadataFiles, packagePath } from '../tree/npm-metadata.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';

/**
 * Derives the served files of a change from its state, in the order in which they must become visible. Unlike
 * `changeCatalog`, it lets the caller choose the metadata that the change builds on.
 */
export async function deriveFiles(request: Omit<ReleaseRequest, 'isMetadataRenewal'>): Promise<readonly TreeFile[]> {
  const { workspace, keyring, artifacts } = request;
  const state = { ...request.state, keys: keyListDigest(keyring.records) };
  const successors = await availableSuccessors(request);
  const metadata = await signMetadata({ ...request, state, successors, isMetadataRenewal: false });
  const source = { tree: workspace.paths.tree, artifacts };
  const npmFiles = npmMetadataFiles(state, workspace, keyring.records, ({ entry }) =>
    readListed(source, packagePath(entry.name, entry.version, 'tgz'), entry.tarball.sha512),
  );
  const isTimestamp = ({ path }: TreeFile): boolean => path === 'tuf/metadata/timestamp.json';
  const files = [
    ...artifacts,
    ...npmFiles,
    ...metadata.filter((file) => !isTimestamp(file)),
    ...metadata.filter(isTimestamp),
  ];
  return [...new Map(files.map((file) => [file.path, file])).values()];
}

/**
 * Replaces the state's recalls with the published list if the two are equal, so that `revocations.json` is derived with
 * its published bytes. Storing a state sorts the fields of each recall, whereas the published file keeps their original
 * order.
 */
export function withRecallsAsListed(state: CatalogState, listed: CatalogState['yanked']): CatalogState {
  return canonicalJson(listed as unknown as JsonValue) === canonicalJson(state.yanked as unknown as JsonValue)
    ? { ...state, yanked: listed }
    : state;
}
