import { expect, it } from 'vitest';
import { MemoryDisk } from '../src/index.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function disk(change: (disk: MemoryDisk) => void = () => {}): MemoryDisk {
  const made = new MemoryDisk();
  made.makeDirectory('/a', 0o755);
  made.writeFile('/a/one', bytes('1'), 0o644);
  made.makeLink('one', '/a/link');
  change(made);
  return made;
}

it.each<[string, (disk: MemoryDisk) => void]>([
  ['another byte', (one) => (one.remove('/a/one'), one.writeFile('/a/one', bytes('2'), 0o644))],
  ['another mode', (one) => (one.remove('/a/one'), one.writeFile('/a/one', bytes('1'), 0o600))],
  ['another mode of a folder', (one) => one.changeMode('/a', 0o700)],
  ['another name', (one) => one.rename('/a/one', '/a/two')],
  ['another target', (one) => (one.remove('/a/link'), one.makeLink('two', '/a/link'))],
  ['an empty folder', (one) => one.makeDirectory('/b', 0o755)],
])('a memory disk has a different fingerprint with %s', (_, change) => {
  expect(disk(change).fingerprint()).not.toBe(disk().fingerprint());
});

it('memory disks with equal contents have equal fingerprints', async () => {
  const synced = disk();
  await synced.sync(['/', '/a', '/a/one']);
  expect(synced.fingerprint()).toBe(disk().clone().fingerprint());
});
