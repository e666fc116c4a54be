import { runPublisher } from '../src/index.ts';
import { checkOutput } from './output-schema.ts';
import type { VendorBox } from './test-vendor.ts';

/** Runs `hyper-publish` in a vendor's workspace. `json` parses its output and validates it against its schema. */
export async function runCli(vendor: VendorBox, args: readonly string[], stdin = '') {
  let [stdout, stderr] = ['', ''];
  const code = await runPublisher(args, {
    clock: vendor.clock,
    stdout: { write: (text) => (stdout += text) },
    stderr: { write: (text) => (stderr += text) },
    stdin: (async function* () {
      yield stdin;
    })(),
    env: { ...vendor.workspace.env, HYPERSYNC_WORKSPACE: vendor.workspace.directory },
  });
  const json = (): Record<string, never> => {
    const value = JSON.parse(stdout) as Record<string, never>;
    checkOutput(value);
    return value;
  };
  return { code, stdout, stderr, json };
}

/** Like {@link runCli}, with the vendor's passphrase. */
export function runSigning(vendor: VendorBox, ...args: readonly string[]): ReturnType<typeof runCli> {
  return runCli(vendor, [...args, '--passphrase-stdin'], `${vendor.passphrase.reveal()}\n`);
}
