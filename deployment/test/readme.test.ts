import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';

const PACKAGE_DIR = fileURLToPath(new URL('..', import.meta.url));
const read = (path: string): string => readFileSync(join(PACKAGE_DIR, path), 'utf8');
const README = read('README.md');
const compose = parse(read('container/compose.yaml'), { merge: true }) as {
  readonly services: Readonly<Record<string, { readonly image: string; readonly volumes: readonly string[] }>>;
};

let box = '';

beforeEach(() => {
  box = mkdtempSync(join(tmpdir(), 'readme-'));
  for (const folder of ['bin', 'var/lib/hypersync/bin', 'hyper-install'])
    mkdirSync(join(box, folder), { recursive: true });
  for (const folder of ['container', 'helm'])
    cpSync(join(PACKAGE_DIR, folder), join(box, 'deployment', folder), { recursive: true });
  writeFileSync(join(box, 'license.jwt'), 'x.y.z\n');
  const program = (path: string, text: string): void =>
    writeFileSync(join(box, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  program('bin/sudo', 'exec "$@"');
  // Without the rights and the daemons that these want, they write down how they were called.
  for (const name of ['chown', 'docker', 'helm', 'kubectl', 'openssl'])
    program(`bin/${name}`, `echo "${name} $*" >> '${box}/calls'`);
  program(
    'var/lib/hypersync/bin/hypersync',
    'for node in hypersync-0 hypersync-1 hypersync-2; do mkdir -p "cluster/$node"; echo > "cluster/$node/node.yaml"; done',
  );
});
afterEach(() => rmSync(box, { recursive: true }));

/** Runs the commands of a part of the README on a machine that has an installation and nothing else. */
function follow(part: string): readonly string[] {
  const [, commands = 'exit 1'] = new RegExp(`\n## ${part}\n.*?\`\`\`sh\n(.*?)\`\`\``, 's').exec(README) ?? [];
  const here = commands.replaceAll(/(?<![\w.])\/(etc|var\/lib)\//g, `${box}/$1/`);
  const { status, stderr } = spawnSync('sh', ['-euc', here], {
    cwd: box,
    encoding: 'utf8',
    env: { PATH: `${box}/bin:/usr/bin:/bin` },
  });
  expect([status, stderr]).toEqual([0, '']);
  return readFileSync(join(box, 'calls'), 'utf8').trim().replaceAll(box, '').split('\n');
}

const optionOf = (call: string | undefined, name: string): string | undefined =>
  new RegExp(`${name}[ =](\\S+)`).exec(call ?? '')?.[1];

describe('the commands in the README', () => {
  it('build the image that compose.yaml starts, and let its user read the mounted files', () => {
    const build = follow('Containers').find((call) => call.startsWith('docker build'));
    expect(existsSync(join(box, optionOf(build, '--file') ?? 'Dockerfile'))).toBe(true);
    const services = Object.values(compose.services);
    expect([...new Set(services.map(({ image }) => image))]).toEqual([optionOf(build, '--tag')]);
    const mounted = services.flatMap(({ volumes }) => volumes.flatMap((one) => /^\.\/(\w+)/.exec(one)?.[1] ?? []));
    expect([...new Set(mounted)].filter((name) => !README.includes(`sudo chown -R 10001 ${name}`))).toEqual([]);
  });

  it('push the image to the repository from which the chart pulls it', () => {
    const calls = follow('Kubernetes');
    const { image } = parse(read('helm/values.yaml')) as { readonly image: { readonly tag: string } };
    const pulled = `${optionOf(calls.at(-1), 'image.repository')}:${image.tag}`;
    expect(calls).toContain(`docker tag ${compose.services['n1']!.image} ${pulled}`);
    expect(calls).toContain(`docker push ${pulled}`);
  });
});
