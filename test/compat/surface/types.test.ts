import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { Scratch } from '../harness/fixture.ts';
import { compilerErrorsIn, typeGraphsOf } from './type-graph.ts';
import { breakingTypeChanges } from './types.ts';

const RELEASED = `
interface Options { name: string; timeoutMs?: number }
class Client {
  #secret = 1;
  read(key: string): Promise<{ value: string; state: 'fresh' | 'stale' }> { throw key; }
  close(): void {}
}
export function connect(options: Options): Client { throw options; }
class Pool { #size = 0; drain(): void {} }
export function release(pool: Pool): void { throw pool; }
export { Pool };
`;

const BREAKING = [
  ['connect', 'open', 'p: connect was removed'],
  ['export { Pool', 'export type { Pool', 'p: Pool was removed'],
  ['close', 'end', 'p: connect().close was removed'],
  ['; timeoutMs?: number', '', 'p: connect(argument 1).timeoutMs was removed'],
  ['name: string', 'name: string; ca: string', 'p: connect(argument 1).ca is now required'],
  ['name: string', 'name: number', 'p: connect(argument 1).name no longer includes string'],
  ['key: string', 'key: string, level: number', 'p: connect().read(argument 2) is now required'],
  ['value: string', 'value: string | null', 'p: connect().read()<0>.value may now be null'],
  ['key: string', 'key: { id: string }', 'p: connect().read(argument 1) no longer includes string'],
  ["'stale'", "'old'", 'p: connect().read()<0>.state no longer includes "stale"'],
] as const;

const COMPATIBLE = [
  ['Client', 'Connection'],
  ['drain(): void {}', 'drain(): void {} fill(): void {}'],
  ['#secret', '#hidden'],
  ['name: string', 'name: string; ca?: string'],
  ['key: string', 'key: string, level = 1'],
  ['key: string', 'key: string | { id: string }'],
  ['value: string', 'value: string; revision: number'],
] as const;

describe('the type comparison', () => {
  const changes = new Map<string, readonly string[]>();
  beforeAll(() => {
    using scratch = new Scratch();
    const sources = [...BREAKING, ...COMPATIBLE].map(([from, to]) => RELEASED.replaceAll(from, to));
    const packages = [RELEASED, ...sources].map((source, i) => {
      const directory = join(scratch.path, String(i));
      mkdirSync(directory);
      writeFileSync(join(directory, 'index.ts'), source);
      return [{ name: 'p', version: '1.0.0', directory, exports: { '.': './index.ts' } }];
    });
    const [released, ...changed] = typeGraphsOf(packages);
    for (const [i, source] of sources.entries()) changes.set(source, breakingTypeChanges(released!, changed[i]!));
  });

  function changesAfter(from: string, to: string): readonly string[] | undefined {
    expect(RELEASED).toContain(from);
    return changes.get(RELEASED.replaceAll(from, to));
  }

  it.each(BREAKING)('reports the change from "%s" to "%s"', (from, to, problem) => {
    expect(changesAfter(from, to)).toEqual([problem]);
  });

  it.each(COMPATIBLE)('accepts the change from "%s" to "%s"', (from, to) => {
    expect(changesAfter(from, to)).toEqual([]);
  });
});

it('the compiler reports a wrong type and a missing export in the files that it is given', () => {
  using scratch = new Scratch();
  const file = join(scratch.path, 'program.mts');
  writeFileSync(file, "export { absent } from 'node:fs';\nexport const count: number = 'one';\n");
  expect(compilerErrorsIn([file])).toEqual([expect.stringContaining('absent'), expect.stringContaining('assignable')]);
});
