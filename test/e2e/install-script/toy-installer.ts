/** @file A vendor whose installer only prints what it was given, so that publishing it is quick. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createRegistryServer, type RegistryServerOptions } from '@hypersync/registry';
import { onTestFinished } from 'vitest';
import { publishedVendor } from '../../../packages/delivery/publisher/test/published-vendor.ts';
import { runSigning } from '../../../packages/delivery/publisher/test/run-cli.ts';
import type { VendorBox } from '../../../packages/delivery/publisher/test/test-vendor.ts';
import { BackgroundProcess, type CompletedProcess } from '../../harness/process.ts';
import { installNodeWrapper } from '../node-wrapper.ts';

export const PLATFORM = `linux-${process.arch}`;

export function writeFile(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { mode: 0o755 });
  return path;
}

export function setInstaller({ checkout }: VendorBox, build: string): void {
  writeFile(
    join(checkout, 'installer/src/main.ts'),
    `import { readFileSync } from 'node:fs';
    const registry = process.env.HYPERSYNC_REGISTRY ?? null;
    console.log(JSON.stringify({ build: '${build}', args: process.argv.slice(2), input: readFileSync(0, 'utf8'), registry }));
    process.exitCode = 77;`,
  );
}

export async function toyVendor(env: Readonly<Record<string, string | undefined>> = {}): Promise<VendorBox> {
  const vendor = await publishedVendor(env);
  const at = (path: string): string => join(vendor.checkout, path);
  writeFile(at('installer/package.json'), '{"name":"@hypersync/installer","version":"0.1.0","type":"module"}');
  installNodeWrapper(vendor.checkout, PLATFORM, process.execPath);
  setInstaller(vendor, 'first');
  return vendor;
}

export function publishInstaller(vendor: VendorBox, ...flags: string[]): ReturnType<typeof runSigning> {
  return runSigning(vendor, 'installer', 'publish', '--source', vendor.checkout, '--output', 'json', ...flags);
}

/** Serves the vendor's tree on this machine until the test ends, and returns its address. */
export async function serve(vendor: VendorBox, options: Partial<RegistryServerOptions> = {}): Promise<string> {
  const { tree } = vendor.workspace.paths;
  const server = await createRegistryServer({ tree, clock: vendor.clock, recheckMs: 0, ...options });
  onTestFinished(() => server.close());
  return server.listen();
}

export interface ShellOptions {
  readonly input?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs `sh`, with a temporary directory and a home in the vendor's folder, and with no settings of this machine. */
export async function sh(
  { box }: VendorBox,
  args: readonly string[],
  options: ShellOptions = {},
): Promise<CompletedProcess> {
  const folder = join(box, 'host');
  mkdirSync(folder, { recursive: true });
  const variables = {
    PATH: '/usr/bin:/bin',
    HOME: folder,
    TMPDIR: folder,
    HYPERSYNC_CONFIG: '/dev/null',
    ...options.env,
  };
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
  const running = new BackgroundProcess('env', ['-i', ...assignments, '/bin/sh', ...args], { stdio: 'pipe' });
  running.child.stdin?.on('error', () => {}).end(options.input ?? '');
  return { ...(await running.closed), stdout: running.output('stdout'), stderr: running.output('stderr') };
}
