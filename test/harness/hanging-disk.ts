import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Returns why this machine cannot make a disk hang, or null if it can. */
export function withoutHangingDisks(): string | null {
  const isPossible = process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0;
  return isPossible ? null : 'it needs Linux and a C compiler';
}

/** Named disks whose durable writes can be made to block the calling thread, as in the kernel. */
export class HangingDisks implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'hanging-disks-'));
  readonly #library = join(this.#folder, 'hanging-disk.so');

  constructor() {
    execFileSync('cc', ['-shared', '-fPIC', '-o', this.#library, join(import.meta.dirname, 'hanging-disk.c')]);
  }

  /** Returns the environment variables that give a process this disk. */
  environmentOf(disk: string): Record<string, string> {
    return { LD_PRELOAD: this.#library, HANG_WHILE: join(this.#folder, disk) };
  }

  /** Makes a disk hang until the returned function is called. */
  hang(disk: string): () => void {
    const marker = join(this.#folder, disk);
    writeFileSync(marker, '');
    return () => rmSync(marker);
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true });
  }
}
