import { expect, it } from 'vitest';
import { AUDIT_EVENTS } from '../../packages/runtime/host/src/audit/catalogue.ts';
import { filesBelow, read } from './source-files.ts';

const matchesIn = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, found]) => found!);

/** The events whose names do not appear in a call to the audit log. */
function describedEvents(): readonly string[] {
  const descriptions = filesBelow('packages/runtime/host/src', (path) => path.endsWith('.ts'))
    .map(read)
    .filter((text) => text.includes('EventDescription'));
  const listeners = /logRefusals\(\{ (.*?) \}/.exec(read('packages/runtime/server/src/server.ts'))![1]!;
  return [
    ...matchesIn(descriptions.join('\n'), /\bid: '([a-z-]+\.[a-z.-]+)'/g),
    ...listeners.split(', ').map((listener) => `${listener.split(':')[0]}.refused`),
  ];
}

it('lists every emitted event in the catalogue', () => {
  const unlisted = describedEvents().filter((id) => !Object.hasOwn(AUDIT_EVENTS, id));
  // Changes of connections and of health are logged, but not audited.
  expect(unlisted.toSorted()).toEqual([
    'disk.slow',
    'disk.space-low',
    'disk.space-recovered',
    'node.recovered',
    'node.unready',
    'peer.awaited',
    'peer.connected',
    'peer.lost',
  ]);
});

it('lists every event that is named in a call to the audit log', () => {
  const source = filesBelow('packages', (path) => /\/src\/.*\.ts$/.test(path)).map(read);
  const named = matchesIn(source.join('\n'), /\bby(?:: [^,]+)?,\s+event: '([^']+)'/g);
  expect(named.length).toBeGreaterThan(20);
  expect(named.filter((id) => !Object.hasOwn(AUDIT_EVENTS, id))).toEqual([]);
});

it('lists no event that is never emitted', () => {
  const isSource = (path: string): boolean => /\/src\/.*\.ts$/.test(path) && !path.endsWith('audit/catalogue.ts');
  const [source, described] = [filesBelow('packages', isSource).map(read).join('\n'), describedEvents()];
  expect(Object.keys(AUDIT_EVENTS).filter((id) => !source.includes(`'${id}'`) && !described.includes(id))).toEqual([]);
});

it('names only tests that exist on the page of audit controls', () => {
  const page = read('packages/docs/reference/audit-controls.md');
  const named = [...page.matchAll(/\[([^\]]+)\]\(([^)]+\.test\.ts)\)/g)];
  expect(named.length).toBeGreaterThan(20);
  const stale = named.filter(([, title, path]) => !read(`packages/docs/reference/${path}`).includes(`it('${title}'`));
  expect(stale.map(([link]) => link)).toEqual([]);
});
