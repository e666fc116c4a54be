import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fixedClock, toUtf8 } from '@hypersync/base';
import { runInstaller, type InstallerEnvironment, type SelfTestOutcome } from '@hypersync/installer';
import { capabilityPath } from '@hypersync/manifest/builds';
import type { Registry, RegistryOptions } from '@hypersync/registry-client';
import { openStore } from '@hypersync/store';
import { fakeRegistry, MemoryDisk, memoryLockFiles, type FakeVendor } from '@hypersync/testkit';
import { runtimeFiles } from '../../packages/sdk/testkit/src/fakes/vendor-artifacts.ts';
import type { Context } from '../src/context.ts';
import { withRememberedSource } from '../src/desired/source.ts';
import { createReporter } from '../src/report.ts';
import { resolveSettings } from '../src/settings.ts';

export interface Run {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  /** The JSON on stdout. */
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly json: any;
}

export const passed: SelfTestOutcome = { exitCode: 0, timedOut: false, stdout: '{"ok":true}', stderr: '' };
export const failed: SelfTestOutcome = {
  exitCode: 70,
  timedOut: false,
  stdout: '{"ok":false,"error":{"message":"raft decided nothing"}}',
  stderr: '',
};

/** An in-memory host with a disk, a clock and a fake registry. */
export class Host {
  disk = new MemoryDisk();
  readonly clock;
  readonly vendor: FakeVendor;
  selfTest: (request: { runtime: string; root: string }) => SelfTestOutcome | Promise<SelfTestOutcome> = () => passed;
  /** Overrides of the default environment for later runs. */
  overrides: Partial<InstallerEnvironment> = {};
  registry: (options: RegistryOptions) => Registry;
  readonly opened: RegistryOptions[] = [];

  constructor(vendor: FakeVendor) {
    this.vendor = vendor;
    this.clock = fixedClock(vendor.now);
    this.registry = () => fakeRegistry(vendor);
    this.disk.makeDirectory('/tmp', 0o777);
  }

  /** Publishes a runtime that declares these capabilities. */
  async publishRuntime(version: string, ...capabilities: string[]): Promise<void> {
    const files = runtimeFiles(version, 'export {};');
    for (const name of capabilities) files.set(capabilityPath(name), toUtf8(name));
    await this.vendor.addRuntime(version, { files });
    this.vendor.publish();
  }

  file(path: string, text: string): string {
    if (this.disk.stat(path) !== null) this.disk.remove(path);
    this.disk.writeFile(path, new TextEncoder().encode(text), 0o644);
    return path;
  }

  /** Returns the environment of a command whose output goes to `out` and `err`. */
  environment(argv: string[] = [], out: string[] = [], err: string[] = []): InstallerEnvironment {
    return {
      argv,
      env: {},
      cwd: '/tmp',
      stdout: { write: (text) => out.push(text) },
      stderr: { write: (text) => err.push(text) },
      fs: this.disk,
      clock: this.clock,
      anchor: this.vendor.anchor,
      nodePath: process.execPath,
      machine: { node: 'v26.15.1', cores: 64, memoryBytes: 2 ** 40, home: '/home/u', isAdministrator: true },
      interrupted: new AbortController().signal,
      openRegistry: async (options) => {
        this.opened.push(options);
        return this.registry(options);
      },
      spawnSelfTest: async (request) => this.selfTest(request),
      confirm: null,
      locks: memoryLockFiles(),
      ...this.overrides,
    };
  }

  async run(...argv: string[]): Promise<Run> {
    const out: string[] = [];
    const err: string[] = [];
    const code = await runInstaller(this.environment(argv, out, err));
    const stdout = out.join('');
    let json: unknown = null;
    try {
      json = JSON.parse(stdout);
    } catch {
      // Runs a command with text output.
    }
    return { code, stdout, stderr: err.join(''), json };
  }

  /** Runs a command with JSON output. */
  json(...argv: string[]): Promise<Run> {
    return this.run(...argv, '--output', 'json');
  }

  get current(): string | null {
    return this.disk.stat('/var/lib/hypersync/current') === null
      ? null
      : this.disk.readLink('/var/lib/hypersync/current');
  }
}

export const ROOT = '/var/lib/hypersync';

/** License files are read from the real disk, by the registry client. */
export function writeSecret(text: string): string {
  const path = `${mkdtempSync(`${tmpdir()}/hs-license-`)}/license.jwt`;
  writeFileSync(path, `${text}\n`);
  return path;
}

/** Returns the context of a long-running command on a host, such as its updater. */
export async function contextOf(host: Host, errors: string[] = []): Promise<Context> {
  const environment = host.environment([], [], errors);
  const { fs, clock, locks } = environment;
  const store = openStore({ root: ROOT, fs, clock, ...(locks && { locks }) });
  const settings = withRememberedSource(environment, await resolveSettings(environment, {}), { usesBundle: true });
  return { environment, settings, report: createReporter(environment, 'text'), store };
}

/** Lets a shell split the command that follows `lead` in a message, and returns its arguments. */
export function printedCommand(text: string, lead: string): string[] {
  const command = text.split(`${lead} hyper-install `)[1]?.split('\n')[0];
  if (command === undefined) throw new Error(`No command follows "${lead}" in: ${text}`);
  return execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');
}
