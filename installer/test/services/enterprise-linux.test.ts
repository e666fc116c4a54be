import { describe, expect, it } from 'vitest';
import { ROOT } from '../fixture.ts';
import { ServiceHost, UNITS } from './service-host.ts';

const RHEL_SUDOERS = 'Defaults    secure_path = /sbin:/bin:/usr/sbin:/usr/bin\n';
const MODULE = '/usr/local/lib/hypersync/hypersync_launchers.cil';
const SUCCESS = { ok: true, output: '' };

async function installedHost(): Promise<ServiceHost> {
  const host = await ServiceHost.create();
  await host.run('--tier', 'core');
  return host;
}

/** Turns SELinux on, with a policy that gives the launchers `type` unless the installer's module is loaded. */
async function enableSelinux(host: ServiceHost, { type = 'var_lib_t', enforce = '1' } = {}): Promise<() => string> {
  await host.put('/sys/fs/selinux/enforce', enforce);
  let [label, isLoaded] = [type, false];
  host.answer = (command) => {
    if (command.startsWith('stat ')) return { ok: true, output: `system_u:object_r:${label}:s0\n` };
    if (command === 'semodule --list-modules') return { ok: true, output: isLoaded ? 'hypersync_launchers\n' : '' };
    if (command.startsWith('semodule ')) isLoaded = command.includes('--install');
    if (command.startsWith('restorecon ')) label = isLoaded ? 'bin_t' : type;
    return SUCCESS;
  };
  return () => label;
}

describe('the links for sudo', () => {
  it.each([
    ['/etc/sudoers', RHEL_SUDOERS, true],
    ['/usr/etc/sudoers', 'Defaults secure_path="/usr/sbin:/usr/bin:/sbin:/bin"\n', true],
    ['/etc/sudoers.d/site', 'Defaults:%ops env_reset, \\\n  secure_path=/usr/bin\n', true],
    ['/etc/sudoers', 'Defaults\tsecure_path="/usr/local/sbin:/usr/local/bin:/usr/bin"\n', false],
    ['/etc/sudoers', `# ${RHEL_SUDOERS}`, false],
  ])('follow %s with %j, and go with the services', async (file, text, isLinked) => {
    const host = await installedHost();
    await host.put(file, text);
    await host.run('services', 'install');
    expect(host.disk.stat('/usr/bin/hypersync')?.kind).toBe(isLinked ? 'symlink' : undefined);
    await host.run('services', 'remove');
    expect(host.disk.stat('/usr/bin/hypersync')).toBeNull();
  });

  it('give way to a warning with the full path if /usr is read-only', async () => {
    const host = await installedHost();
    await host.put('/etc/sudoers', RHEL_SUDOERS);
    const makeLink = host.disk.makeLink.bind(host.disk);
    host.disk.makeLink = (target, path) => {
      if (path.startsWith('/usr/bin/')) throw Object.assign(new Error('read-only'), { code: 'EROFS' });
      makeLink(target, path);
    };
    const stderr = expect.stringContaining(`Run ${ROOT}/bin/hypersync instead`);
    expect(await host.run('services', 'install')).toMatchObject({ code: 0, stderr });
  });
});

describe('under SELinux', () => {
  it.each(['1', '0'])(
    'with enforce=%s, the launchers are labeled once, until the host is uninstalled',
    async (enforce) => {
      const host = await installedHost();
      const label = await enableSelinux(host, { enforce });
      await host.run('services', 'install');
      expect(label()).toBe('bin_t');
      expect(host.read(MODULE)).toContain(`"${ROOT}/bin(/.*)?"`);
      expect((await host.json('services', 'install')).json).toMatchObject({ changed: false });
      await host.run('uninstall', '--yes');
      expect([label(), host.disk.stat('/usr/local/lib/hypersync')]).toEqual(['var_lib_t', null]);
    },
  );

  it.each(['bin_t', 'usr_t', 'site_exec_t'])(
    'launchers of the type %s are left alone, and only the units are labeled',
    async (type) => {
      const host = await installedHost();
      await enableSelinux(host, { type });
      await host.run('services', 'install');
      await host.run('services', 'remove');
      expect(host.commands.filter((command) => /^(semodule|restorecon)/.test(command))).toEqual([
        `restorecon -R -i ${UNITS}`,
      ]);
    },
  );

  it.each([
    ['1', 78],
    ['0', 0],
  ])('with enforce=%s, a label that does not hold is reported with the exit code %i', async (enforce, code) => {
    const host = await installedHost();
    await host.put('/sys/fs/selinux/enforce', enforce);
    host.answer = (command) => (command.startsWith('stat ') ? { ok: true, output: 'u:r:nfs_t:s0\n' } : SUCCESS);
    const stderr = expect.stringContaining(`${ROOT}/bin could not be labeled`);
    expect(await host.run('services', 'install')).toMatchObject({ code, stderr });
    expect((await host.run('services', 'remove')).code).toBe(0);
  });
});

it('an upgrade adds the label and the links that an earlier installer has left out', async () => {
  const host = await ServiceHost.withServices();
  await host.put('/etc/sudoers', RHEL_SUDOERS);
  const label = await enableSelinux(host);
  await host.publishUnits('2.1.0');
  await host.run('upgrade');
  expect([label(), host.disk.readLink('/usr/bin/hypersync')]).toEqual(['bin_t', `${ROOT}/bin/hypersync`]);
});

describe('the check of the host', () => {
  it.each([
    [['services', 'install'], 'HS-1660'],
    [['--tier', 'core', '--init'], 'HS-2906'],
  ])('makes %j name everything that is missing, and change nothing', async (argv, code) => {
    const host = await installedHost();
    await host.put('/sys/fs/selinux/enforce', '1');
    host.answer = () => ({ ok: true, output: 'systemd 241 (241)\n' });
    host.overrides = {
      ...host.overrides,
      machine: { ...host.environment().machine, isAdministrator: false },
      hasProgram: (name) => !['systemd-sysusers', 'semodule'].includes(name),
    };
    host.opened.length = 0;
    const run = await host.run(...argv, '--root', ROOT);
    for (const text of [code, 'needs root', 'this host has 241', 'systemd-sysusers, semodule', 'policycoreutils'])
      expect(run.stderr).toContain(text);
    expect([run.code, host.opened, host.disk.stat('/usr')]).toEqual([78, [], null]);
  });

  it.each([
    ['systemd 239 (239-58.0.1.el8_6.7)', 78],
    ['systemd 239 (239-82.el8_10.19)', 0],
    ['systemd 243 (243)', 78],
    ['systemd 245 (245.4-4ubuntu3)', 0],
  ])('answers %s with the exit code %i', async (banner, code) => {
    const host = await installedHost();
    host.answer = (command) => (command === 'systemctl --version' ? { ok: true, output: banner } : SUCCESS);
    expect((await host.run('services', 'install')).code).toBe(code);
  });
});
