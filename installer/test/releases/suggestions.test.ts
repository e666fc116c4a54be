import { createFakeVendor } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { readCommandLine } from '../../src/program.ts';
import { resolveSettings } from '../../src/settings.ts';
import { completeCommands, suggest } from '../../src/suggest.ts';
import { Host, printedCommand } from '../fixture.ts';

it('prints commands that work on an offline host with its own root', async () => {
  const host = new Host(await createFakeVendor());
  await host.run('bundle', '--tier', 'core', '--out', 'first $one.tgz');
  await host.vendor.addPlugin('gossip', '1.1.0');
  host.vendor.publish();
  await host.run('bundle', '--tier', 'core', '--out', 'second.tgz');
  host.opened.length = 0;
  const root = ['--root', "Ann's root"];
  const follow = async (text: string, lead: string): Promise<string> => {
    const run = await host.run(...printedCommand(text, lead));
    expect(run).toMatchObject({ code: 0 });
    return run.stdout;
  };

  const first = await host.run('plan', '--tier', 'core', '--offline', 'first $one.tgz', ...root);
  await follow(await follow(first.stdout, 'changes, run:'), 'provenance:');
  const second = await host.run('plan', '--offline', 'second.tgz', '--out', 'my plan', ...root);
  expect(second.stdout).toMatch(/^.*: 1 to upgrade\.\n {2}~ \S+gossip 1.0.0 -> 1.1.0\n/);
  await follow(await follow(second.stdout, 'apply it, run:'), 'generation 1:');
  const declined = await host.run('upgrade', '--offline', 'second.tgz', ...root);
  expect(await follow(declined.stderr, 'take it, run')).toContain("generation 3 in /tmp/Ann's root");
  const { stderr } = await host.run('rollback', '--to', '9', ...root);
  expect(await follow(stderr.replace(' to list them.', ''), 'Run')).toMatch(/\* +3/);
  expect([host.opened, host.current]).toEqual([[], null]);
});

it('gives each command only the flags that it accepts, once, and never a secret', async () => {
  const host = new Host(await createFakeVendor());
  const secrets = {
    license: 'eyJhbGciOiJFZERTQSJ9.eyJzdWIiOiJzZWNyZXQifQ.secret',
    registry: 'https://ann:secret@localhost',
  };
  const others = { root: 'r', offline: 'b', tier: 'pro', ca: 'c', tokenFile: 't', retries: '1', selfTestTimeout: '9' };
  const invocation = { settings: await resolveSettings(host.environment(), { ...secrets, ...others }) };
  const silent = { write: () => {} };
  const commands =
    'apply upgrade plan releases doctor license self-update rollback validate reports services status prune';
  for (const name of commands.split(' ')) {
    const command = suggest(invocation, name);
    expect(command).not.toContain('secret');
    expect(completeCommands(invocation, command)).toBe(command);
    expect(readCommandLine(command.split(' ').slice(1), silent, silent)).toMatchObject({ flags: { root: '/tmp/r' } });
  }
});
