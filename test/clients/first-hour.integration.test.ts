import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { NodeHost } from '../e2e/harness/nodes.ts';
import { runToCompletion } from '../harness/process.ts';

const PAGES = ['tutorials/first-cluster.md', 'tutorials/first-application.md', 'applications/python.md'];
/** The pages name fixed ports, and leave their nodes running. */
const NAMESPACES = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** The commands whose output has no path, time or ID. */
const IS_REPEATABLE = /^(hypersync (put|get) |node first|\S*python3 )/;

const read = (page: string) => readFileSync(new URL(`../../packages/docs/${page}`, import.meta.url), 'utf8');

it('a reader can form a cluster, restore it, migrate it, and use it from JavaScript and Python', async () => {
  const host = await NodeHost.create();
  onTestFinished(() => host.remove());
  const text = PAGES.map(read).join('\n');
  const programs = [...text.matchAll(/ave this as `(.+)`:\n\n```\w+\n([^]*?)^```/gm)];
  for (const [, name, code] of programs) writeFileSync(join(host.folder, name!), code!);
  const [installation, ...steps] = [...text.matchAll(/^\$ (.*)\n([^]*?)(?=^\$ |^```)/gm)];
  expect(installation![1]).toContain('--root ~/hypersync');

  const script = [
    'set -ex; ip link set lo up; ln -s root hypersync',
    ...steps.flatMap(([, command = '']) => [
      // Only on a terminal does get end its output with a line feed.
      IS_REPEATABLE.test(command) ? `printed=$(${command}); echo "$printed" >>~/output` : command,
      ...(command.startsWith('mkdir ~/tutorial') ? ['mv ~/*.js ~/*.py .'] : []),
    ]),
  ].join('\n');
  const env = { PATH: process.env['PATH'], HOME: host.folder, npm_config_offline: 'true' };
  const { code, stderr } = await runToCompletion('unshare', [...NAMESPACES, 'bash', '-c', script], {
    cwd: host.folder,
    env,
  });
  expect(code, stderr).toBe(0);

  const shown = steps.filter(([, command]) => IS_REPEATABLE.test(command!)).map(([, , output]) => output);
  expect(readFileSync(join(host.folder, 'output'), 'utf8')).toBe(shown.join(''));
});
