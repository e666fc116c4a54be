// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { decodeValue } from '@hypersync/interface';
import { DEFAULT_LIMITS, PluginWorker } from '@hypersync/sandbox';
import { expect, it, onTestFinished } from 'vitest';
import { runtimeParts } from '../../../../runtime/sandbox/test/bundle.ts';
import { ownCheckout } from '../../src/own-checkout.ts';
import { createMechanism } from '../../src/sdk/new-mechanism.ts';

const SDK = { registry: 'https://registry.example/', version: '1.0.0' };

/** Writes a new mechanism with one more file, and returns the numbers of that file's lines that a script reports. */
function linesFlagged(script: 'lint' | 'typecheck', path: string, lines: readonly string[]): number[] {
  const directory = mkdtempSync(join(tmpdir(), 'hypersync-tools-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const { files } = createMechanism({ name: 'probe', directory, sdk: SDK });
  // The SDK's sources need Node's types, unlike its published declarations. sdk.test.ts compiles the whole templates.
  for (const file of files.filter((name) => /(?<!\.d)\.ts$/.test(name))) rmSync(join(directory, file));
  symlinkSync(join(ownCheckout(), 'node_modules'), join(directory, 'node_modules'));
  writeFileSync(join(directory, 'src/index.ts'), 'export {};\n');
  writeFileSync(join(directory, path), lines.join('\n'));
  const flags = script === 'lint' ? ['--', '--format', 'unix'] : [];
  const { stdout } = spawnSync('npm', ['run', script, ...flags], { cwd: directory, encoding: 'utf8' });
  return [...new Set([...stdout.matchAll(/probe\.ts[:(](\d+)/g)].map(([, line]) => Number(line)))];
}

/** Returns the expressions that have no value in the real sandbox. */
async function missingInSandbox(expressions: readonly string[]): Promise<string[]> {
  const worker = new PluginWorker(await runtimeParts(), DEFAULT_LIMITS);
  onTestFinished(() => worker.terminate(new HyperSyncError(codes.clusterStopped, 'The test has ended.')));
  const types = expressions.map((expression) => `typeof ${expression}`).join();
  const realm = await worker.open('probe', toUtf8(`export default { descriptor: [${types}] };`));
  const found = decodeValue(await realm.call('descriptor', new Uint8Array())) as readonly string[];
  return expressions.filter((_, index) => found[index] === 'undefined');
}

it('the linter flags exactly the globals and methods of Node.js that the sandbox lacks', async () => {
  const owners = { Math, Array, Error, JSON, Object, "''": String.prototype };
  const methods = Object.entries(owners).flatMap(([name, owner]) =>
    Object.entries(Object.getOwnPropertyDescriptors(owner))
      .filter(([key, { value }]) => typeof value === 'function' && key !== 'prepareStackTrace')
      .map(([key]) => `${name}.${key}`),
  );
  const globals = Object.getOwnPropertyNames(globalThis).filter((name) => /^\w+$/.test(name) && name !== 'undefined');
  const expressions = [...globals, ...methods];
  const lines = expressions.map((expression, index) => `export const use${index} = ${expression};`);
  const flagged = linesFlagged('lint', 'src/probe.ts', lines).map((line) => expressions[line - 1]);
  expect(new Set(flagged)).toEqual(new Set(await missingInSandbox(expressions)));
  expect(flagged).toEqual(expect.arrayContaining(['Buffer', 'Date', 'Math.random', 'console']));
});

const NODE_ONLY = [
  "export { join } from 'node:path';",
  ...['Buffer', 'console', 'structuredClone', 'process', 'setTimeout'].map(
    (name) => `export const _${name} = ${name};`,
  ),
  'export const lenient = new TextDecoder();',
];

it('the types of Node.js are known in test/, but not in src/', () => {
  const lines = [
    ...NODE_ONLY,
    "export const text = new TextDecoder('utf-8', { fatal: true }).decode(new TextEncoder().encode());",
  ];
  expect(linesFlagged('typecheck', 'src/probe.ts', lines)).toEqual(NODE_ONLY.map((_, index) => index + 1));
  expect(linesFlagged('typecheck', 'test/probe.ts', [...lines, 'export const wrong: number = process;'])).toEqual([
    lines.length + 1,
  ]);
});

it('the linter flags an import of Node.js in src/, and nothing of Node.js in test/', () => {
  expect(linesFlagged('lint', 'src/probe.ts', ["import { join } from 'path';", 'export const path = join();'])).toEqual(
    [1],
  );
  expect(linesFlagged('lint', 'test/probe.ts', NODE_ONLY)).toEqual([]);
});
