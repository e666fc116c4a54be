import { mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { startServer } from '../../deployment/quickstart/programs.ts';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import type { Tools } from './tools.ts';

/** The only account of a Verdaccio that the tests start. */
interface VerdaccioUser {
  readonly name: string;
  readonly password: string;
}

/** The settings of a Verdaccio that also requires an account for reading. */
export function privateAccess(proxy?: string): object {
  return { packages: { '**': { access: '$authenticated', publish: '$authenticated', proxy } } };
}

/**
 * Starts a Verdaccio, creates an account and returns its token. It has its default settings, except for those that
 * reach the public registry.
 * @param options.settings They replace top-level keys of the default configuration.
 */
export async function startVerdaccio(
  tools: Tools,
  folder: string,
  options: { user: VerdaccioUser; settings?: object; onStart: (pid: number) => void },
): Promise<{ address: string; pid: number; token: string }> {
  const { user, settings, onStart } = options;
  const [, program = ''] = tools.verdaccio;
  const { getDefaultConfig } = createRequire(program)('@verdaccio/config') as { getDefaultConfig: () => object };
  const offline = JSON.stringify(
    { ...getDefaultConfig(), uplinks: {}, middlewares: { audit: { enabled: false } } },
    (key, value: unknown) => (key === 'proxy' ? undefined : value),
  );
  mkdirSync(folder, { recursive: true });
  const config = join(folder, 'config.yaml');
  // JSON is YAML.
  writeFileSync(config, JSON.stringify({ ...(JSON.parse(offline) as object), ...settings }));
  const address = `http://127.0.0.1:${await freePort()}`;
  const { pid = 0 } = await startServer(program, ['--config', config, '--listen', address], /http address/);
  onStart(pid);
  const answer = await fetch(`${address}/-/user/org.couchdb.user:${user.name}`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(user),
  });
  const { token } = (await answer.json()) as { token?: string };
  if (token === undefined) throw new Error(`Verdaccio gave no token: ${answer.status}`);
  return { address, pid, token };
}
