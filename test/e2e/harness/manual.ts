/** @file Runs the examples of the manual, as they are printed, against an installed runtime. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { NODE_FLAGS } from './node-flags.ts';
import type { NodeHost } from './nodes.ts';
import { run, type Run } from './vendor.ts';

/** Returns the code blocks in one language below a heading of a page, whose path is relative to the repository. */
export function blocksOf(page: string, heading: string, language = 'sh'): string[] {
  const parts = readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8').split(/(^```[^]*?^```$|^#+ .*$)/m);
  const section = parts.slice(parts.findIndex((part) => part.replace(/^#+ /, '') === heading) + 1 || Infinity);
  const end = section.findIndex((part) => part.startsWith('#'));
  const opening = `\`\`\`${language}\n`;
  const blocks = section.slice(0, end < 0 ? undefined : end).filter((part) => part.startsWith(opening));
  if (blocks.length === 0) throw new Error(`${page} has no ${language} block below "${heading}".`);
  return blocks.map((block) => block.slice(opening.length, -'```'.length));
}

/**
 * Runs a shell script in the host's folder, with its `hypersync` and Node on the path. It stops at the first failure.
 */
export function runScript(host: NodeHost, script: string, env: Record<string, string> = {}): Promise<Run> {
  const prologue = `set -eo pipefail; cd "$1"; hypersync() { node ${NODE_FLAGS.join(' ')} "$HYPERSYNC_PROGRAM" "$@"; }`;
  return run('bash', ['-c', `${prologue}\n${script}`, 'bash', host.folder], {
    PATH: `${dirname(process.execPath)}:${process.env['PATH']}`,
    HYPERSYNC_PROGRAM: join(host.folder, 'root/current/runtime/runtime.mjs'),
    ...env,
  });
}
