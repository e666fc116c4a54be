/** @file The reference lists the public members of a node, of a client, and of the objects that they hand out. */
import { join } from 'node:path';
import { SignatureKind, type Project, type Symbol, type Type } from 'typescript/sync';
import { expect, it } from 'vitest';
import { withProject } from '../compat/surface/compiler.ts';
import { isHidden, isOwn, isOwnObject } from './published-options.ts';
import { read, ROOT } from './source-files.ts';

const PAGES = [
  { page: 'node.md', library: 'packages/cli/src/library/host.ts', functions: ['createNode', 'serveNode'] },
  { page: 'client.md', library: 'packages/cli/src/library/client.ts', functions: ['connect'] },
];

/**
 * Lists `Type.member` for the results of these functions, and for whatever their members hold or return. Records
 * without a method are data, whose fields the type declarations describe.
 */
function publicMembers(project: Project, library: string, functions: readonly string[]): readonly string[] {
  const { checker, program } = project;
  const found = new Set<string>();
  const visited = new Set<number>();
  const typeOf = (symbol: Symbol): Type => checker.getTypeOfSymbol(symbol);
  const callsOf = (type: Type) => checker.getSignaturesOfType(type, SignatureKind.Call);

  function isPublic(member: Symbol): boolean {
    const declaration = member.declarations[0]?.resolve(project);
    return !/[#@]/.test(member.name) && isOwn(member) && (declaration === undefined || !isHidden(declaration));
  }

  function visit(type: Type): void {
    if (visited.has(type.id)) return;
    visited.add(type.id);
    if (type.isUnionType()) return type.getTypes().forEach(visit);
    if (type.isTypeReference()) checker.getTypeArguments(type).forEach(visit);
    if (!isOwnObject(type) || checker.isArrayLikeType(type)) return;
    for (const signature of callsOf(type)) visit(checker.getReturnTypeOfSignature(signature));
    const members = checker.getPropertiesOfType(type).filter(isPublic);
    const [name] = checker.typeToString(type).split('<');
    if (members.some((member) => callsOf(typeOf(member)).length > 0))
      for (const member of members) found.add(`${name}.${member.name}`);
    for (const member of members) visit(typeOf(member));
  }

  const exported = checker.getPropertiesOfType(typeOf(checker.getSymbolAtLocation(program.getSourceFile(library)!)!));
  for (const name of functions) visit(typeOf(exported.find((symbol) => symbol.name === name)!));
  return [...found].sort();
}

/** Lists `Type.member` for the names in the first column of each table, and the types in the heading above it. */
function documentedMembers(page: string): readonly string[] {
  const namesIn = (text: string): string[] => [...text.matchAll(/`(\w+)[^`]*`/g)].map(([, name]) => name!);
  const sections = page.split(/^#+ /m);
  return sections.flatMap((section) => {
    const members = [...section.matchAll(/^\| (`.*?) \|/gm)].flatMap(([, cell]) => namesIn(cell!));
    return namesIn(section.split('\n')[0]!).flatMap((type) => members.map((member) => `${type}.${member}`));
  });
}

it.each(PAGES)('$page lists exactly the public members', ({ page, library, functions }) => {
  const path = join(ROOT, library);
  const members = withProject([path], (project) => publicMembers(project, path, functions));
  const documented = documentedMembers(read(`packages/docs/reference/applications/${page}`));
  expect(members.length).toBeGreaterThan(40);
  expect(
    members.filter((member) => !documented.includes(member)),
    `Add a row for each to packages/docs/reference/applications/${page}, or mark it @internal`,
  ).toEqual([]);
  expect(
    documented.filter((member) => !members.includes(member)),
    'These members are not public',
  ).toEqual([]);
});
