/** @file Runs `hypersync` in this process, because starting it would take most of the test's CPU time. */
import { systemClock, systemRandom } from '@hypersync/base';
import { programWith } from '../../../packages/cli/test/program.ts';
import type { Run } from '../harness/vendor.ts';

/** Runs a command with JSON output on the host whose installation is `root`. */
export async function tryCommand(root: string, args: readonly string[]): Promise<Run> {
  const machine = { clock: systemClock, random: systemRandom, ownRoot: root };
  const { code, out, err } = await programWith(machine, null, ...args, '--output', 'json');
  return { code, stdout: out, stderr: err, json: out === '' ? null : JSON.parse(out) };
}

/** Returns the result of a command, and throws if it has failed. */
export function resultOf(args: readonly string[], { code, stdout, stderr, json }: Run): Run['json'] {
  if (code === 0) return json;
  throw new Error(`"${args.join(' ')}" ended with ${code}:\n${stderr}${stdout.slice(0, 2000)}`);
}
