/** @file A vendor and a host as a release left them, and the same two after an upgrade to the working tree. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { madeOnce, removeTree } from '../e2e/harness/shared.ts';
import { copyTree, type Run } from '../e2e/harness/vendor.ts';
import { checkOut, CURRENT, type Checkout } from './checkout.ts';
import { output, withRegistry } from './programs.ts';
import type { Release } from './releases.ts';

/** The tier that contains every mechanism. */
export const TIER = 'qm-imperium';

/** A directory with a vendor workspace, its installer, a license, an offline bundle and one host's installation. */
export class Deployment {
  readonly directory: string;
  readonly workspace: string;
  readonly tree: string;
  readonly passphrase: string;
  readonly installer: string;
  readonly license: string;
  readonly bundle: string;
  readonly root: string;

  constructor(directory: string) {
    this.directory = directory;
    this.workspace = join(directory, 'vendor');
    this.tree = join(directory, 'vendor/tree');
    this.passphrase = join(directory, 'passphrase');
    this.installer = join(directory, 'hyper-install/hyper-install.mjs');
    this.license = join(directory, 'license.jwt');
    this.bundle = join(directory, 'bundle.tgz');
    this.root = join(directory, 'host');
  }

  /** Runs the `hyper-publish` of a checkout in this workspace. */
  publish(checkout: Checkout, ...args: readonly string[]): Promise<Run['json']> {
    const flags = ['--workspace', this.workspace, '--passphrase-file', this.passphrase];
    return output(checkout.program('hyper-publish'), ...args, ...flags);
  }

  /** Returns a copy that the running test may change. It is removed when the test ends. */
  copy(): Deployment {
    const copy = new Deployment(temporaryDirectory());
    copyTree(this.directory, copy.directory);
    return copy;
  }
}

/** Returns a directory that is removed when the running test ends. */
export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'hypersync compat '));
  onTestFinished(() => removeTree(directory));
  return directory;
}

/** Everything in it was written by the released programs. It is shared between tests, so do not change it. */
export async function releasedDeployment(release: Release): Promise<Deployment> {
  const checkout = await checkOut(release);
  return sharedDeployment(`released-${release.version}`, async (it) => {
    writeFileSync(it.passphrase, 'a passphrase for one test run\n', { mode: 0o600 });
    // Every command below overrides this registry address.
    await it.publish(checkout, 'init', '--vendor', 'Compatibility', '--registry', 'http://127.0.0.1:4873');
    await it.publish(checkout, 'build');
    await it.publish(checkout, 'publish');
    await it.publish(checkout, 'installer', '--out', it.directory);
    await it.publish(checkout, 'license', 'issue', '--customer', 'Customer', '--tier', TIER, '--out', it.license);
    await withRegistry(checkout, it.tree, async (url) => {
      const flags = ['--tier', TIER, '--license', it.license, '--registry', url, '--root', it.root];
      await output(it.installer, ...flags);
      await output(it.installer, 'bundle', '--out', it.bundle, ...flags);
    });
  });
}

/**
 * A copy of the released deployment in which the current publisher has published the working tree, and the released
 * installer has upgraded the host from the current registry. It is shared between tests, so do not change it.
 */
export async function upgradedDeployment(release: Release): Promise<Deployment> {
  const released = await releasedDeployment(release);
  return sharedDeployment(`upgraded-${release.version}`, async (it) => {
    copyTree(released.directory, it.directory);
    await it.publish(CURRENT, 'build');
    await it.publish(CURRENT, 'publish');
    await withRegistry(CURRENT, it.tree, (url) =>
      output(it.installer, 'upgrade', '--registry', url, '--root', it.root),
    );
  });
}

async function sharedDeployment(name: string, make: (deployment: Deployment) => Promise<void>): Promise<Deployment> {
  return new Deployment(await madeOnce(name, (directory) => make(new Deployment(directory))));
}
