/**
 * @file Tests a mechanism's folder in the real sandbox. The tests call `hyper-publish check`, because that program has
 * the bundler and the sandbox.
 */
import assert from 'node:assert/strict';
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { assertOptions, type OptionRules } from '@hypersync/base/options';
import { describe, it } from './test-runner.ts';

/** The options of `sandboxTests`. */
export interface SandboxTestOptions {
  /** The mechanism's folder. The default is the working directory, which `npm test` sets to it. */
  readonly folder?: string;
  /**
   * The build to upgrade from: a published version or dist-tag, or the path of a `.tgz` or a `plugin.mjs`, relative to
   * the folder. `HYPERSYNC_PREVIOUS` overrides it. The default is the registry's latest version, if there is one.
   */
  readonly previous?: string;
  /** The settings of a cluster that runs the previous build, under the names that it or an earlier build knows. */
  readonly previousConfig?: Readonly<Record<string, unknown>>;
}

/** What `npm pack --json` prints. */
type Packed = readonly [{ readonly filename: string }] | { readonly error: { readonly code?: string } };

/** npm's codes for a missing version. Without a license, the vendor's registry answers 401 for an unknown name. */
const NOT_PUBLISHED = ['E401', 'E404', 'ETARGET'];

const SANDBOX_TEST_OPTIONS: OptionRules<SandboxTestOptions> = {
  folder: 'string?',
  previous: 'string?',
  previousConfig: 'object?',
};

/**
 * Registers two tests, which need `hyper-publish` on the PATH. One runs the built plugin in the sandbox as several
 * members. The other upgrades a cluster from the previous build, member by member, and rolls it back.
 */
export function sandboxTests(options: SandboxTestOptions = {}): void {
  assertOptions('sandboxTests', options, SANDBOX_TEST_OPTIONS);
  const { folder = '.', previousConfig = {} } = options;
  const previous = process.env['HYPERSYNC_PREVIOUS'] || options.previous;
  describe('the built plugin', () => {
    it('runs in the sandbox as several members', () => check(folder));

    it('runs beside the previous build during an upgrade and a rollback', (context) => {
      const downloads = mkdtempSync(join(tmpdir(), 'hypersync-previous-'));
      try {
        const file = /\.(tgz|mjs)$/.test(previous ?? '') ? previous : download(folder, previous, downloads);
        if (file === undefined) context.skip('no version is published, or npm has no license for its tier');
        else check(folder, '--previous', file, '--previous-config', JSON.stringify(previousConfig));
      } finally {
        rmSync(downloads, { recursive: true, force: true });
      }
    });
  });
}

function check(folder: string, ...flags: readonly string[]): void {
  const { status, stderr } = run(folder, 'hyper-publish', ['check', '.', ...flags]);
  if (status !== 0) assert.fail(stderr.trim() || 'hyper-publish check was killed.');
  process.stderr.write(stderr);
}

/**
 * Downloads a version with npm, which knows the folder's registry and credentials. Returns the tarball's path, or
 * undefined if no version was named and none is published.
 */
function download(folder: string, version: string | undefined, destination: string): string | undefined {
  const { name } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { readonly name: string };
  const wanted = `${name}@${version ?? 'latest'}`;
  const flags = ['--json', '--prefer-online', '--fetch-retries=0', '--pack-destination', destination];
  const { stdout, stderr } = run(folder, 'npm', ['pack', wanted, ...flags]);
  const packed = JSON.parse(stdout || '{ "error": {} }') as Packed;
  if (!('error' in packed)) return join(destination, packed[0].filename);
  if (version === undefined && NOT_PUBLISHED.includes(packed.error.code ?? '')) return undefined;
  return assert.fail(
    `npm cannot download ${wanted}. To test without it, set HYPERSYNC_PREVIOUS to a tarball.\n${stderr}`,
  );
}

function run(folder: string, program: string, args: readonly string[]): SpawnSyncReturns<string> {
  const result = spawnSync(program, args, { cwd: folder, encoding: 'utf8' });
  if (result.error !== undefined) assert.fail(`This test needs ${program} on the PATH: ${result.error.message}`);
  return result;
}
