import { registerHooks } from 'node:module';
import { fileUrl, plant, type Edit } from './plant.ts';

/**
 * Applies a bug to its file when this process loads it. The file on disk is not changed.
 * @returns A function that tells whether the file has been loaded.
 */
export function plantOnLoad(bug: Edit): () => boolean {
  const target = fileUrl(bug);
  let planted = false;
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (url !== target || loaded.source == null) return loaded;
      planted = true;
      return { ...loaded, source: plant(bug, textOf(loaded.source)) };
    },
  });
  return () => planted;
}

/** Disables the production assertions in this process, so that they cannot catch a bug before the test's checks do. */
export function disableAssertions(): void {
  plantOnLoad({
    id: 'disabled-assertions',
    file: 'packages/base/src/invariant.ts',
    anchor: 'if (!holds) throw',
    replacement: 'if (false) throw',
  });
}

function textOf(source: string | ArrayBuffer | NodeJS.TypedArray): string {
  if (typeof source === 'string') return source;
  return source instanceof ArrayBuffer
    ? Buffer.from(source).toString()
    : Buffer.from(source.buffer, source.byteOffset, source.byteLength).toString();
}
