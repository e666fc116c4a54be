import { chownSync, existsSync, lchownSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { codes } from '@hypersync/base';
import { serviceOf } from '@hypersync/base/node-service';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { programWith, type Finished } from '../program.ts';
import { FakeSystem } from './fake-system.ts';

const UNIT = readFileSync(new URL('../../../../deployment/systemd/hypersync@.service', import.meta.url), 'utf8');
const YAML = 'consensus: { node_id: a, data_dir: data, security: { tls_enabled: false }, protocol: { type: raft } }';
const DATA = '/var/lib/hypersync-nodes/n1';
const host = hostWith('raft');
let system: FakeSystem;
let file: string;

beforeEach(() => {
  system = new FakeSystem();
  system.write('/usr/local/lib/systemd/system/hypersync@.service', UNIT);
  file = system.write('/etc/hypersync/n1/node.yaml', YAML);
});

function run(line: string, env: Readonly<Record<string, string>> = {}): Promise<Finished> {
  const changes = { systemRoot: system.root, env: { CONSENSUS_CONFIG: file, ...env } };
  return programWith(changes, host, ...line.split(' '));
}

const HOLD = 'audit hold --name case --reason court';
const hasHold = (dataDir: string): boolean => existsSync(`${system.root}${dataDir}/audit/holds.jsonl`);

describe("a service's paths", () => {
  beforeEach(() => void system.folder(DATA));

  it('are those of the shipped unit', () => {
    expect(serviceOf(file, system.root)).toMatchObject({
      unit: 'hypersync@n1.service',
      dataDir: `${system.root}${DATA}`,
      clusterFile: `${system.root}/var/lib/hypersync-clusters/n1/cluster.json`,
    });
  });

  it('follow a copy of the unit in /etc, and then the drop-ins', () => {
    system.write('/etc/systemd/system/hypersync@.service', UNIT.replace(/^Environment=.*$/m, ''));
    expect(serviceOf(file, system.root)?.clusterFile).toBeNull();
    const command = 'ExecStart=\nExecStart=/bin/hypersync serve \\\n# A comment\n  "--data-dir=/my disk/%i"\n';
    system.write('/etc/systemd/system/hypersync@.service.d/a.conf', 'Environment=CONSENSUS_CLUSTER_FILE=/hidden\n');
    system.write('/etc/systemd/system/hypersync@n1.service.d/a.conf', command);
    expect(serviceOf(file, system.root)).toMatchObject({ dataDir: `${system.root}/my disk/n1`, clusterFile: null });
  });
});

describe('audit hold', () => {
  beforeEach(() => void system.folder('/etc/hypersync/n1/data/audit'));

  it("uses the service's directory, although the file names another one that has a log", async () => {
    system.folder(`${DATA}/audit`);
    expect(await run(HOLD)).toMatchObject({ code: 0 });
    expect([hasHold(DATA), hasHold('/etc/hypersync/n1/data')]).toEqual([true, false]);
  });

  it('does not fall back to the other directory while that of the service is empty', async () => {
    system.folder(DATA);
    expect(await run(HOLD)).toMatchObject({ code: 64, err: expect.stringContaining(DATA) });
  });

  it('uses the directory of the file if the node has never been a service, or if a variable says so', async () => {
    expect(await run(HOLD)).toMatchObject({ code: 0 });
    system.folder(`${DATA}/audit`);
    const { out } = await run('audit holds', { CONSENSUS_DATA_DIR: `${system.root}/etc/hypersync/n1/data` });
    expect(out).toContain('case: placed by');
  });

  it("refuses a copy of the service's file", async () => {
    system.folder(`${DATA}/audit`);
    system.folder('/root/cluster/n1/data/audit');
    file = system.write('/root/cluster/n1/node.yaml', YAML);
    expect((await run(HOLD)).err).toContain(codes.ambiguousDataDirectory);
  });

  it('leaves a file that the service can read, whatever the umask', async () => {
    const directory = system.folder(`${DATA}/audit`);
    if (process.getuid?.() === 0) chownSync(directory, 4711, 4711);
    const umask = process.umask(0o077);
    onTestFinished(() => void process.umask(umask));
    await run(HOLD);
    expect(statSync(`${directory}/holds.jsonl`)).toMatchObject({ uid: statSync(directory).uid, mode: 0o100644 });
  });
});

it.each(['wipe', 'recover --force-new-cluster', 'replay', 'audit holds'])(
  "%s looks in the service's directory, and creates no other",
  async (command) => {
    system.folder(DATA);
    expect((await run(command)).err).toContain(DATA);
    expect(existsSync(`${system.root}/etc/hypersync/n1/data`)).toBe(false);
  },
);

it.each(['serve', 'wipe --force --forget-cluster', 'audit verify'])('%s refuses an empty mount point', async (line) => {
  system.write('/proc/self/mountinfo', '1 0 8:1 / /');
  system.write('/etc/fstab', `/dev/sdb ${system.folder(DATA)} ext4 nofail`);
  expect(await run(line)).toMatchObject({ code: 75, err: expect.stringContaining(codes.notMounted) });
});

it.each([
  'wipe --force',
  'wipe --force --forget-cluster',
  'recover --force-new-cluster',
  'serve --bind-address 127.0.0.1:7000',
])('%s does not take a data directory that cannot be read for an empty one', async (line) => {
  symlinkSync('epochs', `${system.folder(DATA)}/epochs`);
  const { err } = await run(`${line} --data-dir ${system.root}${DATA}`);
  expect(err).toContain(codes.fileUnreadable);
  expect(err).toContain('ELOOP');
});

it('validate refuses a data directory that is a file', async () => {
  system.write('/etc/hypersync/n1/data', '');
  expect(await run('validate')).toMatchObject({ code: 78, err: expect.stringContaining('is not a directory') });
});

it('validate refuses a data directory that is a broken link', async () => {
  symlinkSync('unmounted', `${system.root}/etc/hypersync/n1/data`);
  expect(await run('validate')).toMatchObject({ code: 78, err: expect.stringContaining('is a broken link') });
});

describe('the data of a trial run', () => {
  beforeEach(() => void system.folder('/etc/hypersync/n1/data/epochs/1'));

  it('keeps a new service from starting empty', async () => {
    const { code, err } = await run(`serve --data-dir ${system.folder(DATA)}`);
    expect(code).toBe(78);
    expect(err).toContain(`mv ${system.root}/etc/hypersync/n1/data/* ${system.root}${DATA}/`);
  });

  it('gets only a warning from a service that has run', async () => {
    system.folder(`${DATA}/audit`);
    const { err } = await run('serve --signing-key missing');
    expect(err).toMatch(/^Warning: .*n1\/data holds data of an earlier run.*\nerror HS-1004/);
  });
});

describe('an I/O error in the directory of a trial run', () => {
  // A link to itself fails with ELOOP, even for root.
  beforeEach(() => symlinkSync('epochs', `${system.folder('/etc/hypersync/n1/data')}/epochs`));

  it('is not taken for an empty directory, and keeps a new service from starting', async () => {
    const { err } = await run(`serve --signing-key missing --data-dir ${system.folder(DATA)}`);
    expect(err).toMatch(/^error HS-1004.*\n.*n1\/data\/epochs cannot be read: ELOOP/);
  });

  it('gets only a warning from a service that has run', async () => {
    system.folder(`${DATA}/audit`);
    expect((await run('serve --signing-key missing')).err).toMatch(/^Warning: .*n1\/data cannot be read, and may hold/);
  });
});

describe.runIf(process.getuid?.() === 0)("a link of the node's user", () => {
  function link(target: string, path: string): void {
    for (const folder of [DATA, `${DATA}/audit`]) chownSync(system.folder(folder), 4711, 4711);
    symlinkSync(system.root + target, system.root + path);
    lchownSync(system.root + path, 4711, 4711);
  }

  it.each([HOLD, 'audit verify', 'replay', 'validate', 'wipe --force', 'recover --force-new-cluster', 'serve'])(
    'is not followed by %s',
    async (line) => {
      system.folder('/private/audit');
      link('/private/audit/holds.jsonl', `${DATA}/audit/holds.jsonl`);
      expect((await run(line)).err).toContain(codes.foreignLink);
      expect(hasHold('/private')).toBe(false);
    },
  );

  it('is refused in place of the cluster file', async () => {
    system.write('/private/secret', 'secret');
    system.folder('/var/lib/hypersync-clusters/n1');
    link('/private/secret', '/var/lib/hypersync-clusters/n1/cluster.json');
    expect((await run('wipe --force --forget-cluster')).err).toContain(codes.foreignLink);
  });

  it("may lead to that user's own folder, which is checked too", async () => {
    chownSync(system.folder('/disk'), 4711, 4711);
    link('/disk', `${DATA}/epochs`);
    expect(await run('audit holds')).toMatchObject({ code: 0 });
    link('/etc', '/disk/1');
    expect((await run('audit holds')).err).toContain(codes.foreignLink);
  });
});
