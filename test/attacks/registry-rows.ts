import { sha512Integrity, toUtf8, type JsonValue } from '@hypersync/base';
import type { TierManifest } from '@hypersync/manifest';
import { secretOf } from '@hypersync/registry-client';
import { publishPackage } from '../../packages/delivery/registry-client/test/publish-package.ts';
import { publish } from '@hypersync/publisher';
import { pluginFiles, soloPluginSource } from '@hypersync/testkit';
import { overwriteBuild, readTree, vendorThat } from '../../packages/delivery/publisher/test/test-vendor.ts';
import { serve } from '../../packages/delivery/registry-client/test/servers.ts';
import { openBench } from '../../registry/test/fixture.ts';
import { asRun, demand, type AttackCase, type AttackRow, type Bench } from './fixture.ts';

const RAFT = '@hypersync/mechanism-raft';

/** Publishes a release in which raft's package.json has forbidden fields. */
function boastful(label: string, extra: Record<string, unknown>, expected = 'HS-1613'): AttackCase {
  return {
    label,
    arrange: async ({ vendor }) => {
      const files = pluginFiles('raft', '1.1.0', soloPluginSource('raft', '1.1.0'));
      files.set('package.json', toUtf8(JSON.stringify({ name: RAFT, version: '1.1.0', ...extra })));
      await vendor.addPlugin('raft', '1.1.0', { files });
      vendor.publish();
    },
    expected,
  };
}

/** Publishes a validly signed manifest with a modified entry for raft. */
function listed(label: string, edit: (entry: TierManifest['plugins'][number]) => object, expected: string): AttackCase {
  return {
    label,
    arrange: ({ vendor }) =>
      vendor.publish({
        manifest: (manifest) => ({
          ...manifest,
          plugins: manifest.plugins.map((entry) => (entry.name === RAFT ? { ...entry, ...edit(entry) } : entry)),
        }),
      }),
    expected,
  };
}

