/** @file Reads and describes the fields of a mechanism's own operation, according to its JSON Schema. */
import { checkNumbers, toUtf8, type JsonObject, type JsonValue } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { usageError } from '../../context.ts';
import { oneLine } from '../../escape.ts';

/** Parses `field=value`, whose value is text if the schema allows that and otherwise JSON, and `field:=JSON`. */
export function parseFields(schema: JsonObject, args: readonly string[]): JsonObject {
  const known = fieldsOf(schema);
  const input = new Map<string, JsonValue>();
  for (const arg of args) {
    const [, name, operator, text = ''] = /^([^=]+?)(:?=)(.*)$/s.exec(arg) ?? [];
    if (name === undefined) throw usageError(`${JSON.stringify(arg)} does not have the form field=value.`);
    if (input.has(name)) throw usageError(`The field ${name} is given twice.`);
    const types = operator === '=' ? typesOf(known.get(name) ?? {}) : ['JSON'];
    const isText = types.length === 0 || types.includes('string');
    input.set(name, isText ? text : parseValue(name, text, types));
  }
  return Object.fromEntries(input);
}

/** Returns a row for each field: its name, its types, whether it is optional, and its description. */
export function describeFields(schema: JsonObject): string[][] {
  const { required } = schema;
  return [...fieldsOf(schema)].map(([name, field]) => {
    const { description, enum: choices } = field;
    const types = Array.isArray(choices) ? choices.map(String) : typesOf(field);
    const need = Array.isArray(required) && required.includes(name) ? '' : 'optional';
    return [name, types.join('|') || 'any', need, typeof description === 'string' ? description : ''].map(oneLine);
  });
}

function fieldsOf({ properties }: JsonObject): ReadonlyMap<string, JsonObject> {
  const fields = isObject(properties) ? Object.entries(properties) : [];
  return new Map(fields.map(([name, field]) => [name, isObject(field) ? field : {}]));
}

function typesOf({ type, enum: choices }: JsonObject): readonly string[] {
  if (type === undefined && Array.isArray(choices)) return [...new Set(choices.map((choice) => typeof choice))];
  return [type].flat().filter((name) => typeof name === 'string');
}

function parseValue(name: string, text: string, types: readonly string[]): JsonValue {
  try {
    const value = JSON.parse(text) as JsonValue;
    checkNumbers(toUtf8(text), `The field ${name}`);
    return value;
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) throw thrown;
    throw usageError(
      `The field ${name} takes a value of the type ${types.join(' or ')}, and ${JSON.stringify(text)} is none.`,
      `Write it as JSON, such as 5, true or '["a","b"]'.`,
    );
  }
}
