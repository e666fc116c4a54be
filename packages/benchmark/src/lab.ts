import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

export const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url)).replace(/\/$/, '');

/** A running registry server, and the file with the token that it accepts. */
export interface Served {
  readonly address: string;
  readonly pid: number;
  readonly tokenFile: string;
}

/**
 * A temporary vendor, as `test/clients/lab.ts` describes it: a published registry tree, our registry and Verdaccio
 * serving that tree, and the commands of npm and pnpm.
 */
export interface Lab {
  /** A temporary directory, removed when the lab stops. */
  readonly folder: string;
  readonly tree: string;
  readonly installer: string;
  readonly licenses: Readonly<Record<'PRO' | 'Advanced' | 'QM Venture', string>>;
  readonly registry: Served;
  readonly verdaccio: Served;
  readonly tools: { readonly npm: readonly string[]; readonly pnpm: readonly string[] };
  readonly packages: readonly { readonly name: string; readonly version: string; readonly integrity: string }[];
}

/** Starts the lab as a program, passes it to `body`, and stops it. */
export const withLab = <T>(body: (lab: Lab) => Promise<T>): Promise<T> =>
  withProgram(['test/clients/lab.ts'], (line) => body(JSON.parse(line) as Lab));

/** Starts a Node.js program of the checkout, passes its first line of output to `body`, and stops the program. */
export async function withProgram<T>(args: readonly string[], body: (firstLine: string) => Promise<T>): Promise<T> {
  const child = spawn(process.execPath, args, { cwd: CHECKOUT, stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'close');
  try {
    for await (const line of createInterface(child.stdout)) return await body(line);
    throw new Error(`${args[0]} exited without printing its configuration.`);
  } finally {
    child.stdin.end();
    await ended;
  }
}

/** The environment without HyperSync settings or NODE_OPTIONS, which would distort measurements. */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  const foreign = /^(HYPERSYNC_|CONSENSUS_|NODE_OPTIONS$)/;
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !foreign.test(name)));
}

export interface RunOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
}

/** Runs a program synchronously, so that this process stays idle. Returns its stdout, or throws if it fails. */
export function mustRun([program = '', ...args]: readonly string[], options: RunOptions = {}): string {
  const result = spawnSync(program, args, {
    cwd: CHECKOUT,
    env: cleanEnvironment(),
    encoding: 'utf8',
    maxBuffer: 64 << 20,
    ...options,
  });
  if (result.status === 0) return result.stdout;
  const words = `${result.stderr}${result.stdout}`.slice(-2000);
  throw new Error(`${program} ${args.slice(0, 3).join(' ')} ended with ${result.status ?? result.signal}:\n${words}`);
}

/** Returns a memory figure of a process from /proc, such as `VmHWM`. */
export function megabytesOf(pid: number, field: string): number {
  const [, kibibytes] = new RegExp(`^${field}:\\s*(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return (Number(kibibytes) * 1024) / 1e6;
}

let ticks: number | null = null;

/** Returns the user and system CPU time of a process so far, from fields 14 and 15 of `/proc/<pid>/stat`. */
export function cpuSeconds(pid: number): number {
  ticks ??= Number(mustRun(['getconf', 'CLK_TCK'], { cwd: CHECKOUT }));
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) / ticks;
}
