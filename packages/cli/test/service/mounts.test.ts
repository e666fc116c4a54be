import { symlinkSync } from 'node:fs';
import { codes } from '@hypersync/base';
import { beforeEach, expect, it } from 'vitest';
import { checkMounted, recordMounts, type MountCheck } from '../../src/service/mounts.ts';
import { FakeSystem } from './fake-system.ts';

const NOT_MOUNTED = expect.objectContaining({ code: codes.notMounted });
let system: FakeSystem;
let data: string;
let check: MountCheck;

/** Writes the mount table: the root file system, and these lines of device, root and mount point on it. */
function mount(...lines: readonly string[]): void {
  system.write('/proc/self/mountinfo', ['1 0 8:1 / /', ...lines.map((line, i) => `${i + 2} 1 ${line}`)].join('\n'));
}

const escaped = (path: string): string => path.replaceAll(' ', '\\040');

beforeEach(() => {
  system = new FakeSystem();
  data = system.folder('/my disk/n1');
  check = { directories: [data], record: `${system.root}/n1.mounts.json`, systemRoot: system.root };
  mount();
});

it.each([
  ['/etc/fstab', (point: string) => `# A comment\n/dev/sdb ${escaped(point)} ext4 nofail 0 2\n`],
  ['/etc/systemd/system/disk.mount', (point: string) => `[Mount]\nWhere=${point}\n`],
])('an empty directory needs the mount that %s names', (file, text) => {
  system.write(file, text(`${system.root}/my disk`));
  expect(() => checkMounted(check)).toThrow(NOT_MOUNTED);
  mount(`8:16 / ${escaped(system.root)}/my\\040disk`);
  expect(() => checkMounted(check)).not.toThrow();
});

it("the sandbox's mount of a directory onto itself is not the missing file system", () => {
  system.write('/etc/fstab', `/dev/sdb ${escaped(data)} ext4 nofail`);
  mount(`8:1 ${escaped(data)} ${escaped(data)}`);
  expect(() => checkMounted(check)).toThrow(NOT_MOUNTED);
  mount(`8:1 /elsewhere ${escaped(data)}`);
  expect(() => checkMounted(check)).not.toThrow();
});

it('a link to a directory on a missing mount needs that mount', () => {
  symlinkSync('mnt/disk/keys', `${system.root}/keys`);
  system.write('/etc/fstab', `/dev/sdb ${system.root}/mnt/disk ext4 nofail`);
  expect(() => checkMounted({ ...check, directories: [`${system.root}/keys`] })).toThrow(NOT_MOUNTED);
});

it('an entry for another path, or one that a node with data has never used, does not matter', () => {
  system.write('/etc/fstab', `/dev/sdb ${system.root}/my ext4 nofail\n/dev/sdc none swap sw`);
  expect(() => checkMounted(check)).not.toThrow();
  system.write('/etc/fstab', `/dev/sdb ${escaped(data)} ext4 nofail`);
  system.folder('/my disk/n1/epochs');
  expect(() => checkMounted(check)).not.toThrow();
});

it('a mount of the last start is needed again, whatever lies below it, and may be a new disk', () => {
  mount(`8:16 / ${escaped(data)}`);
  recordMounts(check);
  mount();
  system.folder('/my disk/n1/epochs');
  expect(() => checkMounted(check)).toThrow(NOT_MOUNTED);
  mount(`8:32 / ${escaped(data)}`);
  expect(() => checkMounted(check)).not.toThrow();
});

it('an I/O error in the record of the mounts is not taken for an empty record', () => {
  symlinkSync(check.record!, check.record!);
  expect(() => checkMounted(check)).toThrow(expect.objectContaining({ code: codes.fileUnreadable }));
});
