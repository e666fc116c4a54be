import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { handCopiedVersions } from '../../src/services/release-units.ts';
import { findEdits } from '../../src/services/unit-edits.ts';
import { ETC, NODE, nodeUnit, ServiceHost, UNITS } from './service-host.ts';

const COPY = `${ETC}/${NODE}`;
const ENABLED = `${ETC}/multi-user.target.wants/hypersync@n1.service`;
const [RELEASED = ''] = handCopiedVersions(NODE);

async function setUpByHand(unit: string): Promise<ServiceHost> {
  const host = await ServiceHost.create();
  await host.publishUnits('2.0.0');
  await host.run('--tier', 'core');
  await host.put(COPY, unit);
  await host.link(ENABLED, COPY);
  return host;
}

it.each(handCopiedVersions(NODE).map((text, index) => ({ text, index })))(
  'replaces an unedited copy of released unit $index, and keeps it enabled',
  async ({ text }) => {
    const host = await setUpByHand(text);
    expect((await host.json('services')).json).toMatchObject({ installed: false, shadowed: [COPY] });
    expect((await host.json('services', 'install')).json).toMatchObject({ adopted: [COPY], shadowed: [] });
    expect(host.disk.readDirectory(ETC)).toEqual(['multi-user.target.wants']);
    expect(host.disk.readLink(ENABLED)).toBe(`${UNITS}/${NODE}`);
  },
);

it('replaces an unedited copy of the unit of an earlier generation', async () => {
  const host = await setUpByHand(nodeUnit('2.0.0'));
  await host.publishUnits('2.1.0');
  await host.run('upgrade');
  expect((await host.json('services', 'install')).json).toMatchObject({ adopted: [COPY], shadowed: [] });
  expect(host.disk.readDirectory(ETC)).toEqual(['multi-user.target.wants']);
});

it('moves added settings and changed limits to a drop-in, and saves the copy', async () => {
  const edited = RELEASED.replace('LimitNOFILE=65536', 'LimitNOFILE=9000\nEnvironment=A=b');
  const host = await setUpByHand(edited);
  expect((await host.run('services', 'install')).stderr).toContain(`${COPY}.d/00-adopted.conf`);
  expect(host.read(`${COPY}.d/00-adopted.conf`)).toBe('[Service]\nLimitNOFILE=9000\nEnvironment=A=b\n');
  expect(host.read(`${COPY}.saved`)).toBe(edited);
  expect(host.read(COPY)).toBeNull();
});

it('keeps a copy with other edits in use until it is told to replace it', async () => {
  const edited = RELEASED.replace('/var/lib/hypersync-nodes/%i\nExecReload', '/data\nExecReload');
  const host = await setUpByHand(edited);
  expect((await host.run('services', 'install')).stderr).toContain('--replace-edited');
  await host.publishUnits('2.1.0');
  expect((await host.run('upgrade')).stderr).toContain(`${COPY} was edited and stays in use`);
  expect(host.read(COPY)).toBe(edited);
  expect((await host.json('services', 'install', '--replace-edited')).json).toMatchObject({ adopted: [COPY] });
  expect(host.read(`${COPY}.saved`)).toBe(edited);
});

it.each([NODE, 'hypersync-updater@.service'])('recognizes the %s with which a cloud instance boots', (name) => {
  const copy = readFileSync(new URL(`../../../deployment/cloud/cluster/boot/${name}`, import.meta.url), 'utf8');
  expect(findEdits(copy, handCopiedVersions(name))).toEqual({ kind: 'none' });
});

it('keeps a mask', async () => {
  const host = await setUpByHand('');
  await host.link('/etc/sysusers.d/hypersync.conf', '/dev/null');
  const { json } = await host.json('services', 'install', '--replace-edited');
  expect(json).toMatchObject({ adopted: [], shadowed: [] });
  expect(host.read(COPY)).toBe('');
  expect(host.disk.readLink('/etc/sysusers.d/hypersync.conf')).toBe('/dev/null');
});

it.each([
  ['comments and spacing', '# Mine.\n[Service]\r\nUser = a\nExecStart=x \\\n y\n\nEnvironment=A\n', 'none'],
  ['a removed setting', '[Service]\nExecStart=x  y\nEnvironment=A\n', 'other'],
  ['a command before the shipped one', '[Service]\nUser=a\nExecStart=z\nExecStart=x  y\nEnvironment=A\n', 'other'],
  ['another target', '[Service]\nUser=a\nExecStart=x  y\nEnvironment=A\n[Install]\nWantedBy=b\n', 'other'],
  ['another user', '[Service]\nUser=b\nExecStart=x  y\nEnvironment=A\n', 'drop-in'],
])('classifies an edit of %s', (_, copy, kind) => {
  expect(findEdits(copy, ['[Service]\nUser=a\nExecStart=x  y\nEnvironment=A\n']).kind).toBe(kind);
});

it('carries over a variable that was added before the shipped ones, unless it has the name of one', () => {
  const shipped = '[Service]\nEnvironment=FILE=a\n';
  const editsWith = (line: string) => findEdits(shipped.replace('[Service]\n', `[Service]\n${line}\n`), [shipped]);
  expect(editsWith('Environment=A=b')).toEqual({ kind: 'drop-in', text: '[Service]\nEnvironment=A=b\n' });
  expect(editsWith('Environment=FILE=b')).toEqual({ kind: 'other' });
});
