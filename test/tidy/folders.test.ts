import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { FOLDERS, PACKAGES } from './layers.ts';
import { filesBelow, importsOf, ROOT } from './source-files.ts';

/** Maps each file to the files that it imports, including type-only imports. Paths are relative to the source root. */
type Graph = ReadonlyMap<string, readonly string[]>;

function importGraph(root: string): Graph {
  const entries = filesBelow(root, (path) => path.endsWith('.ts')).map((path) => {
    const file = relative(root, path);
    const local = importsOf(path).filter((specifier) => specifier.startsWith('.') && specifier.endsWith('.ts'));
    return [file, local.map((specifier) => join(dirname(file), specifier))] as const;
  });
  return new Map(entries);
}

function upwardImports(graph: Graph, order: readonly string[]) {
  const level = (file: string) => order.indexOf(dirname(file));
  return [...graph].flatMap(([file, imports]) =>
    imports.filter((target) => level(target) > level(file)).map((target) => `${file} -> ${target}`),
  );
}

function cycles(graph: Graph) {
  const found: string[] = [];
  const visited = new Set<string>();
  const visit = (file: string, path: readonly string[]) => {
    if (path.includes(file)) found.push([...path.slice(path.indexOf(file)), file].join(' -> '));
    if (visited.has(file)) return;
    visited.add(file);
    for (const target of graph.get(file) ?? []) visit(target, [...path, file]);
  };
  for (const file of graph.keys()) visit(file, []);
  return found;
}

describe.for(Object.entries(FOLDERS))('$0', ([root, order]) => {
  const graph = importGraph(root);

  it('has exactly the folders that layers.ts lists', () => {
    expect(new Set([...graph.keys()].map(dirname))).toEqual(new Set(order));
  });

  it('imports only from lower folders', () => {
    expect(upwardImports(graph, order)).toEqual([]);
  });
});

const SOURCE_ROOTS = PACKAGES.map(({ path }) => `${path}/src`).filter((root) => existsSync(join(ROOT, root)));

it.for(SOURCE_ROOTS)('%s has no import cycle between files', (root) => {
  expect(cycles(importGraph(root))).toEqual([]);
});

it('no folder has more than 25 TypeScript files', () => {
  const files = filesBelow('.', (path) => path.endsWith('.ts'));
  const crowded = [...Map.groupBy(files, (path) => dirname(path))].filter(([, own]) => own.length > 25);
  expect(crowded.map(([folder, own]) => `${folder} has ${own.length} files. Split it by subject.`)).toEqual([]);
});

it('the folder checks detect an upward import and a cycle', () => {
  const graph = new Map([
    ['low/a.ts', ['high/b.ts']],
    ['high/b.ts', ['low/a.ts']],
  ]);
  expect(upwardImports(graph, ['low', 'high'])).toEqual(['low/a.ts -> high/b.ts']);
  expect(cycles(graph)).toEqual(['low/a.ts -> high/b.ts -> low/a.ts']);
});
