/** @file A network namespace with only loopback, in which OpenTofu, the emulators and the instances run. */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { BackgroundProcess } from '../../harness/process.ts';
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

  static async create(): Promise<Sandbox> {
    const sandbox = new Sandbox();
    const mirror = `provider_installation {\n  filesystem_mirror { path = "${providerMirror()}" }\n}\n`;
    writeFileSync(sandbox.path('tofurc'), mirror);
    // The AWS provider puts the account number before the host name of S3 Control.
    writeFileSync(sandbox.path('hosts'), '127.0.0.1 localhost 123456789012.localhost\n');
    const setup = 'ip link set lo up && mount --bind "$0" /etc/hosts && echo isolated && exec sleep infinity';
    await sandbox.#spawn('unshare', ['--net', '--mount', 'sh', '-c', setup, sandbox.path('hosts')]).until('isolated');
    sandbox.#enter = ['--target', String(sandbox.#children[0]!.child.pid), '--net', '--mount'];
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

  /**
   * Starts the AWS provider as a server, and returns the variables with which OpenTofu uses it. Otherwise each command
   * hashes the provider's 1.3 GB and starts it up to four times. It resolves relative paths in `folder`.
   */
  async startAwsProvider(folder: string): Promise<Record<string, string>> {
    const [program] = globSync('registry.terraform.io/hashicorp/aws/*/*/terraform-provider-*', {
      cwd: providerMirror(),
    });
    if (program === undefined) throw new Error(`The AWS provider is not in ${providerMirror()}.`);
    const variables = ['TF_LOG_SDK=off', 'TF_LOG_PROVIDER_AWS=off', `TMPDIR=${this.folder}`];
    const provider = this.start(
      'env',
      `--chdir=${this.path(folder)}`,
      ...variables,
      join(providerMirror(), program),
      '-debug',
    );
    await provider.until("}'");
    const [, address = ''] = /TF_REATTACH_PROVIDERS='(.*)'/.exec(provider.output()) ?? [];
    return { TF_REATTACH_PROVIDERS: address };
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
