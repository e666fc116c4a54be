import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { mechanismPath, simulatedMechanisms } from './simulations.ts';

function blocksOf(readme: string, language: string): string[] {
  return [...readme.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'gms'))].map(([, text]) => text!);
}

it.each(simulatedMechanisms())('the README example of %s runs and prints the documented output', (mechanism) => {
  const readme = readFileSync(mechanismPath(mechanism, 'README.md'), 'utf8');
  const programs = blocksOf(readme, 'ts');
  // A second block would be untested.
  expect(programs).toHaveLength(1);
  expect(programs[0]).toContain(`from '@hypersync/mechanism-${mechanism}'`);
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--input-type=module-typescript'], {
    input: programs[0],
    cwd: import.meta.dirname,
    env: { ...process.env, FORCE_COLOR: '0' },
    encoding: 'utf8',
    timeout: 600_000,
  });
  expect(status, stderr).toBe(0);
  expect([stdout]).toEqual(blocksOf(readme, 'text'));
});
