// A real Gitea on loopback, with a private organization for each tier.
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { BackgroundProcess, runToCompletion } from '../harness/process.ts';

const PASSWORD = 'a-password-for-one-test';
/** Gitea does not run as root. */
const ACCOUNT = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};

/** Gitea's defaults, except that it calls no other host and offers no SSH. */
const settings = (port: number) => `
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${port}
ROOT_URL = http://127.0.0.1:${port}/
OFFLINE_MODE = true
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
`;

/** Starts a Gitea with the administrator `vendor`. It stops with the test. */
export async function startGitea() {
  const folder = mkdtempSync(join(tmpdir(), 'gitea-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const port = await freePort();
  const [program, config] = [join(folder, 'gitea'), join(folder, 'app.ini')];
  // The other account may be unable to enter the folder in which the program is installed.
  copyFileSync(execFileSync('sh', ['-c', 'command -v gitea'], { encoding: 'utf8' }).trim(), program);
  writeFileSync(config, settings(port));
  chmodSync(config, 0o666);
  chmodSync(folder, 0o777);
  const options = { ...ACCOUNT, cwd: folder, env: { PATH: '/usr/bin:/bin', HOME: folder, USER: 'nobody' } };
  const flags = ['--config', config, '--work-path', folder];
  const server = new BackgroundProcess(program, ['web', ...flags], options);
  onTestFinished(() => server.stop('SIGKILL'));
  const origin = `http://127.0.0.1:${port}`;
  await server.untilReady(() => fetch(`${origin}/api/healthz`), { intervalMs: 200 });
  const user = ['--username', 'vendor', '--password', PASSWORD, '--email', 'vendor@acme.example', '--admin'];
  const made = await runToCompletion(program, ['admin', 'user', 'create', ...user, ...flags], options);
  if (made.code !== 0) throw new Error(`Gitea has created no administrator:\n${made.stdout}${made.stderr}`);

  const api = async (method: string, path: string, body: object = {}) => {
    const response = await fetch(`${origin}/api/v1/${path}`, {
      method,
      headers: { authorization: `Basic ${btoa(`vendor:${PASSWORD}`)}`, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return JSON.parse(text || '{}') as { id: number; sha1: string };
  };
  const tokenOf = async (name: string, scope: string) =>
    (await api('POST', `users/${name}/tokens`, { name: 'packages', scopes: [scope] })).sha1;
  return {
    api,
    vendorToken: await tokenOf('vendor', 'write:package'),
    /** Creates an organization and a customer who may read its packages. Returns the customer's token. */
    async organization(name: string, visibility: 'private' | 'public') {
      const username = `${name}-customer`;
      await api('POST', 'orgs', { username: name, visibility });
      const account = { username, password: PASSWORD, email: `${username}@acme.example`, must_change_password: false };
      await api('POST', 'admin/users', account);
      const team = { name: 'customers', permission: 'read', units_map: { 'repo.packages': 'read' } };
      await api('PUT', `teams/${(await api('POST', `orgs/${name}/teams`, team)).id}/members/${username}`);
      return { address: `${origin}/api/packages/${name}/npm`, token: await tokenOf(username, 'read:package') };
    },
  };
}
