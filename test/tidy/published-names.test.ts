// @module-tag slow
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync, type ESTree } from 'rolldown/utils';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Scratch } from '../compat/harness/fixture.ts';
import { installLibraries } from '../compat/harness/published.ts';
import { compilerErrorsIn } from '../compat/surface/compiler.ts';

const MAX_NAMES = 350;
const ADVICE = 'Review the change, and record it with: npm test -- test/tidy/published-names.test.ts --update';
const HEADING = '# The published names and their types. See packages/docs/contributing/releasing.md#published-names.';

const project = new Scratch();
const modules = join(project.path, 'node_modules');
beforeAll(() => installLibraries(project.path));
afterAll(() => project[Symbol.dispose]());

/** Lists the files of declarations. That of a CommonJS entry point stands for its ES module too. */
function typeFiles(): string[] {
  const commonjs = (path: string): string => path.replace(/\.ts$/, '.cts');
  const paths = globSync('@hypersync/*/*.d.ts', { cwd: modules }).sort();
  const isWrapper = (path: string): boolean => readFileSync(join(modules, path), 'utf8').startsWith('export * ');
  return paths.map((path) => (isWrapper(path) ? commonjs(path) : path));
}

/** Parses a file of declarations without its comments, and without the suffixes that keep equal names apart. */
function statementsIn(path: string): readonly { readonly node: ESTree.Node; readonly text: string }[] {
  const source = readFileSync(join(modules, path), 'utf8').replaceAll(/^ *\/\*\*[^]*?\*\/\n/gm, '');
  return parseSync(path, source).program.body.map((node) => ({
    node,
    text: source.slice(node.start, node.end).replaceAll(/(?<=\w)\$\d+/g, ''),
  }));
}

function namesExportedBy(node: ESTree.Node): readonly string[] {
  if (node.type !== 'ExportNamedDeclaration') return [];
  const { declaration, specifiers } = node;
  const declared = declaration?.type === 'VariableDeclaration' ? declaration.declarations : [declaration];
  const names = [...declared.map((one) => one?.id), ...specifiers.map(({ exported }) => exported)];
  return names.flatMap((name) => (name?.type === 'Identifier' ? name.name : []));
}

/** Returns the names of each entry point, by its specifier. Unlike a shared file of types, an entry point has code. */
function publishedNames(): ReadonlyMap<string, readonly string[]> {
  const entries = typeFiles().filter((path) => existsSync(join(modules, path.replace(/\.d\.c?ts$/, '.mjs'))));
  return new Map(
    entries.map((path) => [
      path.replace(/(\/index)?\.d\.c?ts$/, ''),
      [...new Set(statementsIn(path).flatMap(({ node }) => namesExportedBy(node)))].sort(),
    ]),
  );
}

/** Lists each declaration once, by name. The error codes are left out, because the manual's list records them. */
function declarations(): readonly string[] {
  const texts = typeFiles().flatMap((path) =>
    statementsIn(path).map(({ text }) => text.replace(/^(export )?(declare )?/, '')),
  );
  const nameOf = (text: string): string => /^(?:abstract )?\w+ (\w+)/.exec(text)?.[1] ?? '';
  const own = new Set(texts.filter((text) => !text.startsWith('import ') && !['', 'codes'].includes(nameOf(text))));
  return [...own].sort((a, b) => (`${nameOf(a)} ${a}` < `${nameOf(b)} ${b}` ? -1 : 1));
}

it('the published names and their types are those that have been reviewed', async () => {
  const lists = [...publishedNames()].map(([specifier, names]) => [specifier, ...names].join('\n  '));
  const report = `${[HEADING, lists.join('\n'), declarations().join('\n')].join('\n\n')}\n`;
  await expect(report).toMatchFileSnapshot('published-names.txt', ADVICE);
});

it(`at most ${MAX_NAMES} different names are published`, () => {
  const names = new Set([...publishedNames().values()].flat());
  expect(names).toContain('connect');
  expect(names.size).toBeLessThanOrEqual(MAX_NAMES);
});

it('the published types compile, so each name that they take from another package is published', () => {
  expect(compilerErrorsIn(typeFiles().map((path) => join(modules, path)))).toEqual([]);
});
