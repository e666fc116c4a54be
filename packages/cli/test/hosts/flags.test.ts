import type { NetworkInterfaceInfo } from 'node:os';
import { describe, expect, it } from 'vitest';
import { addressFlag, defaultHost, nodeName } from '../../src/commands/hosts/flags.ts';
import { HostNode } from '../../src/commands/hosts/host-node.ts';
import { refuseSecondCluster, type InitFlags } from '../../src/commands/hosts/init.ts';
import { confirm } from '../../src/confirm.ts';
import type { Context } from '../../src/context.ts';
import type { Environment } from '../../src/environment.ts';
import { program } from '../program.ts';

describe('the default name of a node', () => {
  it.each([
    ['DB-1.example.com', 'db-1'],
    ['my host', 'my-host'],
    ['localhost.localdomain', 'node-10-0-0-1'],
    ['(none)', 'node-10-0-0-1'],
  ])('on the host %s is %s', (host, name) => {
    expect(nodeName(undefined, '10.0.0.1:7000', host)).toBe(name);
  });
});

describe('--address', () => {
  it.each([
    ['10.0.0.1', '10.0.0.1:7000'],
    ['DB.example:9000', 'db.example:9000'],
    ['fd00::1', '[fd00::1]:7000'],
    ['[fd00::1]', '[fd00::1]:7000'],
    ['[fd00::1]:9000', '[fd00::1]:9000'],
  ])('%s means %s', (text, address) => {
    expect(addressFlag(text, 7000)).toBe(address);
  });

  it.each(['', '0.0.0.0', '::', '10.0.0', 'a:80', 'a:65000', 'https://a', 'a"b', 'fe80::1%eth0'])(
    'refuses %j',
    (text) => {
      expect(() => addressFlag(text, 7000)).toThrow('is not an address');
    },
  );
});

describe('the default address', () => {
  const entry = (address: string) =>
    ({
      address,
      family: address.includes(':') ? 'IPv6' : 'IPv4',
      internal: address === '127.0.0.1',
    }) as NetworkInterfaceInfo;
  const interfaces = (table: Record<string, string[]>) =>
    Object.fromEntries(Object.entries(table).map(([name, addresses]) => [name, addresses.map(entry)]));
  const route = (name: string, metric: number) =>
    `${name}\t00000000\t0100000A\t0003\t0\t0\t${metric}\t00000000\t0\t0\t0\n`;

  it('is that of the best default route', () => {
    const found = interfaces({ wlan0: ['192.168.0.5'], eth0: ['fe80::1', 'fd00::1', '10.0.0.1'] });
    expect(defaultHost(found, route('wlan0', 600) + route('eth0', 100))).toBe('10.0.0.1');
  });

  it('skips loopback, link-local addresses and container bridges if there is no default route', () => {
    const local = { lo: ['127.0.0.1'], docker0: ['172.17.0.1'], eth0: ['169.254.3.4', 'fe80::1'] };
    expect(defaultHost(interfaces({ ...local, eth1: ['fd00::2'] }), '')).toBe('fd00::2');
    expect(() => defaultHost(interfaces(local), '')).toThrow('no network address');
  });
});

it.each([
  [['init', '--expect', '0'], '--expect must be'],
  [['init', '--certificate-lifetime', '1h'], 'from 1d to 1825d'],
  [['invite', '--expires', 'soon'], '--expires must be a duration'],
  [['join'], 'The invitation is missing'],
  [['join', '-'], 'Standard input contains no invitation'],
  [['join', '-', '--name', '../x'], 'is not a valid name'],
  [['join', `hsi1.${'e'.repeat(40)}`], 'other users can see'],
  [['clients', 'issue', '../x'], 'is not a valid name'],
  [['clients', 'revoke'], 'Name either a client'],
  [['issuer', 'use', 'a', '--ca-hash', 'x'], '--ca-hash must be'],
])('%j is refused before the host is examined', async (argv, message) => {
  const { code, err } = await program(null, ...argv);
  expect(err).toContain(message);
  expect([64, 65]).toContain(code);
});

it('without a terminal, a question is answered with no, whatever standard input holds', async () => {
  const environment = { stdin: () => [Buffer.from('yes\n')], isInteractive: () => false } as unknown as Environment;
  expect(await confirm(environment, 'Found a second, empty cluster here?')).toBe(false);
});

it('without a terminal, init needs --new-cluster while other hosts call, also with a backup of the issuer', async () => {
  const context = { environment: { isInteractive: () => false } } as unknown as Context;
  const check = (flags: InitFlags, callers = ['192.0.2.1']): Promise<void> =>
    refuseSecondCluster(context, flags, callers, new HostNode('a'));
  const refusal = { code: 'HS-1612', hint: expect.stringContaining('--new-cluster') };
  await expect(check({})).rejects.toMatchObject(refusal);
  await expect(check({ issuerBackup: 'issuer.backup' })).rejects.toMatchObject(refusal);
  await expect(check({ newCluster: true })).resolves.toBeUndefined();
  await expect(check({ issuerBackup: 'issuer.backup' }, [])).resolves.toBeUndefined();
});
