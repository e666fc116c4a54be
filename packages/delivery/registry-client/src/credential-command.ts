import { codes, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import { hasSystemCode } from '@hypersync/base/system-error';
import { parseCredential } from './http/credentials.ts';
import type { Secret } from './http/secret.ts';

interface CommandOptions {
  /** The command's variables. The default is those of this process. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly cwd?: string;
  readonly signal?: AbortSignal;
  readonly timeoutMs?: number;
}

interface Outcome {
  readonly output: string;
  readonly diagnostics: string;
  /** How the command failed, as the end of a sentence, or null if it succeeded. */
  readonly failure: string | null;
}

const TIMEOUT_MS = 60_000;
const QUOTED_CHARS = 300;
/** The shell's exit status for an unknown program. */
const NOT_FOUND = 127;

/**
 * Runs a shell command that prints a registry's credential, in any form that a credential file may have. The command
 * has no input and no terminal. Errors show neither the command nor its output, because both may contain a secret.
 * @throws HS-1422 if it fails, takes more than a minute, or prints no credential.
 */
export async function runCredentialCommand(command: string, options: CommandOptions = {}): Promise<Secret> {
  const { output, diagnostics, failure } = await run(command, options);
  options.signal?.throwIfAborted();
  if (failure !== null) {
    const said = quotable(diagnostics, output);
    throw new HyperSyncError(codes.tokenCommandFailed, `The token command ${failure}${said ? `: ${said}` : '.'}`);
  }
  try {
    if (/^\s*[{[]/.test(output))
      throw new HyperSyncError(codes.invalidSecretFile, 'The token command printed JSON instead of only the token.');
    return parseCredential(output, 'The output of the token command');
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    throw new HyperSyncError(codes.tokenCommandFailed, thrown.message);
  }
}

async function run(command: string, { environment, cwd, signal, timeoutMs = TIMEOUT_MS }: CommandOptions) {
  const { spawn } = await import('node:child_process');
  signal?.throwIfAborted();
  // In a process group of its own, the command can be stopped together with the programs that it has started.
  const child = spawn('/bin/sh', ['-c', command], {
    env: environment ?? process.env,
    cwd,
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  const { promise, resolve } = Promise.withResolvers<Outcome>();
  let [output, diagnostics] = ['', ''];
  const stop = (failure: string): void => {
    resolve({ output, diagnostics: '', failure });
    child.stdout.destroy();
    child.stderr.destroy();
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch (thrown) {
      if (!hasSystemCode(thrown, 'ESRCH', 'EPERM')) throw thrown;
    }
  };
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
    if (output.length > LIMITS.keyFileBytes) stop(`printed more than ${LIMITS.keyFileBytes} bytes`);
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    diagnostics = (diagnostics + text).slice(-LIMITS.keyFileBytes);
  });
  child.on('error', ({ code }: NodeJS.ErrnoException) => stop(`could not be started (${code})`));
  child.on('close', (status, ending) => {
    // The shell quotes the unknown word, which may be a token that was given instead of a command.
    if (status === NOT_FOUND) resolve({ output, diagnostics: '', failure: 'names a program that is not on the PATH' });
    const failure = status === null ? `was ended by ${ending}` : `exited with status ${status}`;
    resolve({ output, diagnostics, failure: status === 0 ? null : failure });
  });
  const timer = setTimeout(() => stop(`did not finish within ${timeoutMs / 1000} s`), timeoutMs);
  const interrupt = (): void => stop('was interrupted');
  signal?.addEventListener('abort', interrupt);
  return promise.finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', interrupt);
  });
}

/** Returns the end of what a command wrote to stderr, without its output and without words that look like tokens. */
function quotable(diagnostics: string, output: string): string {
  let text = diagnostics;
  for (const line of output.split('\n')) if (line.trim() !== '') text = text.replaceAll(line.trim(), '[secret]');
  return text
    .replaceAll(/(?=[\w+=-]*\d)[\w+=-]{32,}/g, '[secret]')
    .replaceAll(/[\s\p{C}]+/gu, ' ')
    .trim()
    .slice(-QUOTED_CHARS);
}
