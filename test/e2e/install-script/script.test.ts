// @module-tag slow
import { once } from 'node:events';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { issueCertificates } from '@hypersync/network';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../../../installer/src/config-file.ts';
import type { VendorBox } from '../../../packages/delivery/publisher/test/test-vendor.ts';
import { PLATFORM, publishInstaller, serve, sh, toyVendor, writeFile } from './toy-installer.ts';

let vendor: VendorBox;
let url = '';
let script = '';
beforeEach(async () => {
  vendor = await toyVendor();
  await publishInstaller(vendor);
  url = await serve(vendor);
  script = await (await fetch(`${url}/install.sh`)).text();
});

const leftOver = (): string[] => readdirSync(join(vendor.box, 'host'));
const piped = (args: readonly string[], env: Record<string, string> = {}): ReturnType<typeof sh> =>
  sh(vendor, ['-s', '--', ...args], { input: script, env: { HYPERSYNC_REGISTRY: url, ...env } });

it('passes on its arguments, its standard input and the exit code, and leaves nothing behind', async () => {
  const args = ['--tier', 'QM Venture', '', '$(false) *', '--registry', `${url}/`];
  const fromPipe = await piped(args, { HYPERSYNC_REGISTRY: 'http://127.0.0.1:1' });
  expect([fromPipe.code, JSON.parse(fromPipe.stdout)]).toMatchObject([77, { args, input: '' }]);
  const file = writeFile(join(vendor.box, 'install.sh'), script);
  const fromFile = await sh(vendor, [file, `--registry=${url}`, '--join', '-'], { input: 'an invitation' });
  expect(JSON.parse(fromFile.stdout)).toMatchObject({ input: 'an invitation' });
  expect(leftOver()).toEqual([]);
});

it('refuses an argument for standard input before it downloads, if that input is the script', async () => {
  const stderr = expect.stringMatching(/^install.sh: .*standard input.*\nnext: .*sh install.sh --join - <.*\n$/);
  for (const args of [['--join', '-'], ['--join=-'], ['--license', '-', '--init'], ['--join', '/dev/stdin']])
    expect(await piped(args)).toMatchObject({ code: 64, stdout: '', stderr });
  const inline = await sh(vendor, ['-c', script, 'sh', `--registry=${url}`, '--join', '-'], { input: 'an invitation' });
  expect(JSON.parse(inline.stdout)).toMatchObject({ input: 'an invitation' });
});

it('does nothing if it is cut off at any point', async () => {
  const file = writeFile(join(vendor.box, 'install.sh'), script);
  // With an empty PATH, the first command that a part of the script ran would complain.
  const sweep = `for size in $(seq 1 7 "$2") "$2"; do head -c "$size" "$1" | PATH=/nowhere /bin/sh -s -- --tier CORE; done`;
  const { stdout, stderr } = await sh(vendor, ['-c', sweep, 'sh', file, String(script.lastIndexOf('}'))]);
  const lines = stderr.split('\n').filter((line) => line !== '');
  expect(lines.length).toBeGreaterThan(100);
  expect([stdout, lines.filter((line) => !/syntax error|unexpected EOF/i.test(line))]).toEqual(['', []]);
});

it.each([
  ['is cut off', 69, (bytes: Uint8Array) => ({ length: bytes.length, body: bytes.subarray(0, 500) })],
  ['ends early without saying so', 80, (bytes: Uint8Array) => ({ length: 500, body: bytes.subarray(0, 500) })],
  ['is another program', 80, () => ({ length: 8, body: 'echo ran' })],
])('does not run an installer that %s', async (_, code, answer) => {
  const { length, body } = answer(await (await fetch(`${url}/hyper-install-${PLATFORM}`)).bytes());
  const mirror = createServer((_request, response) => {
    response.writeHead(200, { 'content-length': length, connection: 'close' }).end(body);
  });
  onTestFinished(() => void mirror.close());
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
  const run = await piped([], { HYPERSYNC_REGISTRY: `http://127.0.0.1:${(mirror.address() as AddressInfo).port}` });
  expect([run.code, run.stdout, leftOver()]).toEqual([code, '', []]);
});

it.each([
  ['musl', { getconf: 'exit 1', ldd: 'echo "musl libc (x86_64)" >&2; exit 1' }, 'but this host has musl'],
  ['an old glibc', { getconf: 'echo glibc 2.26' }, 'needs glibc 2.28 or newer, but this host has glibc 2.26'],
  ['another architecture', { uname: '[ "$1" = -s ] && echo Linux || echo riscv64' }, 'this is Linux on riscv64'],
  [
    'a platform that is not published',
    { uname: `[ "$1" = -s ] && echo Linux || echo ${process.arch === 'x64' ? 'aarch64' : 'x86_64'}` },
    `only for ${PLATFORM}`,
  ],
])('refuses a host with %s', async (_, programs, message) => {
  for (const [name, text] of Object.entries(programs)) writeFile(join(vendor.box, 'bin', name), `#!/bin/sh\n${text}\n`);
  const run = await piped([], { PATH: `${vendor.box}/bin:/usr/bin:/bin` });
  expect([run.code, run.stderr]).toEqual([78, expect.stringContaining(message)]);
});

