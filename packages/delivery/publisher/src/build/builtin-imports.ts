import { isBuiltin } from 'node:module';

/** How the bundler begins the call for an external `require`. */
const REQUIRE = '__require(';

const LOADER = 'globalThis.process.getBuiltinModule';

const loadExpression = (id: string): string => `${LOADER}(${JSON.stringify(id)})`;

/**
 * Rewrites imports of Node.js built-ins to `process.getBuiltinModule`, to speed up startup. An ES import evaluates
 * every export of a module, including getters that load many others. Bundled `require` calls are rewritten too, which
 * avoids starting the CommonJS loader. Side-effect imports are left alone.
 */
export async function rewriteBuiltinImports(name: string, code: string): Promise<string> {
  const { parseSync } = await import('rolldown/utils');
  // The parser lists dynamic imports without building the syntax tree, which takes seconds for the runtime. It is
  // therefore given a text of the same length in which each call of `require` is a dynamic import.
  const withImports = code.replaceAll(/(?<![\w$])__require\((?=["'])/g, 'import('.padEnd(REQUIRE.length));
  const { module } = parseSync(name, withImports, { lang: 'js', sourceType: 'module' });
  const edits: Edit[] = [];
  for (const { start, end, moduleRequest, entries } of module.staticImports) {
    if (!isBuiltin(moduleRequest.value) || entries.length === 0) continue;
    const bindings = entries.map(({ importName, localName }): Binding => {
      const isNamed = importName.kind === 'Name' && importName.name !== 'default';
      return { local: localName.value, imported: isNamed ? (importName.name ?? localName.value) : null };
    });
    edits.push({ start, end, text: declarations(loadExpression(moduleRequest.value), bindings) });
  }
  for (const { start, end, moduleRequest } of module.dynamicImports) {
    if (!code.startsWith(REQUIRE, start)) continue;
    const [, , id = ''] = /^(["'])([\w:/]+)\1\s*\)$/.exec(code.slice(moduleRequest.start, end)) ?? [];
    if (isBuiltin(id)) edits.push({ start, end, text: loadExpression(id) });
  }
  let [text, done] = ['', 0];
  for (const edit of edits.toSorted((a, b) => a.start - b.start)) {
    text += code.slice(done, edit.start) + edit.text;
    done = edit.end;
  }
  return text + code.slice(done);
}

/**
 * Does the same for CommonJS. An application's bundler can then turn the code into an ES module, which has no `require`
 * at run time.
 */
export function rewriteBuiltinRequires(code: string): string {
  return code.replaceAll(/(?<![\w$.])require\("([\w:/]+)"\)/g, (call, id: string) =>
    isBuiltin(id) ? `(${LOADER}?.("${id}") ?? ${call})` : call,
  );
}

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

interface Binding {
  readonly local: string;
  /** Null for a default or namespace import, both of which become the module object. */
  readonly imported: string | null;
}

function declarations(module: string, bindings: readonly Binding[]): string {
  const whole = bindings.filter(({ imported }) => imported === null).map(({ local }) => `const ${local} = ${module};`);
  const named = bindings
    .filter(({ imported }) => imported !== null)
    .map(({ local, imported }) => (local === imported ? local : `${imported}: ${local}`));
  return [...whole, ...(named.length === 0 ? [] : [`const { ${named.join(', ')} } = ${module};`])].join('\n');
}
