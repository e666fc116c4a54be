import { dirname } from 'node:path';
import { fromUtf8, toUtf8 } from '@hypersync/base';
import { makeFolders } from '@hypersync/store';
import { createFakeVendor } from '@hypersync/testkit';
import { runtimeFiles } from '../../../packages/sdk/testkit/src/fakes/vendor-artifacts.ts';
import type { ProgramOutcome } from '../../src/environment.ts';
import { Host } from '../fixture.ts';

export const UNITS = '/usr/local/lib/systemd/system';
export const ETC = '/etc/systemd/system';
export const NODE = 'hypersync@.service';
export const TIMER = 'hypersync-backup@.timer';

export const nodeUnit = (version: string): string =>
  `[Service]\nExecStart=/var/lib/hypersync/bin/hypersync serve --data-dir /var/lib/hypersync-nodes/%i\nEnvironment=V=${version}\n`;

/** An in-memory host that records what it is asked to run. The tests in test/hosts use a real systemd. */
export class ServiceHost extends Host {
  commands: string[] = [];
  answer: (command: string) => ProgramOutcome | Promise<ProgramOutcome> = () => ({ ok: true, output: '' });

  /** Creates a host whose vendor has released a runtime without units. */
  static async create(): Promise<ServiceHost> {
    const host = new ServiceHost(await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] }));
    await makeFolders(host.disk, '/run/systemd/system');
    const runProgram = async (program: string, args: readonly string[]): Promise<ProgramOutcome> => {
      const command = [program, ...args].join(' ');
      host.commands.push(command);
      return host.answer(command);
    };
    host.overrides = { runProgram };
    return host;
  }

  /** Creates a host that has installed runtime 2.0.0 and its services. */
  static async withServices(): Promise<ServiceHost> {
    const host = await ServiceHost.create();
    await host.publishUnits('2.0.0', { [TIMER]: '[Timer]\n' });
    await host.run('--tier', 'core');
    await host.run('services', 'install');
    host.commands = [];
    return host;
  }

  async publishUnits(version: string, others: Readonly<Record<string, string>> = {}): Promise<void> {
    const files = runtimeFiles(version, 'export {};');
    const units = { [NODE]: nodeUnit(version), 'sysusers.conf': 'u hypersync\n', ...others };
    for (const [name, text] of Object.entries(units)) files.set(`systemd/${name}`, toUtf8(text));
    files.set('capabilities/updater', toUtf8('updater'));
    await this.vendor.addRuntime(version, { files });
    this.vendor.publish();
  }

  async put(path: string, text: string): Promise<void> {
    await makeFolders(this.disk, dirname(path));
    this.file(path, text);
  }

  async link(path: string, target: string): Promise<void> {
    await makeFolders(this.disk, dirname(path));
    this.disk.makeLink(target, path);
  }

  read(path: string): string | null {
    return this.disk.stat(path) === null ? null : fromUtf8(this.disk.readFile(path, 1 << 20));
  }
}
