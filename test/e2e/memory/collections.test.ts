import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

/** Runs a program in which V8 starts no full collection by itself, so that each one is the pacer's. */
function outputOf(program: string): string {
  const path = fileURLToPath(new URL(`../../../packages/${program}`, import.meta.url));
  const flags = ['--initial-old-space-size=512', '--max-semi-space-size=1'];
  // A process with a thread that loops inside V8 cannot exit.
  const limit = { timeout: 100_000, killSignal: 'SIGKILL' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, path], { encoding: 'utf8', ...limit });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  return stdout.trim();
}

it('the pacer makes V8 collect, so that garbage stays in proportion to the live data', () => {
  expect(Number(outputOf('base/test/pace-garbage.ts'))).toBeLessThan(200);
});

it('a worker can be terminated after realms were opened during its garbage collections', () => {
  expect(outputOf('runtime/sandbox/test/open-while-collecting.ts')).toBe('10');
});
