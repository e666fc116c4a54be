/** @file A network namespace without a route out, in which OpenTofu and the emulators run. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { BackgroundProcess } from '../../harness/process.ts';
import type { Site } from '../../hosts/harness/site.ts';
import { removeTree } from '../harness/shared.ts';
import { run, type Run } from '../harness/vendor.ts';

/** Whether this process may create the namespaces of a sandbox. */
export const CAN_ISOLATE = spawnSync('unshare', ['--net', '--mount', 'true']).status === 0;

/** The folder in which conda's provider packages are installed, beside OpenTofu's `bin`. */
function providerMirror(): string {
  const folder = (process.env['PATH'] ?? '').split(delimiter).find((one) => existsSync(join(one, 'tofu')));
  if (folder === undefined) throw new Error('tofu is not on the PATH. .ci/run lists the conda packages to install.');
  return join(dirname(realpathSync(join(folder, 'tofu'))), '../plugins');
}

export class Sandbox {
  readonly folder = mkdtempSync(join(tmpdir(), 'hypersync-cloud-'));
  readonly #children: BackgroundProcess[] = [];
  readonly #environment = {
    PATH: `${dirname(process.execPath)}:${process.env['PATH']}:/usr/sbin`,
    HOME: this.folder,
    TF_CLI_CONFIG_FILE: join(this.folder, 'tofurc'),
    TF_CLI_ARGS: '-no-color',
    CHECKPOINT_DISABLE: '1',
    // The providers spend a third of their time collecting garbage while they build their schemas.
    GOGC: '400',
    AWS_ACCESS_KEY_ID: 'testing',
    AWS_SECRET_ACCESS_KEY: 'testing',
    AWS_EC2_METADATA_DISABLED: 'true',
    ARM_USE_CLI: 'false',
    ARM_USE_MSI: 'false',
    ARM_USE_OIDC: 'false',
    ARM_PROVIDER_ENHANCED_VALIDATION: 'false',
  };
  #enter: readonly string[] = [];

  /** Creates a sandbox on the bridge of a site, or else in a network that has only loopback. */
  static async create(site?: Site): Promise<Sandbox> {
    const sandbox = new Sandbox();
    const mirror = `provider_installation {\n  filesystem_mirror { path = "${providerMirror()}" }\n}\n`;
    writeFileSync(sandbox.path('tofurc'), mirror);
    // The AWS provider puts the account number before the host name of S3 Control.
    writeFileSync(sandbox.path('hosts'), '127.0.0.1 localhost 123456789012.localhost\n');
    const setup = 'ip link set lo up && mount --bind "$0" /etc/hosts && echo isolated && exec sleep infinity';
    const args = ['--mount', 'sh', '-c', setup, sandbox.path('hosts')];
    const holder = site?.onBridge('unshare', args) ?? sandbox.#spawn('unshare', ['--net', ...args]);
    await holder.until('isolated');
    sandbox.#enter = ['--target', String(holder.child.pid), '--net', '--mount'];
    return sandbox;
  }

  path(...parts: string[]): string {
    return join(this.folder, ...parts);
  }

  /** Runs a shell script in a folder of the sandbox. It stops at the first failure. */
  run(folder: string, script: string, env: Record<string, string> = {}): Promise<Run> {
    const args = [...this.#enter, 'bash', '-ec', `cd "$0"\n${script}`, this.path(folder)];
    return run('nsenter', args, { ...this.#environment, ...env });
  }

  /** Starts a program that runs until the sandbox is closed. */
  start(...command: string[]): BackgroundProcess {
    return this.#spawn('nsenter', [...this.#enter, ...command]);
  }

  async close(): Promise<void> {
    const running = this.#children.filter((child) => child.isRunning);
    await Promise.all(running.map((child) => child.stop('SIGKILL')));
    removeTree(this.folder);
  }

  #spawn(command: string, args: readonly string[]): BackgroundProcess {
    const child = new BackgroundProcess(command, args, { env: this.#environment });
    this.#children.push(child);
    return child;
  }
}
