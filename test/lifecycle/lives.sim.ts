import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { expectPromisesKept } from './expect-life.ts';
import { KNOWN_FAULTS, knownFaultOf } from './known-faults.ts';
import { describeMisses, replay } from './life.ts';
import { parseScript } from './script.ts';

const FOLDER = join(import.meta.dirname, 'lives');
const LIVES = readdirSync(FOLDER).map(
  (file) => [basename(file, '.life'), parseScript(readFileSync(join(FOLDER, file), 'utf8'), file)] as const,
);
const FAILING = LIVES.filter(([, { breaks }]) => breaks !== undefined);

it.each(LIVES.filter(([, { breaks }]) => breaks === undefined))('%s keeps every promise', async (name, script) => {
  const life = await replay(script);
  expectPromisesKept(life);
  expect(describeMisses(life, `${name}.life`)).toEqual([]);
});

// When one of these passes, delete its line `breaks` and its entry in known-faults.ts.
it.each(FAILING)('%s still ends in the known fault of that name', async (name, script) => {
  const life = await replay(script);
  expect([life.violation?.promise, knownFaultOf(life)]).toEqual([script.breaks, name]);
  expect(describeMisses(life, `${name}.life`)).toEqual([]);
});

it('every known fault has a life that shows it', () => {
  expect(FAILING.map(([name]) => name).sort()).toEqual(Object.keys(KNOWN_FAULTS).sort());
});
