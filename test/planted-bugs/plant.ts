import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
// Import only types, because a worker must install its load hook before any mechanism code is loaded.
import type { RunOverrides } from './overrides.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/**
 * A deliberate bug. `anchor` occurs exactly once in `file`, and is replaced by `replacement` when the file is loaded.
 */
export interface PlantedBug {
  readonly id: string;
  /** The path relative to the repository root, with forward slashes. */
  readonly file: string;
  readonly anchor: string;
  readonly replacement: string;
  /** The real bug or published warning that this one reproduces, and its consequence. */
  readonly story: string;
  readonly run: RunOverrides;
}

/** A replacement in a source file. */
export type Edit = Pick<PlantedBug, 'id' | 'file' | 'anchor' | 'replacement'>;

/** Returns null if the anchor occurs exactly once in the file, and otherwise an error message. */
export function anchorProblem(bug: Edit): string | null {
  const path = join(ROOT, bug.file);
  if (!existsSync(path)) return `${bug.id}: there is no file ${bug.file}.`;
  const count = readFileSync(path, 'utf8').split(bug.anchor).length - 1;
  if (count === 1) return null;
  return `${bug.id}: The anchor occurs ${count} times in ${bug.file}, but must occur exactly once.`;
}

/**
 * Returns the source with the bug applied.
 * @throws Unless the anchor occurs exactly once.
 */
export function plant(bug: Edit, source: string): string {
  const parts = source.split(bug.anchor);
  if (parts.length !== 2)
    throw new Error(
      `${bug.id}: The anchor occurs ${parts.length - 1} times in ${bug.file}, but must occur exactly once.`,
    );
  return parts.join(bug.replacement);
}

export function fileUrl(bug: Edit): string {
  return pathToFileURL(join(ROOT, bug.file)).href;
}
