/** @file Finds out which system programs work on this host. A sandbox may forbid one that is installed. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';

/** The path of each program, or undefined if it cannot be used. */
export type HostTools = Readonly<Record<'sh' | 'prlimit' | 'setpriv' | 'timeout', string | undefined>>;

type Probe = { readonly works: true; readonly path: string } | { readonly works: false; readonly problem: string };

export const SHELL = '/bin/sh';
/** The command that a probe gives to a program that runs another. */
export const NO_OPERATION = [SHELL, '-c', ':'];

/** PATH is not searched, because it is meant for the command. */
const SYSTEM_FOLDERS = ['/usr/bin', '/bin', '/usr/local/bin', '/run/current-system/sw/bin'];
const PROBE_TIMEOUT_MS = 10_000;

/** Only successes are remembered, because a failure may be due to a passing shortage. */
const successes = new Set<string>();

export async function probe(name: string, args: readonly string[]): Promise<Probe> {
  const path = SYSTEM_FOLDERS.map((folder) => `${folder}/${name}`).find((candidate) => existsSync(candidate));
  if (path === undefined) return { works: false, problem: `${name} is not installed` };
  const key = JSON.stringify([path, ...args]);
  if (successes.has(key)) return { works: true, path };
  return new Promise((resolve) => {
    execFile(path, args, { env: {}, timeout: PROBE_TIMEOUT_MS, killSignal: 'SIGKILL' }, (error, _stdout, stderr) => {
      if (error !== null) return resolve({ works: false, problem: stderr.split('\n')[0] || `${name} failed` });
      successes.add(key);
      resolve({ works: true, path });
    });
  });
}

export async function findHostTools(): Promise<HostTools> {
  const probes = await Promise.all([
    probe('prlimit', ['--locks=unlimited:', ...NO_OPERATION]),
    probe('setpriv', ['--pdeathsig', 'KILL', ...NO_OPERATION]),
    probe('timeout', ['--foreground', '0', ...NO_OPERATION]),
  ]);
  const [prlimit, setpriv, timeout] = probes.map((result) => (result.works ? result.path : undefined));
  return { sh: existsSync(SHELL) ? SHELL : undefined, prlimit, setpriv, timeout };
}

/** Returns the words that run a program with this soft RLIMIT_LOCKS. */
export function withLockLimit({ prlimit }: HostTools, limit: number | 'unlimited'): readonly string[] {
  return prlimit === undefined ? [] : [prlimit, `--locks=${limit}:`];
}
