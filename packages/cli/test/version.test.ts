import { readFileSync } from 'node:fs';
import { systemClock } from '@hypersync/base';
import { expect, it } from 'vitest';
import { readCommandLine as installerLine } from '../../../installer/src/program.ts';
import { runProgram as runRegistry } from '../../../registry/src/program.ts';
import { readCommandLine } from '../src/program.ts';

/** The version in package.json, which is what gets released. */
function versionOf(folder: string): string {
  const manifest = readFileSync(new URL(`../../../${folder}/package.json`, import.meta.url), 'utf8');
  return (JSON.parse(manifest) as { readonly version: string }).version;
}

it('every program reports the version of its own package', async () => {
  const output: string[] = [];
  const out = { write: (text: string) => void output.push(text.trim()) };
  const argv = ['--version'];
  readCommandLine(argv, out, out);
  installerLine(argv, out, out);
  await runRegistry({ argv, stdout: out, stderr: out, clock: systemClock, stop: async () => {} });
  expect(output).toEqual(['packages/cli', 'installer', 'registry'].map(versionOf));
});
