import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { madeOnce } from './shared.ts';
import { copyTree, Vendor, type Run } from './vendor.ts';

/**
 * Makes `root` a link to an installation of all fourteen mechanisms (QM Imperium), and returns the installer's output.
 * The installation is made once per run, and the caller must not change it. Its programs start faster than those of a
 * copy, because Node's compile cache is keyed by path.
 */
export async function linkInstallation(root: string): Promise<Run> {
  const folder = await madeOnce('installation', install);
  symlinkSync(join(folder, 'root'), root);
  return JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8')) as Run;
}

/** Copies that installation to `root`, for a test that changes it. */
export async function copyInstallation(root: string): Promise<void> {
  const folder = await madeOnce('installation', install);
  mkdirSync(root);
  copyTree(join(folder, 'root'), root);
}

async function install(folder: string): Promise<void> {
  const vendor = await Vendor.create();
  try {
    const [license, registry] = await Promise.all([vendor.license('QM Imperium'), vendor.serveAt('127.0.0.1')]);
    const flags = ['--tier', 'QM Imperium', '--license', license, ...registry];
    const result = await vendor.installWithFullSelfTest('root', ...flags);
    if (result.code !== 0)
      throw new Error(`hyper-install ended with ${result.code}:\n${result.stdout}${result.stderr}`);
    copyTree(vendor.path('root'), join(folder, 'root'));
    writeFileSync(join(folder, 'result.json'), JSON.stringify(result));
  } finally {
    await vendor.close();
  }
}
