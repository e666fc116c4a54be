import { randomBytes } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { WORK_DIR } from './work-dir.ts';
import { CHECKOUT, runProgram, type Finished } from './programs.ts';

/** Runs the publisher, installer and runtime as child processes, with the quick start's common flags. */
export interface Chain {
  publish(...args: string[]): Promise<string>;
  install(root: string, ...args: string[]): Promise<Finished>;
  runtime(root: string, ...args: string[]): Promise<Finished>;
  readonly workspace: string;
  readonly tree: string;
  readonly bundle: string;
  readonly license: string;
}

export class StepFailed extends Error {
  readonly finished: Finished;
  constructor(what: string, finished: Finished) {
    super(`${what} exited with code ${finished.status}:\n${finished.stderr}${finished.stdout}`);
    this.finished = finished;
  }
}

export function makeChain(): Chain {
  const passphrase = join(WORK_DIR, 'passphrase');
  writeFileSync(passphrase, `${randomBytes(24).toString('base64url')}\n`, { mode: 0o600 });
  const workspace = join(WORK_DIR, 'vendor');
  const bundle = join(WORK_DIR, 'hyper-install');
  return {
    workspace,
    bundle,
    tree: join(workspace, 'tree'),
    license: join(WORK_DIR, 'license.jwt'),
    publish: async (...args) => {
      const program = join(CHECKOUT, 'packages/delivery/publisher/src/main.ts');
      const finished = await runProgram(program, [...args, '--workspace', workspace, '--passphrase-file', passphrase]);
      return expectExit(`hyper-publish ${args[0]}`, finished, 0).stdout;
    },
    install: async (root, ...args) =>
      runProgram(join(bundle, 'hyper-install.mjs'), [...args, '--root', root, '--output', 'json']),
    runtime: async (root, ...args) =>
      runProgram(join(root, 'current/runtime/runtime.mjs'), [...args, '--output', 'json']),
  };
}

/**
 * Checks a process's exit code.
 * @throws StepFailed with the process's output if the code differs.
 */
export function expectExit(what: string, finished: Finished, status: number): Finished {
  if (finished.status !== status) throw new StepFailed(what, finished);
  return finished;
}

/** Parses the output of a command run with `--output json`. */
// oxlint-disable-next-line typescript/no-explicit-any
export function json(finished: Finished): any {
  return JSON.parse(finished.stdout);
}

/** Simulates tampering by flipping one bit of an installed plugin. Returns the file and a function that restores it. */
export function flipOneBit(root: string, mechanism: string): { file: string; undo: () => void } {
  const folder = join(root, 'current/plugins', mechanism);
  const name = readdirSync(folder).find((entry) => entry === 'plugin.mjs');
  if (name === undefined) throw new Error(`${folder} does not contain plugin.mjs.`);
  const file = join(folder, name);
  const genuine = readFileSync(file);
  const changed = Buffer.from(genuine);
  changed[changed.length >> 1] = (changed[changed.length >> 1] ?? 0) ^ 1;
  const put = (bytes: Uint8Array): void => {
    chmodSync(folder, 0o755);
    writeFileSync(`${file}.new`, bytes, { mode: 0o444 });
    renameSync(`${file}.new`, file);
    chmodSync(folder, 0o555);
  };
  put(changed);
  return { file, undo: () => put(genuine) };
}
