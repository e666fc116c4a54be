import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { madeOnce } from './shared.ts';
import { copyTree, Vendor, type Run } from './vendor.ts';

/**
 * Copies an installation of all fourteen mechanisms (QM Imperium) to `root`, and returns the installer's output. The
 * installation is made once per run.
 */
export async function copyInstallation(root: string): Promise<Run> {
  const folder = await madeOnce('installation', install);
  mkdirSync(root);
  copyTree(join(folder, 'root'), root);
  return JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8')) as Run;
}

async function install(folder: string): Promise<void> {
  const vendor = await Vendor.create();
  try {
    const [license, registry] = await Promise.all([vendor.license('QM Imperium'), vendor.serveAt('127.0.0.1')]);
    const result = await vendor.install('root', '--tier', 'QM Imperium', '--license', license, ...registry);
    if (result.code !== 0)
      throw new Error(`hyper-install ended with ${result.code}:\n${result.stdout}${result.stderr}`);
    copyTree(vendor.path('root'), join(folder, 'root'));
    writeFileSync(join(folder, 'result.json'), JSON.stringify(result));
  } finally {
    await vendor.close();
  }
}
