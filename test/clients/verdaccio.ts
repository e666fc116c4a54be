import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startServer } from '../../deployment/quickstart/programs.ts';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import type { Tools } from './tools.ts';

/** The only account of a Verdaccio that the tests start. */
interface VerdaccioUser {
  readonly name: string;
  readonly password: string;
}

/**
 * Starts a Verdaccio that requires an account to read or publish, and returns that account's token.
 * @param uplink The settings of a registry to which it forwards the `@hypersync` scope.
 */
export async function startVerdaccio(
  tools: Tools,
  folder: string,
  options: { user: VerdaccioUser; uplink?: object; onStart: (pid: number) => void },
): Promise<{ address: string; pid: number; token: string }> {
  const { user, uplink, onStart } = options;
  mkdirSync(folder, { recursive: true });
  const config = join(folder, 'config.yaml');
  const rules = { access: '$authenticated', publish: '$authenticated' };
  // JSON is YAML.
  writeFileSync(
    config,
    JSON.stringify({
      storage: join(folder, 'storage'),
      auth: { htpasswd: { file: join(folder, 'htpasswd'), max_users: 1 } },
      // Verdaccio's other token format contains the password, and costs one bcrypt per request.
      security: { api: { legacy: false, jwt: { sign: { expiresIn: '1d' } } } },
      uplinks: uplink === undefined ? {} : { vendor: uplink },
      packages: { '@hypersync/*': uplink === undefined ? rules : { ...rules, proxy: 'vendor' }, '**': rules },
      middlewares: { audit: { enabled: false } },
      web: { enable: false },
      log: { type: 'stdout', format: 'pretty', level: 'warn' },
    }),
  );
  const address = `http://127.0.0.1:${await freePort()}`;
  const [, program = ''] = tools.verdaccio;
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
