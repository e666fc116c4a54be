/** @file The installation of the checkout from which the benchmarks start their nodes. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { mustRun, withLab } from '../lab.ts';

export interface Installation {
  readonly root: string;
  /** A temporary directory for the clusters' files. It is removed when this process exits. */
  readonly folder: string;
}

/**
 * Builds the checkout and installs the lowest tier that has all mechanisms.
 * @param kept The directory of an installation that outlasts the run. If it exists, it is used as it is.
 */
export async function installCheckout(kept = process.env['BENCH_ROOT']): Promise<Installation> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-cluster-'));
  // An interrupted run ends with `process.exit`, which does not unwind the stack.
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  const root = kept ? resolve(kept) : join(folder, 'host');
  if (existsSync(join(root, 'bin/hypersync'))) console.error(`bench: using the installation in ${root}`);
  else
    await withLab(async ({ installer, licenses }) =>
      mustRun([
        process.execPath,
        installer,
        '--tier',
        'QM Venture',
        '--license',
        licenses['QM Venture'],
        '--root',
        root,
      ]),
    );
  return { root, folder };
}
