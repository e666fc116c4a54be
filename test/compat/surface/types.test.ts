import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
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

function changesAfter(from: string, to: string) {
  const root = mkdtempSync(join(tmpdir(), 'hypersync-compat-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const packageOf = (version: string, source: string) => {
    const directory = join(root, version);
    mkdirSync(directory);
    writeFileSync(join(directory, 'index.ts'), source);
    return [{ name: 'p', version: '1.0.0', directory, exports: { '.': './index.ts' } }];
  };
  expect(RELEASED).toContain(from);
  return breakingTypeChanges(packageOf('released', RELEASED), packageOf('current', RELEASED.replaceAll(from, to)));
}

describe('the type comparison', () => {
  it.each([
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
  ])('reports the change from "%s" to "%s"', (from, to, problem) => {
    expect(changesAfter(from, to)).toEqual([problem]);
  });

  it.each([
    ['Client', 'Connection'],
    ['drain(): void {}', 'drain(): void {} fill(): void {}'],
    ['#secret', '#hidden'],
    ['name: string', 'name: string; ca?: string'],
    ['key: string', 'key: string, level = 1'],
    ['key: string', 'key: string | { id: string }'],
    ['value: string', 'value: string; revision: number'],
  ])('accepts the change from "%s" to "%s"', (from, to) => {
    expect(changesAfter(from, to)).toEqual([]);
  });
});
