import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fromUtf8 } from '@hypersync/base';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkoutRevision, mechanismRevision, REVISION_FILE } from '../../src/build/source-revision.ts';
import { statementIn } from '../../src/evidence.ts';
import { packagePath } from '../../src/tree/npm-metadata.ts';
import { git } from '../licenses/clones.ts';
import { writeSequencer } from '../mechanism-folder.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { ALL, vendorThat, type VendorBox } from '../test-vendor.ts';
import { cycloneDxViolations } from './cyclonedx.ts';

const REPOSITORY = 'https://git.acme.example/hypersync.git';
const NONE = { repository: null, commit: null, uncommittedChanges: false };

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
  writeFileSync(join(vendor.checkout, 'package.json'), '{"name":"checkout","private":true}');
});
afterEach(() => vendor.remove());

function commitAll(directory: string): string {
  git(directory, 'init');
  git(directory, 'add', '--all');
  git(directory, 'commit', '--allow-empty', '--message', 'Save');
  return git(directory, 'rev-parse', 'HEAD').trim();
}

async function sign(...args: readonly string[]): Promise<void> {
  const { code, stderr } = await runSigning(vendor, ...args);
  expect(code, stderr).toBe(0);
}

function definitionOf(version: string): object {
  const path = packagePath('@hypersync/mechanism-gossip', version, 'sigstore.json');
  return JSON.parse(fromUtf8(statementIn(readFileSync(join(vendor.workspace.paths.tree, path))))).predicate
    .buildDefinition;
}

it('names the first commit that gave the bytes, also after a key is revoked, and never for changed sources', async () => {
  const commit = commitAll(vendor.checkout);
  git(vendor.checkout, 'remote', 'add', 'origin', 'https://ci:s3cret@git.acme.example/hypersync.git');
  const [first] = await vendor.build('1.1.0', ['gossip']);
  await sign('publish');
  const later = commitAll(vendor.checkout);
  expect(await vendor.build('1.1.0', ['gossip'])).toMatchObject([{ sha512: first!.sha512 }]);
  vendor.addMechanism('gossip', '// Not committed.\n');
  await vendor.build('1.2.0', ['gossip']);
  await sign('publish');
  await sign('keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');

  expect(definitionOf('1.0.0')).toMatchObject({
    externalParameters: { source: { uri: 'NOASSERTION' } },
    internalParameters: { sources: [NONE] },
    resolvedDependencies: [],
  });
  expect(definitionOf('1.1.0')).toMatchObject({
    resolvedDependencies: [{ uri: `git+${REPOSITORY}@${commit}`, digest: { gitCommit: commit } }],
  });
  expect(definitionOf('1.2.0')).toMatchObject({
    internalParameters: { sources: [{ repository: REPOSITORY, commit: later, uncommittedChanges: true }] },
    resolvedDependencies: [],
  });
  expect((await runCli(vendor, ['release', 'show', '3'])).stdout).toContain(
    `uncommitted changes to commit ${later} of ${REPOSITORY}: gossip@1.2.0`,
  );
});

it('takes no credentials or local paths from a remote', () => {
  commitAll(vendor.checkout);
  const remotes = {
    'https://token@git.example/a.git?private_token=x': 'https://git.example/a.git',
    'git@git.example:a/b.git': 'ssh://git.example/a/b.git',
    'ssh://git:x@git.example:2222/a.git': 'ssh://git.example:2222/a.git',
    'https://user:a/b@git.example/a.git': null,
    'https://user:123/b@git.example/a.git': null,
    'ext::ssh -i key host': null,
    '/home/ada/hypersync': null,
    'file:///home/ada/hypersync': null,
  };
  for (const [remote, expected] of Object.entries(remotes)) {
    git(vendor.checkout, 'config', 'remote.upstream.url', remote);
    expect(checkoutRevision(vendor.checkout).repository, remote).toBe(expected);
  }
});

