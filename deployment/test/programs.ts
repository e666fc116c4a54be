import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const PACKAGE_DIR = fileURLToPath(new URL('..', import.meta.url));
export const CHART = join(PACKAGE_DIR, 'helm');

export const isInstalled = (program: string): boolean =>
  (process.env['PATH'] ?? '').split(delimiter).some((folder) => existsSync(join(folder, program)));

/** What a command printed. Throws where it fails, or only warns. */
export function outputOf([program = '', ...args]: readonly string[], input = ''): string {
  // Helm spends a third of its time collecting garbage, and ends long before it needs to.
  const env = { ...process.env, GOGC: 'off' };
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8', input, env });
  if (status !== 0 || stderr !== '') throw new Error(`${program} ended with ${status}: ${stderr}${stdout}`);
  return stdout;
}

/** Returns the command that runs Compose: a program of its own if there is one, and otherwise Docker's plugin. */
export function composeCommand(): readonly string[] {
  return isInstalled('docker-compose') ? ['docker-compose'] : ['docker', 'compose'];
}

export const REGISTRY_CHART = join(PACKAGE_DIR, 'registry/helm');
/** Values with which the registry's chart renders all of its objects. */
export const REGISTRY_VALUES = {
  tree: 's3://acme-registry/tree',
  storeSecret: 'registry-store',
  image: { repository: 'images.example/hyper-registry' },
  ingress: { host: 'registry.example', tlsSecret: 'registry-tls' },
};
