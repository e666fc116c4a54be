import { TIERS } from '@hypersync/manifest';
import type { Schema } from './operation.ts';

/** Shorthands for common schemas. */
export const text = (description: string): Schema => ({ type: 'string', description });
export const flag = (description: string): Schema => ({ type: 'boolean', description });
export const count = (description: string): Schema => ({ type: 'integer', minimum: 0, description });
export const amount = (description: string): Schema => ({ type: 'number', description });
export const list = (items: Schema, description: string): Schema => ({ type: 'array', items, description });
export const choice = (values: readonly string[], description: string): Schema => ({
  type: 'string',
  enum: values,
  description,
});
export const moment = (description: string): Schema => ({ type: 'string', format: 'date-time', description });
export const ref = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });
/** Makes a schema nullable. Its description should say what null means. */
export const orNull = (schema: Schema): Schema => ({
  ...schema,
  type: [schema['type'], 'null'].flat(),
  ...('enum' in schema && { enum: [schema['enum'], null].flat() }),
});
export const refOrNull = (name: string, description: string): Schema => ({
  oneOf: [ref(name), { type: 'null' }],
  description,
});
export const table = (values: Schema, description: string): Schema => ({
  type: 'object',
  additionalProperties: values,
  description,
});

/** A closed object schema. Every property is required unless `optional` lists it. */
export function object(
  description: string,
  properties: Readonly<Record<string, Schema>>,
  optional: readonly string[] = [],
): Schema {
  const required = Object.keys(properties).filter((name) => !optional.includes(name));
  const needed = required.length === 0 ? {} : { required };
  return { type: 'object', description, properties, ...needed, additionalProperties: false };
}

export const GUARANTEE = choice(
  ['total-order', 'register', 'causal', 'convergent', 'approximate'],
  'The consistency guarantee of the mechanism.',
);
export const TIER = choice(TIERS, 'Tier ID.');
/** A mechanism's configuration, as in configuration files. */
export const CONFIG = table({ type: ['string', 'number', 'boolean'] }, 'Configuration of the mechanism.');
