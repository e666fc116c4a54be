import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { generatedCode, SHIPPED_PROTO } from './protobuf.ts';

it('the code generated from the .proto files is up to date', () => {
  const generated = generatedCode();
  expect([...generated.keys()]).toContain(SHIPPED_PROTO);
  for (const [path, text] of generated)
    expect(readFileSync(path, 'utf8') === text, `run node test/clients/protobuf.ts for ${path}`).toBe(true);
});
