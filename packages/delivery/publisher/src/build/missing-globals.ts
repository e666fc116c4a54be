/** @file Finds an author's uses of globals that the sandbox lacks, also in code that the check does not reach. */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { runInNewContext } from 'node:vm';
import { codes, HyperSyncError } from '@hypersync/base';

/** The globals of ECMAScript that the sandbox removes. */
export const REMOVED_GLOBALS: readonly string[] = [
  'AsyncDisposableStack Atomics Date DisposableStack FinalizationRegistry Intl Promise SharedArrayBuffer SuppressedError',
  'Temporal WeakRef escape eval unescape',
].flatMap((line) => line.split(' '));

const MARK = '__global__';
const MARKED = /__global__\.(Math\.random|\w+)/g;

function missingNames(): readonly string[] {
  const standard = Object.getOwnPropertyNames(runInNewContext('globalThis'));
  const offered = new Set([...standard, 'TextDecoder', 'TextEncoder']);
  const ofNode = Object.getOwnPropertyNames(globalThis).filter((name) => !offered.has(name) && /^\w+$/.test(name));
  return [...ofNode, ...REMOVED_GLOBALS, 'console', 'Math.random'];
}

/**
 * Refuses sources that use a global which the sandbox lacks. The compiler finds the references, so comments, types and
 * local variables do not count. A file that tests for a global with `typeof` may use that global.
 *
 * @param code The bundle. A name that the bundle lacks is ignored, because only dropped code has used it.
 * @throws HS-1708, with the file and line of the first use.
 */
export async function refuseMissingGlobals(sources: readonly string[], code: string): Promise<void> {
  const { transformSync } = await import('rolldown/utils');
  const names = missingNames().filter((name) => code.includes(name));
  const define = { globalThis: MARK, ...Object.fromEntries(names.map((name) => [name, `${MARK}.${name}`])) };
  for (const path of sources) {
    const made = transformSync(path, readFileSync(path, 'utf8'), { define, sourcemap: true, tsconfig: false });
    for (const [row, line] of made.code.split('\n').entries()) {
      for (const { 0: mark, 1: name = '', index } of line.matchAll(MARKED)) {
        if (!names.includes(name) || made.code.includes(`typeof ${mark}`)) continue;
        const entry = new SourceMap(made.map as unknown as SourceMapPayload).findEntry(row, index);
        const place = 'originalLine' in entry ? `${path}:${entry.originalLine + 1}` : path;
        throw new HyperSyncError(
          codes.packageNotSelfContained,
          `${place} uses ${name}, which the sandbox does not have.`,
          {
            hint: 'Use what ECMAScript and @hypersync/consensus-kit offer, and take the time from the argument of step.',
          },
        );
      }
    }
  }
}
