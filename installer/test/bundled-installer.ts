import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { toUtf8 } from '@hypersync/base';
import { bundle } from '../../packages/delivery/publisher/src/build/bundle.ts';
import { writeFiles } from '../../packages/delivery/publisher/src/build/write-files.ts';
import { madeOnce } from '../../test/e2e/harness/shared.ts';

const CHECKOUT = fileURLToPath(new URL('../..', import.meta.url));

const ANCHOR_MODULE = `import { readFileSync } from 'node:fs';
export const anchor = JSON.parse(readFileSync(process.env.TEST_ANCHOR, 'utf8'));`;

/**
 * Returns the path of an installer for tests with real processes. It reads its trust anchor from the file that
 * TEST_ANCHOR names. It is bundled once per run, because a start from the sources takes several times as long.
 */
export async function bundledInstaller(): Promise<string> {
  const folder = await madeOnce('installer with any anchor', async (out) => {
    const { files } = await bundle({
      checkout: CHECKOUT,
      entries: { 'hyper-install': join(CHECKOUT, 'installer/src/main.ts') },
      replace: new Map([[join(CHECKOUT, 'installer/src/anchor.ts'), ANCHOR_MODULE]]),
      kind: 'program',
      readable: true,
    });
    writeFiles(out, new Map([...files].map(([name, text]) => [name, toUtf8(text)])));
  });
  return join(folder, 'hyper-install.mjs');
}
