import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const PACKAGES = fileURLToPath(new URL('../../..', import.meta.url));
const read = (path: string): string => readFileSync(PACKAGES + path, 'utf8');
const matches = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1]!);

it('the quick reference lists exactly the messages that agents and the forge log', () => {
  const files = globSync(['services/federation/src/!(generated|view)/**/*.ts', 'cli/src/commands/federation/*.ts'], {
    cwd: PACKAGES,
  });
  // A message is the sentence that follows a level.
  const logged = files.flatMap((path) => matches(read(path), /'(?:debug|info|warn|error)',\s+['"]([A-Z].*?\.)['"]/g));
  const [, section = ''] = read('docs/federation/quick-reference.md').split('## Log messages');
  expect(logged).toContain('Promoted to leader.');
  expect(matches(section, /^\| `(.+?)` \|/gm).sort()).toEqual([...new Set(logged)].sort());
});
