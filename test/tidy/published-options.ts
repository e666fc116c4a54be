/** @file Asks the compiler which published functions, constructors and methods take an object of options. */
import { globSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Node } from 'typescript/ast';
import { SignatureKind, SymbolFlags } from 'typescript/sync';
import type { Project, Signature, Symbol, Type } from 'typescript/sync';
import { readSourcePackage } from '../../packages/delivery/publisher/src/build/bundle.ts';
import { findSdkSources } from '../../packages/delivery/publisher/src/build/sdk-sources.ts';
import { ROOT } from './source-files.ts';

/** A parameter of a published function that takes options. */
export interface OptionsParameter {
  /** How a program reaches the function, such as `createNode().start().stop`. */
  readonly path: string;
  readonly name: string;
  readonly typeName: string;
  readonly declaration: Node & { readonly body?: Node };
}

/** Generic types can expand without end. */
const MAX_DEPTH = 8;
/** An object counts as options if a property may be left out, or if the parameter or its type is named like this. */
const NAMED_AS_OPTIONS = /options|config|limits|settings/i;

/** Returns the source file of every entry point of the runtime, the plugins and the SDK. */
export function publishedEntryPoints(): readonly string[] {
  const libraries = globSync('packages/{cli,mechanisms/*/}', { cwd: ROOT }).flatMap((path) => {
    const exports = Object.entries(readSourcePackage(join(ROOT, path)).exports ?? {});
    return exports.filter(([name]) => name !== '.').map(([, file]) => join(ROOT, path, file));
  });
  return [...libraries, ...findSdkSources(join(ROOT, '.')).flatMap(({ exports }) => [...exports.values()])];
}

/** Lists the options of all functions that a program can reach from the exports, also through results. */
export function optionsParameters(project: Project, entryPoints: readonly string[]): readonly OptionsParameter[] {
  const { checker, program } = project;
  const found: OptionsParameter[] = [];
  const visitedTypes = new Set<number>();
  const visitedDeclarations = new Set<string>();

  function isOptions(type: Type, name: string): boolean {
    if (type.isUnionType()) return type.getTypes().some((one) => isOptions(one, name));
    if (!isOwnObject(type) || checker.isArrayLikeType(type)) return false;
    const properties = checker.getPropertiesOfType(type);
    const isInstance = properties.some((property) => property.name.includes('#'));
    const hasOptional = properties.some(({ flags }) => flags & SymbolFlags.Optional);
    return properties.length > 0 && !isInstance && (hasOptional || NAMED_AS_OPTIONS.test(name));
  }

  function visitSignature(signature: Signature, path: string, depth: number): void {
    const declaration = signature.declaration?.resolve(project);
    if (declaration === undefined || isHidden(declaration)) return;
    const file = relative(ROOT, declaration.getSourceFile().fileName);
    if (!visitedDeclarations.has(`${file}:${declaration.pos}`) && !file.includes('node_modules/')) {
      visitedDeclarations.add(`${file}:${declaration.pos}`);
      for (const parameter of signature.getParameters()) {
        const type = checker.getTypeOfSymbol(parameter);
        const typeName = checker.typeToString(type).replace(/ \| (undefined|null)$/, '');
        const { name } = parameter;
        if (isOptions(type, `${name} ${typeName}`)) found.push({ path, name, typeName, declaration });
      }
    }
    visit(checker.getReturnTypeOfSignature(signature), `${path}()`, depth + 1);
  }

  function visit(type: Type, path: string, depth: number): void {
    if (depth > MAX_DEPTH || visitedTypes.has(type.id)) return;
    visitedTypes.add(type.id);
    if (type.isUnionType()) for (const one of type.getTypes()) visit(one, path, depth);
    else if (isOwnObject(type)) {
      for (const kind of [SignatureKind.Call, SignatureKind.Construct])
        for (const signature of checker.getSignaturesOfType(type, kind)) visitSignature(signature, path, depth);
      for (const property of checker.getPropertiesOfType(type)) {
        if (/[#@]/.test(property.name) || property.name === 'prototype' || !isOwn(property)) continue;
        const declaration = property.declarations[0]?.resolve(project);
        if (declaration !== undefined && isHidden(declaration)) continue;
        visit(checker.getTypeOfSymbol(property), path === '' ? property.name : `${path}.${property.name}`, depth + 1);
      }
    } else if (type.isTypeReference()) for (const one of checker.getTypeArguments(type)) visit(one, path, depth);
  }

  for (const file of entryPoints)
    visit(checker.getTypeOfSymbol(checker.getSymbolAtLocation(program.getSourceFile(file)!)!), '', 0);
  return found;
}

export function isOwn({ declarations }: Symbol): boolean {
  return declarations.length === 0 || declarations.some(({ path }) => !path.includes('/node_modules/'));
}

/** Whether a type is an object, other than a class or an interface of the language or a dependency. */
export function isOwnObject(type: Type): boolean {
  if (type.isIntersectionType()) return !type.getTypes().some((part) => part.isIntrinsicType());
  const symbol = type.getSymbol();
  const isForeign =
    symbol !== undefined && symbol.flags & (SymbolFlags.Class | SymbolFlags.Interface) && !isOwn(symbol);
  return type.isObjectType() && !isForeign;
}

export function isHidden(declaration: Node): boolean {
  const { text } = declaration.getSourceFile();
  const start = declaration.getStart();
  const isTagged = text.slice(declaration.pos, start).includes('@internal');
  return isTagged || text.startsWith('private ', start) || text.startsWith('protected ', start);
}
