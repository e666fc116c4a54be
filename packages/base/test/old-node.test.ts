import { expect, it } from 'vitest';
import { ERRORS } from '../src/index.ts';
import { OLDEST_NODE, refuseOldNode } from '../src/old-node.ts';

it('the oldest supported Node.js matches engines in package.json', async () => {
  const { default: project } = await import('../../../package.json', { with: { type: 'json' } });
  expect(project.engines.node).toBe(`>=${OLDEST_NODE}`);
});

function refusal(node: string): { readonly code: number | null; readonly output: string } {
  let output = '';
  const stderr = { write: (text: string) => (output += text) };
  const code = refuseOldNode('hyper-install', { versions: { node }, execPath: '/usr/bin/node', stderr });
  return { code, output };
}

it.each(['18.19.0', '20.20.2', '24.21.0', '25.99.0'])(
  'rejects Node.js %s with the text of the error table',
  (version) => {
    const { code, output } = refusal(version);
    const { title, hint, exit } = ERRORS['HS-1601'];
    expect(code).toBe(exit);
    for (const words of [title, hint, `/usr/bin/node is version ${version}`, `Node.js ${OLDEST_NODE} or newer`])
      expect(output).toContain(words);
  },
);

it.each([`${OLDEST_NODE}.0`, '27.0.0', process.versions.node])('accepts Node.js %s silently', (version) => {
  expect(refusal(version)).toEqual({ code: null, output: '' });
});
