import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock, systemRandom } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect } from 'vitest';
import { fixtureHost } from '../../../runtime/host/test/fixture-host.ts';
import { realMechanism } from '../../../runtime/host/test/real-mechanism.ts';
import type { Backup } from '../../src/commands/backups/backup.ts';
import { programWith, type Finished } from '../program.ts';
import { Workspace, type ServedNode } from '../served-nodes.ts';

export type Listed = Backup & { readonly name: string };

/** A member that runs in this process, and whose commands see a clock that a test can move. */
export class Member {
  readonly workspace: Workspace;
  readonly id: string;
  readonly folder: string;
  clockOffsetMs = 0;
  #node: ServedNode | null = null;

  constructor(workspace: Workspace, id: string) {
    this.workspace = workspace;
    this.id = id;
    this.folder = join(workspace.folder, 'cluster', id);
  }

  async start(): Promise<void> {
    this.#node = this.workspace.serve(this.workspace.on(this.id));
    await this.#node.started;
  }

  async stop(): Promise<void> {
    await this.#node?.stop();
  }

  /** Founds a new cluster of one member under the same name and CA. */
  async rebuild(): Promise<void> {
    await this.stop();
    await this.workspace.succeed(this.workspace.on(this.id), 'wipe --force --forget-cluster');
    for (const path of [join(this.workspace.folder, 'nodes'), join(this.folder, 'data')])
      rmSync(path, { recursive: true, force: true });
    await this.start();
    await this.succeed('status --wait 60');
  }

  run(line: string, input = ''): Promise<Finished> {
    const machine = {
      env: this.workspace.on(this.id),
      cwd: this.workspace.folder,
      clock: { ...systemClock, now: () => Date.now() + this.clockOffsetMs },
      random: systemRandom,
      stdin: async function* () {
        yield Buffer.from(input);
      },
    };
    return programWith(machine, null, ...line.split(' '));
  }

  async succeed(line: string, input = ''): Promise<string> {
    const { code, out, err } = await this.run(line, input);
    expect(code, `${line}: ${err}`).toBe(0);
    return out;
  }

  /** Returns a command's JSON result, which must match its schema. */
  async json<T = Record<string, unknown>>(line: string): Promise<T> {
    const value: unknown = JSON.parse((await this.run(`${line} --output json`)).out);
    checkOutput(value);
    return value as T;
  }

  async backups(flags = ''): Promise<readonly Listed[]> {
    return (await this.json<{ backups: readonly Listed[] }>(`backups list ${flags}`.trim())).backups;
  }

  async numbers(): Promise<readonly number[]> {
    return (await this.backups()).map(({ number }) => number);
  }
}

/** Writes the files of a cluster, and starts nothing. */
export async function configureMembers(ids: readonly string[]): Promise<readonly Member[]> {
  const workspace = new Workspace(fixtureHost([await realMechanism('raft')]));
  await workspace.certify(ids, 'raft');
  return ids.map((id) => new Member(workspace, id));
}

/** Starts a cluster of one member, in which the key `color` is `blue`. */
export async function startMember(): Promise<Member> {
  const [member] = (await configureMembers(['a'])) as [Member];
  await member.start();
  for (const line of ['status --wait 60', 'propose color blue']) await member.succeed(line);
  return member;
}
