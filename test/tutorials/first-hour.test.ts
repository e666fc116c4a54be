// Follows the README and the first tutorials in their order, as one reader with one clone and one home directory.
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { blocksOf } from '../e2e/harness/manual.ts';
import { SHORT_SELF_TEST } from '../e2e/harness/node-flags.ts';
import { removeTree } from '../e2e/harness/shared.ts';
import { copyCheckout, makeRepository, SYSTEM } from '../harness/fresh-clone.ts';
import { BackgroundProcess, runToCompletion } from '../harness/process.ts';

/** The pages leave their servers running. */
const OWN_PROCESSES = ['unshare', '--map-root-user', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** The commands whose output has no path, time or ID. */
const IS_REPEATABLE = /^(hypersync (put|get) |node first|\S*python3 )/;

const home = mkdtempSync(join(tmpdir(), 'hypersync-reader-'));
const clone = join(home, 'clone');
const shell = { cwd: clone, env: { ...SYSTEM, ...SHORT_SELF_TEST, HOME: home } };
const [quickStart = '', demoCommand = '', ...otherCommands] = blocksOf('README.md', 'Try it')[0]!.trim().split('\n');

const read = (page: string) => readFileSync(new URL(`../../packages/docs/${page}`, import.meta.url), 'utf8');
const withoutPortsAndIds = (text: string) => text.replaceAll(/(?<=process |:)\d+ */g, 'N');

/** Runs a script in the clone until its first failure, and returns its output. */
async function run(script: string, prefix: readonly string[] = []): Promise<string> {
  const { code, stdout, stderr } = await runToCompletion('env', [...prefix, 'bash', '-exc', script], shell);
  expect(code, `${stdout.slice(-3000)}${stderr.slice(-3000)}`).toBe(0);
  return stdout;
}

beforeAll(async () => {
  await copyCheckout(clone);
  await makeRepository(clone);
  expect(await run(quickStart)).toContain('\nDone. ');
});
afterAll(() => removeTree(home));

it("the README's demo prints what the README shows, starts without a warning, and survives its leader", async () => {
  expect(otherCommands).toEqual([]);
  await using demo = new BackgroundProcess('bash', ['-c', `exec ${demoCommand}`], shell);
  await demo.until('Press Ctrl-C');
  const printed = demo.output('stdout');
  expect(withoutPortsAndIds(printed)).toContain(withoutPortsAndIds(blocksOf('README.md', 'Try it', 'text')[0]!));
  expect(printed).toMatch(/^ {2}[\d.:]+,[\d.:]+,[\d.:]+ \S+\/clients\/app$/m);

  for (const [dashboard] of printed.matchAll(/http:\S+/g)) {
    const headers = { accept: 'text/event-stream', 'last-event-id': '0' };
    const { body } = await fetch(`${dashboard}/v1/cluster/events`, { headers });
    let events = '';
    for await (const text of body!.pipeThrough(new TextDecoderStream())) {
      events += text;
      if (events.includes('leader.changed')) break;
    }
    expect(events).toContain('leader.changed');
    expect(events).not.toContain('peer.lost');
  }

  const suggested = /Try in another terminal:\n([^]*?)\n\n/.exec(printed)![1]!;
  expect(suggested).toMatch(/kill -9 \d+ +# kills the leader/);
  const hypersync = demoCommand.replace(/ demo$/, '');
  const afterFailure = `${hypersync} put color green; ${hypersync} get color`;
  expect(await run(`${suggested}\n${afterFailure}`)).toMatch(/color = blue\nblue\s*decided: color = green\ngreen\s*$/);
});

it('a reader can form a cluster, restore it, migrate it, and use it from JavaScript and Python', async () => {
  const pages = ['tutorials/first-cluster.md', 'tutorials/first-application.md', 'applications/python.md'];
  const text = pages.map(read).join('\n');
  const programs = [...text.matchAll(/ave this as `(.+)`:\n\n```\w+\n([^]*?)^```/gm)];
  for (const [, name, code] of programs) writeFileSync(join(home, name!), code!);
  const steps = [...text.matchAll(/^\$ (.*)\n([^]*?)(?=^\$ |^```)/gm)];

  const script = [
    'ip link set lo up; export npm_config_offline=true',
    ...steps.flatMap(([, command = '']) => [
      // Only on a terminal does get end its output with a line feed.
      IS_REPEATABLE.test(command) ? `printed=$(${command}); echo "$printed" >>~/output` : command,
      ...(command.startsWith('mkdir ~/tutorial') ? ['mv ~/*.js ~/*.py .'] : []),
    ]),
  ].join('\n');
  // The pages name fixed ports.
  await run(script, [...OWN_PROCESSES, '--net']);

  const shown = steps.filter(([, command]) => IS_REPEATABLE.test(command!)).map(([, , output]) => output);
  expect(readFileSync(join(home, 'output'), 'utf8')).toBe(shown.join(''));
});

it('the same reader can then publish a release as a vendor, and install it', async () => {
  const blocks = [...read('tutorials/first-release.md').matchAll(/^```sh\n([^]*?)^```$/gm)].map(([, block]) => block);
  // This page needs npm's registry, so it cannot have a network of its own.
  const printed = await run(blocks.join('').replaceAll('4873', String(await freePort())), OWN_PROCESSES);
  expect(printed).toMatch(/Release 1 is published[^]*Installed PRO release 1: 9 plugins[^]*Generation 1 matches/);
  expect(printed).toMatch(/Installed PRO release 1: .* in \S+second-host\./);
});