it('accepts the glibc of RHEL 8', async () => {
  writeFile(join(vendor.box, 'bin/getconf'), '#!/bin/sh\necho glibc 2.28\n');
  expect((await piped([], { PATH: `${vendor.box}/bin:/usr/bin:/bin` })).code).toBe(77);
});

it('names everything that the host lacks at once, before it writes anything', async () => {
  const PATH = join(vendor.box, 'bin');
  writeFile(join(PATH, 'getconf'), '#!/bin/sh\necho glibc 2.17\n');
  for (const name of 'uname sed dirname sha512sum sha256sum mktemp touch chmod rm cat mkdir tail mv'.split(' '))
    symlinkSync(`/usr/bin/${name}`, join(PATH, name));
  const run = await piped([], { PATH });
  expect([run.code, run.stderr, leftOver()]).toEqual([
    78,
    expect.stringMatching(/glibc 2.17.*: curl, tar, gzip\./),
    [],
  ]);
});

it('does not print credentials in the address of the registry', async () => {
  const run = await piped(['--registry', url.replace('//', '//me:secret@')]);
  expect([run.code, run.stderr]).toEqual([64, expect.not.stringContaining('secret')]);
});

it('installs from the mirror that served it, unless the host names a registry', async () => {
  script = await (await fetch(`${await serve(vendor, { origin: url })}/install.sh`)).text();
  expect(JSON.parse((await piped([], { HYPERSYNC_REGISTRY: '' })).stdout)).toMatchObject({ registry: url });
  expect((await piped([], { HYPERSYNC_REGISTRY: 'http://127.0.0.1:1' })).code).toBe(69);
});

it.each(['curl', 'wget'])(
  'downloads with %s, and takes a private CA from a flag, a variable or the file',
  async (tool) => {
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'registry', hosts: ['127.0.0.1'] }] });
    const { certificate: cert, key } = nodes.get('registry')!;
    url = await serve(vendor, { tls: { cert, key } });
    const ca = writeFile(join(vendor.box, 'etc/our ca.crt'), authority.certificate);
    const config = writeFile(join(vendor.box, 'etc/install.yaml'), `registry: '${url}' # ours\nca: our ca.crt\n`);
    const PATH = join(vendor.box, 'bin');
    mkdirSync(PATH);
    const others = 'sh uname sed dirname sha512sum sha256sum mktemp touch chmod rm cat mkdir tail tar gzip mv';
    for (const name of [tool, ...others.split(' ')]) symlinkSync(`/usr/bin/${name}`, join(PATH, name));

    expect(await piped([], { PATH })).toMatchObject({ code: 69, stderr: expect.stringContaining('--ca FILE') });
    expect((await piped(['--ca', ca], { PATH })).code).toBe(77);
    expect((await piped([], { PATH, HYPERSYNC_CA: ca })).code).toBe(77);
    expect((await piped(['--config', config], { PATH, HYPERSYNC_REGISTRY: '' })).code).toBe(77);
  },
);

it('reads the registry from a file in each form that the installer accepts', async () => {
  const plain = `registry: ${url}\ntier: CORE\n`;
  const windows = `\uFEFF${plain.replaceAll('\n', '\r\n')}`;
  const forms = {
    'byte-order mark': windows,
    'UTF-16': Buffer.from(windows, 'utf16le'),
    'UTF-16 big endian': Buffer.from(windows, 'utf16le').swap16(),
    'carriage returns': `tier: CORE\rregistry: ${url}\r`,
    indented: `---\n  # registry: http://127.0.0.1:2\n  registry :\t"${url}"\t# ours\n  tier: CORE`,
    'next line': `registry:\r\n\r\n  ${url}\r\nregistry-kind: hypersync\r\n`,
    folded: `registry: >-\n  ${url}\n`,
    JSON: JSON.stringify({ tier: 'CORE', registry: url }),
    'indented JSON': JSON.stringify({ registry: url, tier: 'CORE' }, null, 2),
  };
  // A form that is not understood must end at this closed port, and not at the vendor's address.
  script = script.replace(/^vendor=.*$/m, 'vendor=http://127.0.0.1:1');
  const config = join(vendor.box, 'install.yaml');
  for (const [form, bytes] of Object.entries(forms)) {
    writeFileSync(config, bytes);
    expect(readConfig(config, ['registry', 'registry-kind', 'tier']).get('registry')?.value, form).toBe(url);
    expect((await piped(['--config', config], { HYPERSYNC_REGISTRY: '' })).code, form).toBe(77);
  }
});