it('does not take the commit of a repository that merely surrounds the sources', () => {
  writeFileSync(join(vendor.box, '.gitignore'), 'checkout\n');
  commitAll(vendor.box);
  expect(checkoutRevision(vendor.checkout)).toMatchObject(NONE);

  const packed = { name: 'hypersync', repository: REPOSITORY, commit: 'a'.repeat(40), uncommittedChanges: false };
  mkdirSync(dirname(join(vendor.checkout, REVISION_FILE)), { recursive: true });
  writeFileSync(join(vendor.checkout, REVISION_FILE), JSON.stringify(packed));
  expect(checkoutRevision(vendor.checkout)).toMatchObject(NONE);
  rmSync(join(vendor.checkout, 'packages'), { recursive: true });
  expect(checkoutRevision(vendor.checkout)).toEqual(packed);
});

it('counts new source files as changes, but not what the publisher writes beside a mechanism', async () => {
  const { directory } = vendor.workspace;
  const folder = writeSequencer(directory);
  const commit = commitAll(directory);
  await vendor.build('1.1.0', ['gossip']);
  expect(mechanismRevision(folder, directory)).toEqual({ ...NONE, name: 'mechanism', commit });
  appendFileSync(join(folder, 'src/new.ts'), '');
  expect(mechanismRevision(folder, directory).uncommittedChanges).toBe(true);

  commitAll(vendor.checkout);
  writeFileSync(join(vendor.checkout, 'notes.txt'), '');
  expect(checkoutRevision(vendor.checkout).uncommittedChanges).toBe(false);
  vendor.addMechanism('raft');
  expect(checkoutRevision(vendor.checkout).uncommittedChanges).toBe(true);
});

it('shows a release with its channels, notes and recalls', async () => {
  await vendor.build('1.1.0', ['gossip']);
  writeFileSync(join(vendor.box, 'notes'), 'Faster.\n');
  await sign('publish', '--channel', 'beta', '--name', '2030.1', '--notes', join(vendor.box, 'notes'));
  await sign('channel', 'set', 'stable', '2030.1', '--percent', '10');
  await sign('recall', 'crdt@1.0.0', '--level', 'warn', '--reason', 'slow');
  expect((await runCli(vendor, ['release', 'show', '2', '--output', 'json'])).json()).toMatchObject({
    name: '2030.1',
    notes: 'Faster.',
    publishedBy: expect.any(String),
    channels: expect.arrayContaining([
      { channel: 'beta', percent: null },
      { channel: 'stable', percent: 10 },
    ]),
    packages: expect.arrayContaining([
      expect.objectContaining({ tiers: ['core'], recall: { level: 'warn', reason: 'slow', replacement: null } }),
    ]),
  });
});

it('gives the SBOM of a release or of one tier, and refuses a package that has changed', async () => {
  vendor.remove();
  vendor = await vendorThat('published every tier');
  const { stdout } = await runCli(vendor, ['release', 'sbom', '1']);
  expect(cycloneDxViolations(stdout)).toEqual([]);
  expect(JSON.parse(stdout).dependencies[0].dependsOn).toHaveLength(ALL.length + 1);
  const core = await runCli(vendor, ['release', 'sbom', '1', '--tier', 'CORE', '--output', 'json']);
  expect(core.json()).toMatchObject({ release: 1, tier: 'core' });
  expect([core.stdout.includes('mechanism-gossip'), core.stdout.includes('mechanism-raft')]).toEqual([true, false]);

  rmSync(vendor.workspace.paths.builds, { recursive: true });
  expect((await runCli(vendor, ['release', 'sbom', '1'])).stdout).toBe(stdout);
  appendFileSync(join(vendor.workspace.paths.tree, packagePath('@hypersync/mechanism-raft', '1.0.0', 'tgz')), 'x');
  expect((await runCli(vendor, ['release', 'sbom', '1'])).stderr).toContain('HS-1710');
});
