/**
 * @file Name resolution that can be abandoned. A process cannot exit while one of its threads waits for the system's
 * resolver, so the lookup runs in a child process, which is killed at the deadline.
 */
import { execFile } from 'node:child_process';
import type { LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';

const PROGRAM = `
const [hostname, options] = JSON.parse(process.argv[1]);
require('node:dns').lookup(hostname, options, (error, address, family) => {
  console.log(JSON.stringify({ code: error?.code, address, family }));
});`;

interface Answer {
  /** The code of the error, if the lookup failed. */
  readonly code?: string;
  readonly address: string | LookupAddress[];
  readonly family?: number;
}

/** Returns a replacement for `dns.lookup` whose lookups end when `signal` aborts. */
export function abortableLookup(signal: AbortSignal): LookupFunction {
  return (hostname, options, callback) => {
    const args = ['--input-type=commonjs', '-e', PROGRAM, JSON.stringify([hostname, options])];
    execFile(process.execPath, args, { signal, killSignal: 'SIGKILL' }, (failure, stdout) => {
      // A module that NODE_OPTIONS preloads may print too.
      const line = stdout.split('\n').findLast((one) => /^\{"(?:code|address)":/.test(one));
      const { code, address, family } = JSON.parse(line ?? '{"code":"EAI_AGAIN"}') as Answer;
      if (code === undefined) return callback(null, address, family);
      const error = new Error(`getaddrinfo ${code} ${hostname}`, { cause: failure });
      callback(Object.assign(error, { code, syscall: 'getaddrinfo', hostname }), []);
    });
  };
}
