import { nearestOf } from '@hypersync/base/options';
import type { ErrorObject } from 'ajv';

/** A readable description of one schema violation. `path` has the form `$.plugins[3].tarball.size`. */
export interface Problem {
  readonly path: string;
  readonly message: string;
  readonly fix: string;
}

/** Converts an ajv error to a path, a message and a fix. The ajv instance must have the `verbose` option. */
export function explainProblem(error: ErrorObject | undefined, root: unknown): Problem {
  if (error === undefined)
    return { path: '$', message: 'does not match the schema.', fix: 'Compare it with the schema.' };
  const path = pathText(error.instancePath, root);
  const params = error.params as Readonly<Record<string, unknown>>;
  if (error.propertyName !== undefined || error.keyword === 'propertyNames') {
    const name = quote(error.propertyName ?? params['propertyName']);
    return {
      path,
      message: `has the invalid key ${name}; expected ${describe(error.parentSchema)}.`,
      fix: `Correct the key ${name}, or remove it.`,
    };
  }
  switch (error.keyword) {
    case 'additionalProperties':
      return unknownKey(path, String(params['additionalProperty']), Object.keys(propertiesOf(error)));
    case 'required': {
      const key = String(params['missingProperty']);
      const wanted = (propertiesOf(error) as Record<string, unknown>)[key];
      return { path, message: `lacks the key "${key}".`, fix: `Add "${key}": ${describe(wanted)}.` };
    }
    case 'uniqueItems': {
      const places = `${String(params['j'])} and ${String(params['i'])}`;
      return { path, message: `contains a duplicate item at positions ${places}.`, fix: 'Remove one of the two.' };
    }
    default: {
      const allowed = describe(error.parentSchema);
      return { path, message: `is ${quote(error.data)}; expected ${allowed}.`, fix: `Set ${path} to ${allowed}.` };
    }
  }
}

function unknownKey(path: string, key: string, known: readonly string[]): Problem {
  const nearest = nearestOf(key, known);
  return {
    path,
    message: `has an unknown key ${quote(key)}${nearest === null ? '.' : `; did you mean "${nearest}"?`} Allowed: ${known.join(', ')}.`,
    fix: nearest === null ? `Remove ${quote(key)}.` : `Rename ${quote(key)} to "${nearest}", or remove it.`,
  };
}

function propertiesOf(error: ErrorObject): object {
  const properties: unknown = error.parentSchema?.['properties'];
  return typeof properties === 'object' && properties !== null ? properties : {};
}

const BOUNDS = [
  ['minimum', 'at least'],
  ['exclusiveMinimum', 'more than'],
  ['maximum', 'at most'],
  ['minLength', 'minimum length'],
  ['maxLength', 'maximum length'],
  ['minItems', 'minimum item count'],
  ['maxItems', 'maximum item count'],
  ['maxProperties', 'maximum key count'],
] as const;

/** Turns a description into a phrase for use inside a sentence. */
function asPhrase(description: string): string {
  return description.replace(/^(An?|The) /, (article) => article.toLowerCase()).replace(/\.$/, '');
}

/** Describes briefly what a schema accepts. A pattern is shown only if the schema has no description. */
function describe(schema: unknown): string {
  if (typeof schema !== 'object' || schema === null) return 'a value';
  const facts = schema as Readonly<Record<string, unknown>>;
  const description = typeof facts['description'] === 'string' ? asPhrase(facts['description']) : null;
  const remark = description === null ? '' : ` (${description})`;
  if ('const' in facts) return `${JSON.stringify(facts['const'])}${remark}`;
  if (Array.isArray(facts['enum'])) return `one of ${facts['enum'].map((value) => JSON.stringify(value)).join(', ')}`;
  if (typeof facts['pattern'] === 'string') return description ?? `text matching ${facts['pattern']}`;
  const types = ([facts['type'] ?? 'value'].flat() as string[]).map((type) => TYPE_WORDS[type] ?? type);
  const bounds = BOUNDS.filter(([key]) => key in facts).map(([key, words]) => `, ${words} ${String(facts[key])}`);
  return `${types.join(' or ')}${bounds.join('')}${remark}`;
}

const TYPE_WORDS: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  integer: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
  value: 'a value',
};

/** Converts a JSON pointer to the form `$.a[0].b`. Only indexes into actual arrays become `[n]`. */
function pathText(pointer: string, root: unknown): string {
  let text = '$';
  let at: unknown = root;
  for (const part of pointer.split('/').slice(1)) {
    const key = part.replaceAll('~1', '/').replaceAll('~0', '~');
    if (Array.isArray(at)) text += `[${key}]`;
    else text += /^[A-Za-z_][A-Za-z0-9_]*$/.test(key) ? `.${key}` : `[${JSON.stringify(key.slice(0, 80))}]`;
    at = typeof at === 'object' && at !== null ? (at as Record<string, unknown>)[key] : undefined;
  }
  return text;
}

/** Formats an untrusted value for terminals and logs: escapes control characters and truncates long values. */
function quote(value: unknown): string {
  if (Array.isArray(value)) return `a list of length ${value.length}`;
  if (typeof value === 'object' && value !== null) return 'an object';
  const text = JSON.stringify(value) ?? String(value);
  return text.length > 80 ? `${text.slice(0, 80)}...` : text;
}
