import { toUtf8 } from '@hypersync/base';
import { expect, it } from 'vitest';
import { readDescriptor } from '../src/builds/descriptor.ts';

const SPEC = { summary: 'Reads.', access: 'read', input: { properties: { cursor: {}, waitMs: {} } }, output: {} };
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
  faults: { minNodes: 1 },
  capabilities: { snapshot: 'state', keyed: { watch: true }, continues: { fixedSettings: [] } },
  api: { 'log.read': { ...SPEC, follows: true, featureVersion: 4 } },
};
const read = (changes: object) => readDescriptor(toUtf8(JSON.stringify({ ...VALID, ...changes })), 'descriptor.json');
const capability = (fields: object) => ({ capabilities: { ...VALID.capabilities, ...fields } });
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
  ['guarantee', { guarantee: 'total-order', operations: ['append'] }],
])('an invalid %s is refused by name', (field, changes) => {
  expect(() => read(changes)).toThrow(`descriptor.json: ${field} `);
});
