import { canonicalJson, toUtf8 } from '@hypersync/base';
import { OP_KINDS, type Capabilities, type Descriptor } from '@hypersync/interface';
import SCHEMA from '@hypersync/schemas/descriptor.schema.json' with { type: 'json' };
import { expect, expectTypeOf, it } from 'vitest';
import { descriptorProblem, readDescriptor, unknownFields } from '../src/builds/descriptor.ts';

const SPEC = { summary: 'Reads.', access: 'read', input: { properties: { cursor: {}, waitMs: {} } }, output: {} };
const HALF = { numerator: 1, denominator: 2 };
const THIRD = { numerator: 1, denominator: 3 };
const FLAGS = { leader: false, leases: false, learners: false, weights: false, evidence: false };
const VALID = {
  id: 'some',
  version: '1.0.0',
  interfaceVersion: '1.1.0',
  finality: 'none',
  guarantee: 'convergent',
  operations: ['put'],
  reads: ['eventual'],
  timing: 'asynchronous',
  authentication: 'channel',
  faults: { model: 'crash', safety: HALF, liveness: HALF, minNodes: 1 },
  cost: { normal: 'O(n)', worst: 'O(n)' },
  formats: { min: 1, max: 2 },
  formerSettings: { old: 'new', older: 'new', gone: null },
  limits: { keys: 10, stateBytes: { setting: 'maxBytes', default: 100 } },
  capabilities: {
    ...FLAGS,
    membership: 'epoch',
    stop: 'frontier',
    snapshot: 'state',
    keyed: { watch: true },
    continues: { fixedSettings: [] },
  },
  api: { 'log.read': { ...SPEC, follows: true, featureVersion: 4 } },
};
const read = (changes: object) => readDescriptor(toUtf8(JSON.stringify({ ...VALID, ...changes })), 'descriptor.json');
const capability = (fields: object) => ({ capabilities: { ...VALID.capabilities, ...fields } });
const faults = (fields: object) => ({ faults: { ...VALID.faults, ...fields } });
const operation = (fields: object) => ({ api: { op: { ...SPEC, ...fields } } });

it('a descriptor may declare keys, continued epochs and operations', () => {
  expect(read({}).descriptor).toEqual(VALID);
});

it.each([
  ['capabilities.keyed', capability({ keyed: true })],
  ['capabilities.exports', capability({ exports: false })],
  ['capabilities.continues.fixedSettings', capability({ continues: {} })],
  ['api', { api: { 'a/b': SPEC } }],
  ['api.op.access', operation({ access: 'watch' })],
  ['api.op.input', operation({ input: [] })],
  ['api.op.featureVersion', operation({ featureVersion: '4' })],
  ['api.op.follows', operation({ follows: true, access: 'write' })],
  ['limits.keys', { limits: { keys: 0 } }],
  ['limits.keys.default', { limits: { keys: { setting: 'maxKeys' } } }],
  ['operations', { operations: ['append'] }],
  ['faults', { faults: undefined }],
  ['guarantee', { guarantee: 'total-order', operations: ['append'] }],
])('an invalid %s is refused by name', (field, changes) => {
  expect(() => read(changes)).toThrow(`descriptor.json: ${field} `);
});

it.each([
  ['faults.model is missing. Add "model": one of "crash", "byzantine".', faults({ model: undefined })],
  ['faults.safety is missing', faults({ safety: undefined })],
  ['faults.safety.denominator is 0', faults({ safety: { numerator: 0, denominator: 0 } })],
  ['faults.liveness is 3/2', faults({ liveness: { numerator: 3, denominator: 2 } })],
  ['faults.minNodes is 0', faults({ minNodes: 0 })],
  ['finality is "soon"', { finality: 'soon' }],
  ['validity[0] is "sphere"', { validity: ['sphere'] }],
  ['cost.worst is missing', { cost: { normal: 'O(n)' } }],
  ['capabilities.transfer is false', capability({ transfer: false })],
  ['capabilities.continues.salvages is 1', capability({ continues: { fixedSettings: [], salvages: 1 } })],
  ['formats is a list', { formats: ['json'] }],
  ['formats.min is 0', { formats: { min: 0, max: 1 } }],
  ['formats.max is 1.5', { formats: { min: 1, max: 1.5 } }],
  ['formats.max is 1; expected at least formats.min', { formats: { min: 2, max: 1 } }],
  ['formerSettings.a is "a", which is a former name', { formerSettings: { a: 'a' } }],
  ['formerSettings.a is "b", which is a former name', { formerSettings: { a: 'b', b: null } }],
  ['formerSettings["a-b"] is 1', { formerSettings: { 'a-b': 1 } }],
])('an author learns that %s, although a host loads the plugin', (message, changes) => {
  expect(descriptorProblem({ ...VALID, ...changes })?.message).toContain(message);
  expect(descriptorProblem(read(changes).descriptor)).toBeNull();
});

it('a host gives the smallest descriptor of earlier releases one reading, and compares it as it was signed', () => {
  const { cost: _cost, ...rest } = VALID;
  const signed = { ...rest, faults: { minNodes: 2 }, capabilities: { snapshot: 'state' } };
  const { descriptor, canonical } = readDescriptor(toUtf8(JSON.stringify(signed)), 'descriptor.json');
  expect(descriptor.faults).toEqual({ model: 'byzantine', safety: THIRD, liveness: THIRD, minNodes: 2 });
  expect(descriptor.capabilities).toEqual({ ...FLAGS, membership: 'epoch', snapshot: 'state', stop: 'frontier' });
  expect(canonical).toBe(canonicalJson(signed));
});

it('unknown fields are valid at every level, and are listed with the names that they resemble', () => {
  const { descriptor } = read({
    format: 2,
    ...faults({ colour: 1 }),
    ...operation({ folows: true }),
    limits: { keys: { setting: 'maxKeys', default: 1, unit: 'k' } },
  });
  expect(unknownFields(descriptor)).toEqual([
    { field: 'faults.colour', nearest: null },
    { field: 'limits.keys.unit', nearest: null },
    { field: 'api.op.folows', nearest: 'follows' },
    { field: 'format', nearest: 'formats' },
  ]);
});

it('the schema names the same fields, guarantees and operations as the interface', () => {
  const { guarantee, operations } = SCHEMA.properties;
  expectTypeOf<keyof typeof SCHEMA.properties>().toEqualTypeOf<keyof Descriptor>();
  expectTypeOf<keyof typeof SCHEMA.properties.capabilities.properties>().toEqualTypeOf<keyof Capabilities>();
  expect(guarantee.enum).toEqual(Object.keys(OP_KINDS));
  expect(new Set(operations.items.enum)).toEqual(new Set(Object.values(OP_KINDS).flat()));
});
