/** @file Reads and checks single files of a `manifests/` directory. */
import { codes, decodeUserText, HyperSyncError, LIMITS, parseJson, toUtf8, type JsonValue } from '@hypersync/base';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasSystemCode } from '@hypersync/base/system-error';
import { parseYaml, type YamlLimits } from '@hypersync/document-parser';
import type { Documents, SchemaId } from '../documents.ts';
import { validateDocument } from '../validate.ts';

/** Parses a file and validates it against a schema. */
export function readSource<S extends SchemaId>(directory: string, file: string, schema: S): Documents[S] {
  const source = join(directory, file);
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(source);
  } catch (cause) {
    if (!hasSystemCode(cause, 'ENOENT')) throw unreadable(source, cause);
    throw new HyperSyncError(codes.manifestMisplaced, `${source} is missing.`, { cause, details: { source } });
  }
  const limits = { maxBytes: LIMITS.manifestBytes, maxDepth: LIMITS.manifestDepth, source };
  const value = file.endsWith('.json')
    ? parseJson(toUtf8(decodeUserText(bytes, source)), limits)
    : parseYamlCached(file, bytes, limits);
  validateDocument(schema, value, source);
  return value as unknown as Documents[S];
}

/** The latest content of each YAML file, by its path within the catalog. Parsing takes most of the time of a load. */
const parsedFiles = new Map<string, { readonly bytes: Uint8Array; readonly value: JsonValue }>();

/** Parses a file unless its bytes are the same as the last time. The caller gets its own copy. */
function parseYamlCached(file: string, bytes: Uint8Array, limits: YamlLimits): JsonValue {
  const last = parsedFiles.get(file);
  const isUnchanged = last !== undefined && Buffer.compare(last.bytes, bytes) === 0;
  const value = isUnchanged ? last.value : parseYaml(bytes, limits);
  parsedFiles.set(file, { bytes, value });
  return structuredClone(value);
}

/** Requires each file to be named for an ID, so that a misspelled name is not silently ignored. */
export function checkFolder(folder: string, ids: readonly string[]): void {
  let names: string[];
  try {
    // Editors leave swap and backup files beside the file that they edit.
    names = readdirSync(folder).filter((name) => !/^[.#]|~$/.test(name));
  } catch (cause) {
    throw unreadable(folder, cause);
  }
  for (const name of names.sort()) {
    if (!ids.includes(name.replace(/\.yaml$/, '')) || !name.endsWith('.yaml')) {
      throw new HyperSyncError(codes.manifestMisplaced, `${join(folder, name)}: the file name matches no known ID.`, {
        hint: `Rename or remove the file. The expected files are ${ids.map((id) => `${id}.yaml`).join(', ')}.`,
        details: { source: join(folder, name) },
      });
    }
  }
}

/** Requires the ID inside a file to be the one in its name. */
export function checkNamed(source: string, path: string, found: string, expected: string): void {
  if (found !== expected) {
    throw contradiction(
      source,
      `${path} is "${found}", but the file is named for "${expected}".`,
      `Set ${path} to "${expected}", or rename the file.`,
      path,
    );
  }
}

/** Returns HS-1106 for a file and, if it is given, the path of the offending value. */
export function contradiction(source: string, message: string, hint: string, path?: string): HyperSyncError {
  return new HyperSyncError(codes.manifestsInconsistent, `${source}: ${message}`, {
    hint,
    details: { source, ...(path && { path }) },
  });
}

function unreadable(source: string, cause: unknown): HyperSyncError {
  return new HyperSyncError(codes.fileUnreadable, `Cannot read ${source}: ${(cause as Error).message}`, {
    cause,
    details: { source },
  });
}
