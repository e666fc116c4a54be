/** @file Lists the names in the libraries of a built package. */
import { posix } from 'node:path';
import { parseSync, type ESTree } from 'rolldown/utils';

/** The libraries of a package: the text of each file by its path, and the `exports` field of its `package.json`. */
export interface PublishedPackage {
  readonly name: string;
  readonly files: ReadonlyMap<string, string>;
  readonly exports: Readonly<Record<string, string | { readonly types: string; readonly default: string }>>;
}

type Statements = readonly (ESTree.Directive | ESTree.Statement)[];

const MEMBERS = new Set([
  'TSPropertySignature',
  'TSMethodSignature',
  'PropertyDefinition',
  'MethodDefinition',
  'TSAbstractPropertyDefinition',
  'TSAbstractMethodDefinition',
]);

/**
 * Lists each export of an entry point as `@hypersync/client: connect`, and each declaration and member in the type
 * declarations as `Client` and `Client.close`. Those have no path, so that moving a declaration adds no name.
 */
export function publishedNames({ name, files, exports }: PublishedPackage): readonly string[] {
  const entries = Object.entries(exports).flatMap(([subpath, target]) =>
    typeof target === 'string' ? [] : [target.types, target.default].map((path) => [subpath, posix.normalize(path)]),
  );
  const modules = new Map<string, Statements>();
  for (const [path, text] of files) {
    if (!path.endsWith('.d.ts') && !entries.some(([, entry]) => entry === path)) continue;
    const { program, errors } = parseSync(path, text);
    if (errors.length > 0) throw new Error(`${name}/${path} does not parse: ${errors[0]!.message}`);
    modules.set(path, program.body);
    for (const one of program.body) {
      if (one.type === 'TSModuleDeclaration' && one.id.type === 'Literal') modules.set(one.id.value, one.body!.body);
    }
  }

  const declarations = [...modules].flatMap(([path, statements]) => (path.endsWith('.mjs') ? [] : statements));
  return [
    ...entries.flatMap(([subpath, path]) =>
      exportsOf(path!, modules).map((one) => `${posix.join(name, subpath!)}: ${one}`),
    ),
    ...declarations.flatMap((statement) => [...namesIn(statement, [])]),
  ];
}

function exportsOf(module: string, modules: ReadonlyMap<string, Statements>): readonly string[] {
  const statements = modules.get(module);
  // The module belongs to another package, which lists its own names.
  if (statements === undefined) return [`* from ${module}`];
  return statements.flatMap((statement) => {
    if (statement.type === 'ExportDefaultDeclaration') return 'default';
    if (statement.type === 'ExportNamedDeclaration') {
      const declared = [...namesIn(statement.declaration, [])].filter((one) => !one.includes('.'));
      return [...declared, ...statement.specifiers.flatMap(({ exported }) => nameOf(exported) ?? [])];
    }
    if (statement.type !== 'ExportAllDeclaration') return [];
    if (statement.exported !== null) return nameOf(statement.exported) ?? [];
    const { value } = statement.source;
    const target = value.startsWith('.') ? posix.join(posix.dirname(module), value.replace(/\.js$/, '.d.ts')) : value;
    return exportsOf(target, modules);
  });
}

/** Yields the dotted path of every declaration and member in a syntax tree. */
function* namesIn(tree: unknown, parents: readonly string[]): Iterable<string> {
  if (typeof tree !== 'object' || tree === null) return;
  const {
    type = '',
    id,
    key,
  } = tree as { readonly type?: string; readonly id?: ESTree.Node; readonly key?: ESTree.Node };
  // The statements of an ambient module are listed as a module of their own.
  if (type === 'TSModuleDeclaration' && id?.type === 'Literal') return;
  const own = nameOf(MEMBERS.has(type) ? key : id);
  const path = own === null ? parents : [...parents, own];
  if (own !== null) yield path.join('.');
  for (const child of Object.values(tree)) yield* namesIn(child, path);
}

function nameOf(node: ESTree.Node | null | undefined): string | null {
  if (node?.type === 'Identifier') return node.name;
  if (node?.type === 'Literal') return String(node.value);
  return node?.type === 'MemberExpression' ? `[${nameOf(node.object)} ${nameOf(node.property)}]` : null;
}
