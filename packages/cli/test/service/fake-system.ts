import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { onTestFinished } from 'vitest';

/** A folder that stands for the root of a host until the test ends. */
export class FakeSystem {
  readonly root = realpathSync(mkdtempSync(`${tmpdir()}/hypersync-system-`));
  /** A PATH that finds the programs of `program` first. */
  readonly path = `${this.root}/bin:${process.env['PATH']}`;

  constructor() {
    onTestFinished(() => rmSync(this.root, { recursive: true }));
  }

  /** Writes a file with its folders, and returns its real path. */
  write(path: string, text = '', mode = 0o644): string {
    mkdirSync(dirname(`${this.root}${path}`), { recursive: true });
    writeFileSync(`${this.root}${path}`, text, { mode });
    return `${this.root}${path}`;
  }

  folder(path: string): string {
    mkdirSync(`${this.root}${path}`, { recursive: true });
    return `${this.root}${path}`;
  }

  program(name: string, script: string): void {
    this.write(`/bin/${name}`, `#!/bin/sh\n${script}\n`, 0o755);
  }
}
