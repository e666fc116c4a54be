/** @file Memory control groups of version 1 or 2, below the group of this process. */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = '/sys/fs/cgroup';
const IS_V2 = existsSync(join(ROOT, 'cgroup.controllers'));

/** In version 2, a group with processes cannot have limited children, so `.ci/delegate-cgroups` moves them to `job`. */
function parentGroup(): string {
  const line = IS_V2 ? /^0::(.*)$/m : /^\d+:memory:(.*)$/m;
  const path = line.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '';
  return join(ROOT, IS_V2 ? '' : 'memory', IS_V2 && path === '/job' ? '' : path);
}

/** Returns why this process cannot limit the memory of its children, or null if it can. */
export function withoutMemoryGroups(): string | null {
  try {
    new MemoryGroup(2 ** 30)[Symbol.dispose]();
    return null;
  } catch (thrown) {
    return `it needs a control group that may have children with a memory limit (${(thrown as Error).message})`;
  }
}

/** A group without swap. Its processes must have ended before it is disposed of. */
export class MemoryGroup implements Disposable {
  readonly #path = join(parentGroup(), `hypersync-${randomUUID()}`);

  constructor(limit: number) {
    mkdirSync(this.#path);
    try {
      this.#write(IS_V2 ? 'memory.max' : 'memory.limit_in_bytes', limit);
      const swap = IS_V2 ? 'memory.swap.max' : 'memory.swappiness';
      if (existsSync(join(this.#path, swap))) this.#write(swap, 0);
    } catch (thrown) {
      this[Symbol.dispose]();
      throw thrown;
    }
  }

  /** Returns the arguments with which `sh` runs a command in the group. */
  shellArguments(...command: string[]): string[] {
    return ['-c', 'echo $$ >"$0" && exec "$@"', join(this.#path, 'cgroup.procs'), ...command];
  }

  get kills(): number {
    return this.#field(IS_V2 ? 'memory.events' : 'memory.oom_control', 'oom_kill');
  }

  /** The memory that the kernel cannot reclaim by dropping cached files. */
  get anonymousBytes(): number {
    return this.#field('memory.stat', IS_V2 ? 'anon' : 'rss');
  }

  [Symbol.dispose](): void {
    rmdirSync(this.#path);
  }

  #write(file: string, value: number): void {
    writeFileSync(join(this.#path, file), String(value), { flag: 'r+' });
  }

  #field(file: string, name: string): number {
    return Number(new RegExp(`^${name} (\\d+)`, 'm').exec(readFileSync(join(this.#path, file), 'utf8'))?.[1]);
  }
}
