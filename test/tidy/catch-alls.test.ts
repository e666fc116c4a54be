import { parseSync, Visitor, type ESTree } from 'rolldown/utils';
import { expect, it } from 'vitest';
import { filesBelow, read } from './source-files.ts';

/**
 * Returns the lines of the handlers that ignore which error they have caught, and give no reason. The reason is a
 * comment inside the handler, or directly above the statement that contains the handler.
 */
function unexplainedCatchAlls(source: string): number[] {
  if (!/\bcatch\b|\.then\(/.test(source)) return [];
  const { program, comments } = parseSync('source.ts', source);
  const statements: ESTree.Span[] = [];
  const handlers: ESTree.Span[] = [];
  const rethrows = (body: ESTree.Node | null) =>
    body?.type === 'BlockStatement' && body.body.at(-1)?.type === 'ThrowStatement';
  const addStatement = (node: ESTree.Span) => void statements.push(node);
  new Visitor({
    ExpressionStatement: addStatement,
    IfStatement: addStatement,
    ReturnStatement: addStatement,
    TryStatement: addStatement,
    VariableDeclaration: addStatement,
    CatchClause(clause) {
      if (clause.param === null && !rethrows(clause.body)) handlers.push(clause);
    },
    CallExpression({ callee, arguments: args }) {
      if (callee.type !== 'MemberExpression' || callee.property.type !== 'Identifier') return;
      const { name } = callee.property;
      const handler = name === 'catch' ? args[0] : name === 'then' ? args[1] : undefined;
      if (handler?.type === 'ArrowFunctionExpression' && handler.params.length === 0 && !rethrows(handler.body))
        handlers.push(handler);
    },
  }).visit(program);

  const isExplained = (handler: ESTree.Span) => {
    const { start } = statements.findLast((one) => one.start <= handler.start && handler.end <= one.end) ?? handler;
    const from = source.slice(0, start).trimEnd().length;
    return comments.some(({ type, end }) => type === 'Line' && end >= from && end <= handler.end);
  };
  return handlers.filter((one) => !isExplained(one)).map(({ start }) => source.slice(0, start).split('\n').length);
}

it('every handler that ignores which error it has caught says why any error is harmless', () => {
  const isSource = (path: string) => /\.(ts|mjs)$/.test(path) && !/\/(test|generated)\//.test(path);
  const found = ['packages', 'registry', 'installer', 'deployment']
    .flatMap((root) => filesBelow(root, isSource))
    .flatMap((path) => unexplainedCatchAlls(read(path)).map((line) => `${path}:${line}`));
  expect(found).toEqual([]);
});

it.each([
  ['try { a(); } catch {}', [1]],
  ['// About b.\nb();\nawait a().catch(() => null);', [3]],
  ['a().then(b, () => {});', [1]],
  ['try { a(); } catch {\n  // The reason.\n}', []],
  ['// The reason.\nconst b = await a().catch(() => null);', []],
  ['try { a(); } catch { throw new TypeError(); }', []],
  ['a().catch((error) => log(error));', []],
])('the rule about handlers finds in %j the lines %j', (source, lines) => {
  expect(unexplainedCatchAlls(source)).toEqual(lines);
});
