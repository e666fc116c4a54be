import { globSync } from 'node:fs';
import { parseSync, Visitor, type ESTree } from 'rolldown/utils';
import { INTEGRATION_FILES, type Suite } from '../runner/suites.ts';
import { ROOT } from './source-files.ts';

const TAKES_TIMEOUT = /^(it|test|describe|(before|after)(All|Each)|onTestFinished)\b/;
/** Parsing is slow, so it is left to the files that may set a timeout. */
const MAY_SET_TIMEOUT = /\btimeout: |\b(test|hook)Timeout: |[,(]\s+(\d[\d_]{3,}|[A-Z_]+_MS),?\s*\);/;

/** A timeout of a test, a group of tests or a hook. */
export interface Timeout {
  readonly milliseconds: number;
  /** The offset in the source. */
  readonly start: number;
}

export function filesOf({ name, include, exclude = [] }: Suite): readonly string[] {
  const others = name === 'integration' ? [] : [INTEGRATION_FILES];
  return globSync([...include], { cwd: ROOT, exclude: ['**/node_modules', '**/dist', ...others, ...exclude] });
}

/** Finds the timeouts that are given as a number or as a constant of the file. */
export function timeoutsIn(source: string): readonly Timeout[] {
  if (!MAY_SET_TIMEOUT.test(source)) return [];
  const constants = new Map<string, ESTree.Node>();
  const found = new Map<number, Timeout>();
  const resolve = (node: ESTree.Node): ESTree.Node =>
    node.type === 'Identifier' ? (constants.get(node.name) ?? node) : node;
  const inspect = (argument: ESTree.Node): void => {
    const node = resolve(argument);
    if (node.type === 'Literal' && typeof node.value === 'number')
      found.set(argument.start, { milliseconds: node.value, start: argument.start });
    if (node.type !== 'ObjectExpression') return;
    for (const property of node.properties) {
      if (property.type !== 'Property' || property.key.type !== 'Identifier') continue;
      if (/^(timeout|testTimeout|hookTimeout)$/.test(property.key.name)) inspect(property.value);
    }
  };
  new Visitor({
    VariableDeclarator({ id, init }) {
      if (id.type === 'Identifier' && init !== null) constants.set(id.name, init);
    },
    CallExpression({ callee, arguments: args }) {
      const name = source.slice(callee.start, callee.end);
      if (name === 'vi.setConfig') args.forEach(inspect);
      else if (TAKES_TIMEOUT.test(name)) args.slice(1).forEach(inspect);
    },
  }).visit(parseSync('test.ts', source).program);
  return [...found.values()];
}
