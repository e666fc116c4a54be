import { codes, HyperSyncError, type Clock, type Sha512Hex } from '@hypersync/base';
import { serializeLockFile, type LockFile } from '@hypersync/manifest';
import type { VerifiedArtifact } from '@hypersync/trust';
import { writeError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { renameOver } from './metadata-files.ts';
import { dropUnfinished, recover } from './recovery.ts';
import { tryRename } from './removal.ts';
import { endIntent, writeIntent } from './journal.ts';
import {
  currentOrNull,
  currentTarget,
  generationIds,
  pluginLink,
  runtimeLink,
  treeName,
  type Layout,
} from './layout.ts';
import { serializeChecksums } from './checksum-manifest.ts';
import { allSettled, requireIntact, type Staging } from './staging.ts';
import { FOLDER_MODE, removeTree } from './tree.ts';

/** A verified artifact without its tarball, which generations do not keep. */
export type Admitted = Pick<VerifiedArtifact, 'entry' | 'evidence'>;

/**
 * A verified artifact and its unpacked files, keyed by path without `package/`. `files` is null if the package store
 * already has the tree.
 */
export type GenerationArtifact =
  | { readonly artifact: VerifiedArtifact; readonly files: ReadonlyMap<string, Uint8Array> }
  | { readonly artifact: Admitted; readonly files: null };

/** The contents of a new generation. The package store checks every file against the signed list before writing it. */
export interface GenerationContent {
  /** The lock file. The transaction fills in `generation` and `created`. */
  readonly lock: Omit<LockFile, 'generation' | 'created'>;
  readonly manifest: Uint8Array;
  /** Signed metadata and signature bundles, keyed by file name. */
  readonly metadata: ReadonlyMap<string, Uint8Array>;
  readonly runtime: GenerationArtifact;
  readonly plugins: ReadonlyMap<string, GenerationArtifact>;
}

/** A progress event of a transaction. `healed` reports recovery from an interrupted command. */
export type TransactionEvent =
  | { readonly event: 'tree-written'; readonly name: string; readonly bytes: number }
  | { readonly event: 'generation-written'; readonly generation: number }
  | { readonly event: 'switched'; readonly from: number | null; readonly to: number }
  | { readonly event: 'healed'; readonly what: string };

/** The installation that a transaction changes. `action` is the name of the command, for the journal. */
export interface TransactionContext {
  readonly fs: FileSystem;
  readonly layout: Layout;
  readonly clock: Clock;
  readonly action: string;
  readonly emit: (event: TransactionEvent) => void;
}

/**
 * Commits and activates a new generation in three steps, each followed by an fsync barrier:
 * 1. Write the intent, and write the trees and the generation under temporary names.
 * 2. Rename the trees and the generation into place.
 * 3. Rename the new `current` link into place. This is the commit point.
 *
 * Writes within a step may become durable in any order. A failure before the commit point rolls everything back; if
 * that fails too, the next command completes the rollback from the intent.
 *
 * @param options.activates False leaves out the third step. The commit point is then the durable removal of the intent.
 */
export async function commitGeneration(
  context: TransactionContext,
  staging: Staging,
  content: GenerationContent,
  { activates } = { activates: true },
): Promise<number> {
  const { fs, layout, emit } = context;
  checkContent(content);
  const artifacts = [content.runtime, ...content.plugins.values()];
  for (const { artifact, files } of artifacts) if (files === null) requireIntact(fs, layout, artifact.entry);
  // Check all artifacts before writing any.
  for (const { artifact, files } of artifacts) if (files !== null) staging.check(artifact, files);
  const from = currentOrNull(fs, layout);
  const generation = Math.max(0, from ?? 0, ...generationIds(fs, layout)) + 1;
  let repaired = false;
  try {
    for (const { artifact, files } of artifacts) if (files !== null) staging.add(artifact, files);
    const fresh = artifacts.map(({ artifact }) => artifact).filter((artifact) => staging.has(digestOf(artifact)));
    const trees = fresh.map(digestOf).filter((digest) => fs.stat(layout.tree(digest)) === null);
    repaired = trees.length < fresh.length;
    const { action, clock } = context;
    const intent = writeIntent(fs, layout, clock, { action, kind: 'commit', generation, trees });
    const staged = stageGeneration(context, content, generation);
    await allSettled([staging.durable(), fs.sync([...intent, ...staged])]);
    for (const artifact of fresh) commitTree(context, staging, artifact);
    fs.rename(stagedGeneration(layout, generation), layout.generation(generation));
    await fs.sync(fresh.length > 0 ? [layout.trees, layout.generations] : [layout.generations]);
    emit({ event: 'generation-written', generation });
    if (activates) await switchCurrent(context, from, generation);
    else {
      endIntent(fs, layout);
      await fs.sync([layout.journal]);
    }
  } catch (thrown) {
    await staging.discard();
    throw await rollBack(context, thrown, generation);
  }
  await finish(context, { repaired });
  return generation;
}

/** Activates an existing generation with one atomic rename. */
export async function switchGeneration(context: TransactionContext, generation: number): Promise<void> {
  const { fs, layout } = context;
  const from = currentOrNull(fs, layout);
  try {
    const intent = { action: context.action, kind: 'switch', generation, trees: [] } as const;
    await fs.sync(writeIntent(fs, layout, context.clock, intent));
    await switchCurrent(context, from, generation);
  } catch (thrown) {
    throw await rollBack(context, thrown, generation);
  }
  await finish(context);
}

/** Removes `current`, leaving no generation active. */
export async function switchOff(context: TransactionContext): Promise<void> {
  const { fs, layout } = context;
  try {
    const intent = { action: context.action, kind: 'switch', generation: 0, trees: [] } as const;
    await fs.sync(writeIntent(fs, layout, context.clock, intent));
    removeTree(fs, layout.current);
    await fs.sync([layout.root]);
  } catch (thrown) {
    throw await rollBack(context, thrown, 0);
  }
  await finish(context);
}

/** Removes the intent of a committed transaction, and any damaged trees that a repair has moved aside. */
async function finish({ fs, layout }: TransactionContext, { repaired } = { repaired: false }): Promise<void> {
  try {
    if (repaired) {
      dropUnfinished(fs, layout.trees);
      await fs.sync([layout.trees]);
    }
    endIntent(fs, layout);
  } catch {
    // The switch is already durable. If the intent remains, the next command finds it complete and removes it.
  }
}

async function rollBack(
  { fs, layout }: TransactionContext,
  thrown: unknown,
  generation: number,
): Promise<HyperSyncError> {
  let outcome = 'The next command completes recovery';
  try {
    const switched = currentOrNull(fs, layout) === generation;
    outcome = switched
      ? `Generation ${generation} is active, but the switch may not be durable`
      : 'The active generation has not changed, and the next command completes recovery';
    await recover(fs, layout);
    if (!switched) outcome = 'Nothing was changed';
  } catch {
    // The same fault can also break the rollback. The intent is on disk, so the next command recovers.
  }
  return writeError(thrown, `Writing generation ${generation} in ${layout.root} failed. ${outcome}`);
}

/** Checks that the lock file lists exactly the given artifacts. A mismatch would otherwise surface only in `verify`. */
function checkContent({ lock, runtime, plugins }: GenerationContent): void {
  const refuse = (what: string): never => {
    throw new HyperSyncError(codes.inconsistentTransaction, `The new lock file ${what}.`);
  };
  if (lock.runtime.sha512 !== digestOf(runtime.artifact)) refuse('lists a different runtime');
  if (Object.keys(lock.plugins).length !== plugins.size) refuse('lists a different number of plugins');
  for (const [id, { artifact }] of plugins) {
    if (!/^[a-z0-9]+(-[a-z0-9]+)*$/.test(id)) refuse(`has the invalid plugin ID ${JSON.stringify(id)}`);
    if (lock.plugins[id]?.sha512 !== digestOf(artifact)) refuse(`lists a different digest for ${id}`);
  }
}

/** Renames a durable staged tree into place. A damaged tree of the same name is moved aside or removed. */
function commitTree({ fs, layout, emit }: TransactionContext, staging: Staging, { entry }: Admitted): void {
  const digest = entry.tarball.sha512;
  const final = layout.tree(digest);
  const aside = `${layout.trees}/.old-${treeName(digest)}`;
  if (fs.stat(final) !== null && !tryRename(fs, final, aside)) removeTree(fs, final);
  fs.rename(staging.take(digest), final);
  emit({ event: 'tree-written', name: entry.name, bytes: entry.tarball.size });
}

const stagedGeneration = (layout: Layout, generation: number): string => `${layout.generations}/.new-${generation}`;

/** Writes the generation under a temporary name, and returns the paths to fsync. */
function stageGeneration(
  context: TransactionContext,
  content: GenerationContent,
  generation: number,
): readonly string[] {
  const { fs, layout } = context;
  const created = new Date(context.clock.now()).toISOString();
  const checksummed = new Map([
    ['lock.json', serializeLockFile({ ...content.lock, generation, created })],
    ['manifest.json', content.manifest],
    ...[...content.metadata].map(([name, bytes]): [string, Uint8Array] => [`metadata/${checkFileName(name)}`, bytes]),
  ]);
  // A generation that was deleted by hand may have left its self-test result under this number.
  removeTree(fs, layout.health(generation));
  const folder = stagedGeneration(layout, generation);
  const folders = [`${folder}/plugins`, `${folder}/metadata`, folder];
  for (const path of folders.toReversed()) fs.makeDirectory(path, 0o755);
  const files = new Map([...checksummed, ['seal.json', serializeChecksums(checksummed)]]);
  for (const [name, bytes] of files) fs.writeFile(`${folder}/${name}`, bytes, 0o444);
  for (const [id, { artifact }] of content.plugins) {
    fs.makeLink(pluginLink(digestOf(artifact)), `${folder}/plugins/${id}`);
  }
  fs.makeLink(runtimeLink(digestOf(content.runtime.artifact)), `${folder}/runtime`);
  for (const path of folders) fs.changeMode(path, FOLDER_MODE);
  const inUse = layout.use(generation);
  if (fs.stat(inUse) === null) fs.writeFile(inUse, new Uint8Array(), 0o644);
  return [...[...files.keys()].map((name) => `${folder}/${name}`), ...folders, inUse, layout.locks];
}

async function switchCurrent({ fs, layout, emit }: TransactionContext, from: number | null, to: number): Promise<void> {
  const next = `${layout.root}/.current-new`;
  removeTree(fs, next);
  fs.makeLink(currentTarget(to), next);
  renameOver(fs, next, layout.current);
  await fs.sync([layout.root]);
  emit({ event: 'switched', from, to });
}

/** Checks that a name is a plain file name. Even names from signed metadata must not act as paths. */
function checkFileName(name: string): string {
  if (!/^[A-Za-z0-9@][A-Za-z0-9._@+-]{0,254}$/.test(name)) {
    throw new HyperSyncError(
      codes.inconsistentTransaction,
      `${JSON.stringify(name.slice(0, 80))} is not a valid metadata file name.`,
    );
  }
  return name;
}

const digestOf = (artifact: Admitted): Sha512Hex => artifact.entry.tarball.sha512;
