import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFileSystem, nodeLockFiles } from '@hypersync/store';
import type { FakeVendor } from '@hypersync/testkit';
import { onTestFinished } from 'vitest';
import { Host } from './fixture.ts';

/** A host whose installation is on the real disk, with real locks. Its directory is removed after the test. */
export class RealHost extends Host {
  readonly box = realpathSync(mkdtempSync(join(tmpdir(), 'hs-host-')));
  readonly root = join(this.box, 'root');

  constructor(vendor: FakeVendor) {
    super(vendor);
    onTestFinished(() => removeAll(this.box));
    this.overrides = {
      // Durability has its own tests, and waiting for the disk would take most of the time.
      fs: { ...nodeFileSystem, sync: async () => {} },
      locks: nodeLockFiles,
      env: { HYPERSYNC_ROOT: this.root },
      programDirectory: this.installer('first'),
    };
  }

  /** Writes a stand-in for a bundled installer that prints its name, root and arguments. Returns its directory. */
  installer(name: string): string {
    const directory = join(this.box, name);
    mkdirSync(directory);
    writeFileSync(join(directory, 'chunk-1.mjs'), `export const name = '${name}';`);
    writeFileSync(
      join(directory, 'hyper-install.mjs'),
      "import { name } from './chunk-1.mjs'; console.log(name, process.env.HYPERSYNC_ROOT, ...process.argv.slice(2));",
    );
    return directory;
  }
}

/** Removes a path, including read-only directories. */
export function removeAll(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch {
    execFileSync('chmod', ['-R', 'u+rwX', path]);
    rmSync(path, { recursive: true });
  }
}
