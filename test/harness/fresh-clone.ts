/** @file What a newcomer starts with: a clone with nothing installed, and a shell without the checkout's programs. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const CHECKOUT = fileURLToPath(new URL('../..', import.meta.url));

/** The environment of a user's shell: the system's Node.js and npm, and none of the checkout's programs. */
export const SYSTEM = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(npm_(?!config_)|VITEST)/.test(name))),
  PATH: (process.env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => !folder.includes('node_modules'))
    .join(delimiter),
};

async function git(args: readonly string[], cwd: string): Promise<string> {
  return (await promisify(execFile)('git', args, { cwd, env: SYSTEM, maxBuffer: 2 ** 24 })).stdout;
}

/** Copies the checkout's current files, with nothing installed. */
export async function copyCheckout(folder: string): Promise<void> {
  const listed = await git(['ls-files', '-z', '--cached', '--others', '--exclude-standard'], CHECKOUT);
  for (const path of listed.split('\0').filter((name) => name !== '' && existsSync(join(CHECKOUT, name))))
    cpSync(join(CHECKOUT, path), join(folder, path));
}

/** Commits the files of a folder to a new repository. */
export async function makeRepository(folder: string): Promise<void> {
  const commit = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '-qm', 'test'];
  // Compressing the files would take seconds.
  for (const args of [['init', '-q'], ['config', 'core.compression', '0'], ['add', '-A'], commit])
    await git(args, folder);
}
