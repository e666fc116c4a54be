import { examplesOf, pathOf, resolveCommand, withDescendants } from '@hypersync/base/command-line';
import { describe, expect, it } from 'vitest';
import { commandsIn, faultsOf, parse, PROGRAMS } from './command-lines.ts';

describe.for([...PROGRAMS])('$0', ([name, { root, spellings }]) => {
  const commands = withDescendants(root);

  it('has an example of every command', () => {
    const lacking = commands.filter((command) => {
      const shown = commandsIn(examplesOf(command).join('\n')).map((words) => parse(words).command);
      return !shown.some((one) => withDescendants(command).includes(one));
    });
    expect(lacking.map(pathOf)).toEqual([]);
  });

  it('uses current spellings in its examples and suggestions', () => {
    const suggested = Object.values(spellings.suggestions ?? {}).flat();
    const lines = commandsIn(
      [...commands.flatMap(examplesOf), ...suggested.map((line) => `${name} ${line}`)].join('\n'),
    );
    expect(lines.flatMap((words) => faultsOf(words).map((fault) => `${words.join(' ')}: ${fault}`))).toEqual([]);
  });

  it('takes no action as an argument, and no duration as a plain number', () => {
    const flags = commands.flatMap(({ options }) => options.filter(({ hidden }) => !hidden));
    const terms = [...flags.map((flag) => flag.flags), ...commands.map((command) => command.usage())];
    expect(terms.filter((term) => /\b(ms|seconds|minutes|hours|days)\b|^\[options\] .action/.test(term))).toEqual([]);
    expect(flags.filter((flag) => flag.flags.endsWith('<duration>') && /^\d+$/.test(flag.defaultValue))).toEqual([]);
  });

  it('uses one verb for each action', () => {
    const others = /^(ls|rm|del|cancel|lookup|describe|configure|gc|fsck|create|propose|read)$/;
    expect(commands.filter((command) => others.test(command.name())).map(pathOf)).toEqual([]);
  });

  it('leads from each alias to its command', () => {
    for (const [alias, target] of Object.entries(spellings.aliases))
      expect(pathOf(resolveCommand(root, spellings, [...alias.split(' '), '-h']).command).join(' ')).toBe(target);
  });
});

it.for<readonly [string, string, object, string[]?]>([
  ['hypersync propose read -5', 'put', {}, ['read', '-5']],
  ['hypersync get help', 'get', {}, ['help']],
  ['hypersync --endpoints a:1 -o json get k', 'get', { clients: 'a:1', output: 'json' }, ['k']],
  ['hypersync --endpoints=a:1 member list -ojson', 'members list', { api: 'a:1', output: 'json' }],
  ['hypersync quota --json --endpoints a:1 --history 5', 'quota set', { api: 'a:1', output: 'json' }],
  ['hypersync put --expected --json -- -o --json', 'put', { expected: '--json' }, ['-o', '--json']],
  ['hypersync lock a --json -- ls -o', 'lock', { output: 'json' }, ['a', 'ls', '-o']],
  ['hyper-install -o=json doctor', 'doctor', { output: 'json' }],
  ['hyper-registry completion bash --json', 'completion', { output: 'json' }, ['bash']],
  ['hyper-publish status -o json', 'status', { output: 'json' }],
  ['hypersync --config get read version', 'get', { config: 'get' }, ['version']],
  ['hypersync lease --timeout 5 --once keep-alive 7', 'lease keep-alive', { timeout: '5', once: true }, ['7']],
  ['hypersync members --config add', 'members list', { config: 'add' }],
  ['hypersync snapshot --clients a:1 -- restore --exact', 'snapshot restore', { clients: 'a:1' }, ['--exact']],
  ['hypersync audit --event a query --event b', 'audit query', { event: ['a', 'b'] }],
  ['hypersync quota --history 5', 'quota set', { history: '5' }],
  ['hypersync quota 4GiB', 'quota set', {}, ['4GiB']],
  ['hypersync upgrade --channel status --yes', 'upgrade start', { channel: 'status', yes: true }],
  ['hypersync upgrade --channel a auto --soak 3 enable', 'upgrade auto enable', { channel: 'a', soak: '3' }],
  ['hyper-install --tier PRO --root /r prune', 'prune', { root: '/r' }],
  ['hyper-publish fleet -w dir --seen-within 3d advance', 'fleet advance', { workspace: 'dir' }],
  ['hypersync status --api a --api b', 'status', { api: 'b' }],
  ['hyper-publish build --version 1.2.3', 'build', { version: '1.2.3' }],
])('%s runs %s', ([line, path, flags, args = []]) => {
  const { command } = parse(line.split(' '));
  expect([pathOf(command).join(' '), command.opts(), command.args]).toMatchObject([path, flags, args]);
});

it.for([
  ['hypersync restore file', 'hypersync snapshot restore FILE'],
  ['hypersync clients rm a', 'hypersync clients revoke'],
  ['hypersync upgrade --yes staus', 'Did you mean status?'],
  ['hypersync upgrade --yes status', "unknown option '--yes'"],
  ['hypersync quota show --history 5', "unknown option '--history'"],
  ['hypersync constructor', "unknown command 'constructor'"],
  ['hypersync clients revoke --file a --file=b', "'--file <file>' takes one value"],
  ['hypersync --purpose a personal-data erase eve --purpose b', 'takes one value'],
  ['hyper-publish channel set stable 1 --percent 1 --percent 2', 'takes one value'],
  ['hypersync personal-data erase M\uFFFDller', 'argument 3 is not valid UTF-8'],
  ['hypersync migrate cancel', 'hypersync migrate abort'],
  ['hypersync migrate abort --to raft', "unknown option '--to'"],
  ['hypersync agents lookup a', 'hypersync agents show NAME'],
  ['hypersync personal-data keys backup f', 'hypersync personal-data keys save'],
  ['hyper-install gc', 'hyper-install prune'],
  ['hyper-publish sigstore configure', 'hyper-publish sigstore set'],
  ['hyper-publish keys ceremony new-key', 'hyper-publish keys ceremony keygen'],
  ['hyper-registry fsck', 'hyper-registry verify'],
  ['hyper-registry gc', 'hyper-registry prune'],
  ['id=$(sudo hypersync lease grant 60)', '60 needs a unit'],
  ['kubectl -n hypersync exec p -- hypersync status \\\n --wait=5 > out', '5 needs a unit'],
  ['true && /opt/bin/hypersync read "a b" # comment', 'read is hidden'],
  ['hyper-publish keys ceremony start f -- bundle --tier PRO --days 3', "unknown option '--days'"],
] as const)('%j is answered with %j', ([line, fault]) => {
  expect(commandsIn(line).flatMap(faultsOf)).toEqual([expect.stringContaining(fault)]);
});
