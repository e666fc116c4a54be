import type { NodeConfiguration } from '@hypersync/manifest';
import { expect, it } from 'vitest';
import { isApiGuarded } from '../src/configuration/check-start.ts';

const withTls = { apiAddress: '127.0.0.1:8000', apiTokens: null, tls: {} } as NodeConfiguration;

it('a node with TLS opens its loopback API to everyone only if the operator has set the address', () => {
  expect(isApiGuarded(withTls)).toBe(false);
  expect(isApiGuarded({ ...withTls, derived: ['api_address'] })).toBe(true);
});
