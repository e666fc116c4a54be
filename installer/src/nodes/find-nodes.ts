import { LIMITS } from '@hypersync/base';
import { refuseForeignLinks } from '@hypersync/base/foreign-folder';
import { dataFoldersOf } from '@hypersync/base/local-nodes';
import type { Context } from '../context.ts';
import { readLocalNode, type LocalNode } from './data-directory.ts';

/** The nodes that use an installation. */
export interface FoundNodes {
  readonly nodes: readonly LocalNode[];
  /** The places that may hold a node but cannot be read, each with the reason. */
  readonly unreadable: readonly string[];
}

/** Finds the running and stopped nodes that use this installation. */
export async function findNodes({ environment, store: { root } }: Context): Promise<FoundNodes> {
  const { fs } = environment;
  const unreadable: string[] = [];
  const attempt = <T>(path: string, read: () => readonly T[]): readonly T[] => {
    try {
      return read();
    } catch (thrown) {
      const { code, message } = thrown as NodeJS.ErrnoException;
      if (code !== 'ENOENT' && code !== 'ENOTDIR') unreadable.push(`${path} (${message})`);
      return [];
    }
  };
  const pathsIn = (folder: string): readonly string[] =>
    attempt(folder, () => fs.readDirectory(folder)).map((name) => `${folder}/${name}`);
  const dataDirInJournal = (path: string): readonly string[] => {
    const { dataDir } = JSON.parse(Buffer.from(fs.readFile(path, LIMITS.manifestBytes)).toString()) as {
      readonly dataDir?: unknown;
    };
    return typeof dataDir === 'string' ? [dataDir] : [];
  };
  const candidates = new Set([
    ...dataFoldersOf(root).flatMap(pathsIn),
    ...pathsIn(`${root}/updaters`)
      .filter((path) => path.endsWith('.json'))
      .flatMap((path) => attempt(path, () => dataDirInJournal(path))),
    ...((await environment.runningDataDirs?.(root)) ?? []),
  ]);
  const nodes = [...candidates].flatMap((path) =>
    attempt(path, () => {
      refuseForeignLinks(`${path}/epochs`);
      return [readLocalNode(fs, path)];
    }),
  );
  return { nodes: nodes.filter((node) => node !== null), unreadable };
}