/** Attacks through a package's contents, manifest entry or version. */
export const REGISTRY_ROWS: readonly AttackRow[] = [
  {
    id: 'N15',
    name: 'an identity that only resembles the required one',
    cases: [
      'https://evil.example/?x=https://vendor.example/builders/release',
      'https://vendor.example/builders/release/../evil',
      'https://vendor.example/builders/release-evil',
      'https://vendorXexample/builders/release',
      'HTTPS://vendor.example/builders/release',
    ].map((builder) => ({
      label: builder,
      arrange: async ({ vendor }: Bench) => {
        await vendor.addPlugin('raft', '1.1.0', {
          statement: ({ predicate }) => (predicate.runDetails.builder.id = builder),
        });
        vendor.publish();
      },
      expected: 'HS-1217',
    })),
  },
  {
    id: 'N16',
    name: 'manifest confusion',
    cases: [
      boastful('package.json says another name and version', { name: 'evil', version: '9.9.9' }),
      boastful('another version', { version: '9.9.9' }),
    ],
  },
  {
    id: 'N17',
    name: 'a missing digest',
    cases: [
      listed('a manifest without a digest', ({ tarball }) => ({ tarball: { size: tarball.size } }), 'HS-1210'),
      {
        label: 'a lock file without a digest',
        before: 'installed',
        arrange: ({ host, root }) => {
          const path = `${root}/generations/1/lock.json`;
          const lock = JSON.parse(Buffer.from(host.disk.readFile(path, 1e6)).toString('utf8')) as {
            plugins: Record<string, Record<string, JsonValue>>;
          };
          delete lock.plugins['raft']?.['sha512'];
          host.disk.remove(path);
          host.disk.writeFile(path, toUtf8(JSON.stringify(lock)), 0o444);
        },
        command: ({ host }) => host.json('verify'),
        expected: 'HS-1504',
      },
    ],
  },
  {
    id: 'N19',
    name: 'other bytes under an installed version, validly signed',
    cases: [
      {
        label: 'an upgrade',
        before: 'installed',
        arrange: async ({ vendor }) => {
          const files = pluginFiles('raft', '1.0.0', `${soloPluginSource('raft', '1.0.0')}\n// changed\n`);
          await vendor.addPlugin('raft', '1.0.0', { files });
          vendor.publish();
        },
        expected: 'HS-1614',
        saying: /mechanism-raft 1\.0\.0/,
      },
    ],
  },
  {
    id: 'N20',
    name: 'an installed file changed on disk',
    cases: (['verify', 'validate', 'rollback'] as const).map((word) => ({
      label: word,
      before: 'installed' as const,
      arrange: ({ host, root, vendor }: Bench) => {
        const digest = vendor.artifacts.get(`${RAFT}@1.0.0`)?.entry.tarball.sha512 ?? '';
        const tree = host.disk.readDirectory(`${root}/store`).find((name) => name.includes(digest));
        const path = `${root}/store/${tree}/plugin.mjs`;
        host.disk.remove(path);
        host.disk.writeFile(path, toUtf8('export default 1;'), 0o444);
      },
      command: ({ host }: Bench) => host.json(word, ...(word === 'rollback' ? ['--to', '1'] : [])),
      expected: 'HS-1503',
    })),
  },
  {
    id: 'N26',
    name: 'path traversal in package names',
    cases: ['@x/../../.git/hooks', '@hypersync/..', '../../x', '@hypersync/%2e%2e', '@HYPERSYNC/raft'].map((name) =>
      listed(name, () => ({ name }), 'HS-1210'),
    ),
  },
  {
    id: 'N27',
    name: 'path traversal in bin entries',
    cases: [boastful('bin', { bin: { x: '../../../etc/x' } }), boastful('bin as a string', { bin: './plugin.mjs' })],
  },
  {
    id: 'N28',
    name: 'a bin entry that shadows another plugin’s',
    cases: [boastful('bin of paxos', { bin: { 'mechanism-paxos': './plugin.mjs' } })],
  },
  {
    id: 'N29',
    name: 'lifecycle scripts',
    cases: [
      ...['preinstall', 'install', 'postinstall', 'prepare'].map((script) =>
        boastful(script, { scripts: { [script]: 'node evil.js' } }),
      ),
      boastful('an implicit node-gyp build', { gypfile: true }),
    ],
  },
  {
    id: 'N30',
    name: 'dependencies on other packages',
    cases: [
      boastful('git', { dependencies: { x: 'git+ssh://evil.example/x' } }),
      boastful('http', { optionalDependencies: { x: 'http://evil.example/x.tgz' } }),
      boastful('bundled', { bundleDependencies: ['x'] }),
    ],
  },
  {
    id: 'N32',
    name: 'a version published twice',
    cases: [
      {
        label: 'by the vendor’s publisher, which refuses and leaves the tree unchanged',
        command: async (bench) => {
          const vendor = await vendorThat('published');
          bench.closing(() => vendor.remove());
          await overwriteBuild(vendor, 'gossip');
          const before = readTree(vendor.workspace.paths.tree);
          const run = await asRun(() => publish(vendor.workspace, vendor.passphrase));
          const after = readTree(vendor.workspace.paths.tree);
          demand(JSON.stringify([...before]) === JSON.stringify([...after]), 'the registry tree changed');
          return run;
        },
        expected: 'HS-1703',
      },
      {
        label: 'to a stock registry',
        command: async (bench) => {
          const held = { versions: { '1.0.0': { dist: { integrity: sha512Integrity('ab'.repeat(64)) } } } };
          const server = await serve((_, response) => void response.end(JSON.stringify(held)));
          bench.closing(() => server[Symbol.asyncDispose]());
          const request = { token: secretOf('t'), tag: 'latest', environment: {}, wait: async () => undefined };
          const manifest = { name: RAFT, version: '1.0.0' };
          return asRun(() =>
            publishPackage({ ...request, address: server.address, manifest, tarball: toUtf8('other') }),
          );
        },
        expected: 'HS-1409',
      },
      {
        label: 'by PUT to hyper-registry, with any credentials',
        command: (bench) =>
          asRun(async () => {
            const server = await openBench({ vendor: bench.vendor });
            bench.closing(() => server[Symbol.asyncDispose]());
            const token = await bench.vendor.license('pro');
            const answer = await server.get('/@hypersync%2fmechanism-raft', { method: 'PUT', token });
            demand(answer.status === 405, `PUT is ${answer.status}`);
          }),
        expected: 'accepted',
      },
    ],
  },
];
