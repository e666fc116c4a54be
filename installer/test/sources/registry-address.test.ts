import { createFakeVendor } from '@hypersync/testkit';
import { describe, expect, it } from 'vitest';
import { Host } from '../fixture.ts';

const vendor = await createFakeVendor();

describe.each(['text', 'json', 'ndjson'])('with --output %s', (output) => {
  it.each([
    'Marzipan',
    'Marzipan#Nougat',
    'Marzipan/Nougat',
    'Marzipan?Nougat',
    'Marzipan@Nougat/#?',
    '#Marzipan',
    '/Marzipan',
    '?Marzipan',
    '4711#Marzipan',
    '4711/Marzipan',
    '4711?Marzipan',
  ])('the password %s in --registry is refused and never printed', async (password) => {
    const host = new Host(vendor);
    const options = ['--registry', `https://ops:${password}@mirror.test/npm`, '--output', output, '--verbose'];
    for (const command of [[], ['plan'], ['plan', '--offline', '/media/core.tar']]) {
      const printed = JSON.stringify(await host.run(...command, '--tier', 'core', ...options));
      expect(printed).toContain('HS-1405');
      expect(printed).not.toMatch(/Marzipan|Nougat|4711/);
    }
    expect(host.opened).toEqual([]);
  });
});

it('accepts an @ in the path of a registry, as in a view of an Azure Artifacts feed', async () => {
  const registry = 'https://mirror.test:8443/_packaging/feed@Release/npm/registry';
  expect(await new Host(vendor).run('plan', '--tier', 'core', '--registry', registry)).toMatchObject({ code: 0 });
});
