/** @file Runs the playbook that customers copy with Debian's Ansible, on a root in a temporary folder. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { shellWord } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { blocksOf } from './harness/manual.ts';
import { SHORT_SELF_TEST } from './harness/node-flags.ts';
import { run, Vendor } from './harness/vendor.ts';

const PLAYBOOK = fileURLToPath(new URL('../../deployment/ansible/hypersync.yml', import.meta.url));
/** By default, Ansible looks for a task's result every millisecond, and compresses each module for the transfer. */
const CONFIGURATION = '[defaults]\ninternal_poll_interval = 0.05\nmodule_compression = ZIP_STORED\n';

it('the playbook changes a host once and for a renewed license, and --check agrees', async () => {
  const vendor = await Vendor.create();
  onTestFinished(() => vendor.close());
  const [, registry, , ca] = await vendor.serveAt('127.0.0.1');
  const license = vendor.path('license.jwt');
  const issue = async (serial: string): Promise<void> => {
    const terms = ['--customer', 'Customer', '--tier', 'Basic', '--serial', serial];
    await vendor.publish('license', 'issue', ...terms, '--out', vendor.path(serial));
    writeFileSync(license, readFileSync(vendor.path(serial)));
  };
  writeFileSync(vendor.path('installer.sh'), `exec ${vendor.installer.map(shellWord).join(' ')} "$@"\n`);

  const [shown] = blocksOf('packages/docs/operations/automating-hosts.md', 'Run the playbook', 'yaml');
  const { vars } = parse(shown!).hypersync;
  const local = { tier: 'Basic', root: vendor.path('root'), registry, ca: 'registry-ca.crt', self_test_timeout: 600 };
  const variables = {
    hypersync_settings: { ...vars.hypersync_settings, ...local },
    hypersync_installer: vendor.path('installer.sh'),
    hypersync_files: [license, ca],
    hypersync_cluster: false,
  };
  expect(Object.keys(vars).sort()).toEqual(Object.keys(variables).sort());
  const host = { ansible_connection: 'local', ansible_become: false, ansible_python_interpreter: '/usr/bin/python3' };
  writeFileSync(vendor.path('inventory.json'), JSON.stringify({ hypersync: { hosts: { host }, vars: variables } }));
  writeFileSync(vendor.path('ansible.cfg'), CONFIGURATION);
  const folders = { ANSIBLE_HOME: vendor.path('ansible'), ANSIBLE_CONFIG: vendor.path('ansible.cfg') };
  const env = { ...SHORT_SELF_TEST, ...folders, ANSIBLE_PIPELINING: 'true', LC_ALL: 'C.UTF-8' };
  const changes = async (...flags: string[]): Promise<number> => {
    const args = ['-i', vendor.path('inventory.json'), PLAYBOOK, ...flags];
    const { code, stdout, stderr } = await run('ansible-playbook', args, env);
    expect(code, stdout + stderr).toBe(0);
    return Number(/changed=(\d+)/.exec(stdout)?.[1]);
  };

  await issue('FIRST');
  expect([await changes('--check'), existsSync(vendor.path('root'))]).toEqual([1, false]);
  expect([await changes(), await changes(), await changes('--check')]).toEqual([1, 0, 0]);
  await issue('RENEWED');
  expect([await changes('--check'), await changes()]).toEqual([1, 1]);
  expect((await vendor.install('root', 'license')).json.license.serial).toBe('RENEWED');
});
