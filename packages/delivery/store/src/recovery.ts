import type { FileSystem } from './file-system.ts';
import { endIntent, readIntent, type Intent } from './journal.ts';
import { currentOrNull, namesIn, treeName, type Layout } from './layout.ts';
import { purge, retire, tryRename } from './removal.ts';
import { removeTree } from './tree.ts';

/**
 * Recovers from an interrupted command. A commit that already switched `current` is kept; any other is rolled back.
 * Recovery can itself be killed and repeated, because it removes the intent last.
 * @returns A description of the interrupted command, or null if there was none.
 */
export async function recover(fs: FileSystem, layout: Layout): Promise<string | null> {
  const intent = readIntent(fs, layout);
  // Health, license and launcher files are replaced without an intent. The caller holds the lock, so all temporary
  // files are stale.
  for (const folder of [layout.generations, layout.trees, layout.license, layout.bin]) dropUnfinished(fs, folder);
  if (intent === null) return null;
  const current = currentOrNull(fs, layout);
  const reached = intent !== 'unreadable' && current === intent.generation;
  if (intent !== 'unreadable' && intent.kind === 'commit' && !reached) rollBack(fs, layout, intent);
  removeTree(fs, `${layout.root}/.current-new`);
  await fs.sync([layout.generations, layout.trees, layout.root]);
  endIntent(fs, layout);
  await fs.sync([layout.journal]);
  return describeInterruption(intent, reached);
}

/** Describes an interrupted command and its outcome. */
export function describeInterruption(intent: Intent | 'unreadable', reached: boolean): string {
  if (intent === 'unreadable') return 'a command was interrupted before it changed anything';
  const outcome = reached ? `generation ${intent.generation} was already active` : 'it was rolled back';
  return `the ${intent.action} started at ${intent.started} was interrupted; ${outcome}`;
}

/** Removes the intent's generation and then its trees. Each is retired first, so it is never visible half deleted. */
function rollBack(fs: FileSystem, layout: Layout, { generation, trees }: Intent): void {
  removeTree(fs, layout.health(generation));
  discard(fs, layout.generations, String(generation));
  for (const digest of trees) discard(fs, layout.trees, treeName(digest));
}

function discard(fs: FileSystem, folder: string, name: string): void {
  if (fs.stat(`${folder}/${name}`) !== null) purge(fs, folder, retire(fs, folder, name));
}

/**
 * Removes dot-prefixed temporaries. A tree that was moved aside for a repair is restored if its replacement is missing.
 */
export function dropUnfinished(fs: FileSystem, folder: string): void {
  for (const name of namesIn(fs, folder)) {
    if (!name.startsWith('.')) continue;
    const path = `${folder}/${name}`;
    const final = `${folder}/${name.slice('.old-'.length)}`;
    const isRestored = name.startsWith('.old-sha512-') && fs.stat(final) === null && tryRename(fs, path, final);
    if (!isRestored) purge(fs, folder, name);
  }
}
