import { spawn } from 'node:child_process';
import type { SelfTestOutcome, SelfTestRequest } from '../environment.ts';
import { throughLauncher } from './through-launcher.ts';

const MAX_OUTPUT = 1024 * 1024;
/** The only environment variables passed to the child. Others could contain tokens or Node.js options. */
const INHERITED_VARIABLES = ['PATH', 'HOME', 'TMPDIR', 'LANG', 'LC_ALL', 'SystemRoot', 'TEMP'];

/**
 * Runs the self-test through the launcher and captures bounded output. The child gets SIGKILL on timeout or abort.
 */
export function spawnSelfTest(request: SelfTestRequest): Promise<SelfTestOutcome> {
  const { runtime, root, timeoutMs, signal, mechanisms = [], onProgress } = request;
  // The variable tells the runtime that this installer has checked the host's nodes, and knows the operator's consent.
  const env: Record<string, string> = { HYPERSYNC_NODES_CHECKED: 'true' };
  for (const name of INHERITED_VARIABLES) {
    const value = process.env[name];
    if (value !== undefined) env[name] = value;
  }
  return new Promise((resolve) => {
    // Give the runtime a shorter timeout than ours, so that it can report which mechanism was too slow.
    const ownLimit = String(Math.max(1, Math.floor(timeoutMs / 1000) - 1));
    const argv = ['self-test', '--root', root, '--output', 'json', '--timeout', ownLimit];
    argv.push(...mechanisms.flatMap((id) => ['--mechanism', id]));
    if (request.generation !== undefined) argv.push('--generation', String(request.generation));
    const command = throughLauncher(root, runtime, argv, env);
    const child = spawn(command.file, command.args, { env: command.env, stdio: ['ignore', 'pipe', 'pipe'] });
    let timedOut = false;
    let [stdout, stderr] = ['', ''];
    const kill = (): void => void child.kill('SIGKILL');
    const timer = setTimeout(() => {
      timedOut = true;
      kill();
    }, timeoutMs);
    signal.addEventListener('abort', kill, { once: true });
    if (signal.aborted) kill();
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout = (stdout + text).slice(0, MAX_OUTPUT);
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      const lines = (stderr.slice(stderr.lastIndexOf('\n') + 1) + text).split('\n').slice(0, -1);
      for (const line of lines) if (/^(ok|FAILED) /.test(line)) onProgress?.(line.slice(0, 300));
      stderr = (stderr + text).slice(-MAX_OUTPUT);
    });
    const finish = (exitCode: number | null): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', kill);
      resolve({ exitCode, timedOut, stdout, stderr });
    };
    child.on('error', (error) => {
      stderr += error.message;
      finish(null);
    });
    child.on('close', finish);
  });
}
