/**
 * @file Compiles `schemas/` into the validator modules in `generated/` with ajv, because compiling at run time would
 * slow down every start of the installer.
 */
import { Ajv2020, type AnySchemaObject } from 'ajv/dist/2020.js';
import standalone from 'ajv/dist/standalone/index.js';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

const MANIFEST = 'packages/delivery/manifest/src/generated';
/** The validators of settings belong to the package that reads them. */
const SETTINGS = 'packages/runtime/settings/src/generated';

const SUFFIX = '.schema.json';

/** The schemas that the installer and host need at every start. They get their own module to keep startup fast. */
const INSTALLATION = new Set([
  'evidence-policy',
  'lock',
  'release-index',
  'release-page',
  'revocations',
  'signed-evidence',
  'signer-policy',
  'successor-index',
  'successor-shard',
  'tier-manifest',
]);
/** The schema of the node configuration file. */
const NODE = new Set(['node-configuration']);
/** The schema of `bridge.runtime.yaml`, which only the federation commands load. */
const FEDERATION = new Set(['federation-configuration']);
/** The schema of the access policy, which only a node that has one loads. */
const ACCESS = new Set(['access-policy']);
/** The schema of a plugin's descriptor, which a node needs at every start and the installer never. */
const DESCRIPTOR = 'descriptor';

/** Reads the schemas of input documents, or of program output (`output-*`), keyed by name. */
export function readSchemas(which: 'input' | 'output' = 'input'): ReadonlyMap<string, AnySchemaObject> {
  const require = createRequire(import.meta.url);
  const directory = dirname(require.resolve('@hypersync/schemas/lock.schema.json'));
  const names = readdirSync(directory)
    .filter((name) => name.endsWith(SUFFIX) && name.startsWith('output-') === (which === 'output'))
    .sort();
  const read = (name: string): AnySchemaObject =>
    JSON.parse(readFileSync(join(directory, name), 'utf8')) as AnySchemaObject;
  return new Map(names.map((name) => [name.slice(0, -SUFFIX.length), read(name)]));
}

/** Creates an ajv instance with the generator's options. Tests use it to compile the same schemas at run time. */
export function createAjv(schemas: ReadonlyMap<string, AnySchemaObject>): Ajv2020 {
  return new Ajv2020({
    strict: true,
    allowUnionTypes: true,
    // Error messages are built from the value and schema that verbose errors include.
    verbose: true,
    // Count lengths in UTF-16 units, so that the generated code imports no helper module.
    unicode: false,
    logger: false,
    // One function per $ref instead of a copy per use.
    inlineRefs: false,
    // Defaults are defined only in the schema, where editors and the docs also read them.
    useDefaults: true,
    schemas: [...schemas.values()],
    code: { source: true, esm: true, lines: true },
  });
}

/** Returns the generated modules by their paths from the root of the checkout. */
export function generateValidators(): ReadonlyMap<string, string> {
  const schemas = readSchemas();
  const ajv = createAjv(schemas);
  const names = [...schemas.keys()];
  const module = (constant: string, chosen: readonly string[]): string => {
    const ids = Object.fromEntries(chosen.map((name, i) => [`schema_${i}`, String(schemas.get(name)?.$id)]));
    const code = standalone.default(ajv, ids);
    if (code.includes('require('))
      throw new TypeError('a schema uses a keyword whose validator imports a helper; write it another way');
    const functions = new Map(
      [...code.matchAll(/^.*?export const schema_(\d+) = (\w+);/gm)].map((match) => [Number(match[1]), match[2]]),
    );
    const table = chosen.map((name, i) => `'${name}': ${functions.get(i)}`).join(', ');
    const body = code.replaceAll(/export const schema_\d+ = \w+;/g, '').replace('"use strict";', '');
    return `// Generated from schemas/ by compile-validators.ts; do not edit.\nexport const ${constant} = (() => {${body}\nreturn { ${table} };\n})();\n`;
  };
  const own = names.filter((name) => INSTALLATION.has(name));
  const node = names.filter((name) => NODE.has(name));
  const federation = names.filter((name) => FEDERATION.has(name));
  const access = names.filter((name) => ACCESS.has(name));
  const others = names.filter((name) => ![...own, ...node, ...federation, ...access, DESCRIPTOR].includes(name));
  return new Map([
    [`${MANIFEST}/installation-validators.mjs`, module('INSTALLATION_VALIDATORS', own)],
    [`${SETTINGS}/node-validators.mjs`, module('NODE_VALIDATORS', node)],
    [`${SETTINGS}/federation-validators.mjs`, module('FEDERATION_VALIDATORS', federation)],
    [`${SETTINGS}/access-validators.mjs`, module('ACCESS_VALIDATORS', access)],
    [`${MANIFEST}/descriptor-validators.mjs`, module('DESCRIPTOR_VALIDATORS', [DESCRIPTOR])],
    [`${MANIFEST}/vendor-validators.mjs`, module('VENDOR_VALIDATORS', others)],
  ]);
}
