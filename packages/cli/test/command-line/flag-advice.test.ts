import { expect, it } from 'vitest';
import { leaseIdOf } from '../../src/commands/store/flags.ts';
import { readCommandLine } from '../../src/program.ts';
import { program } from '../program.ts';

function stderrOf(line: string) {
  let text = '';
  readCommandLine(line.split(' '), { write() {} }, { write: (part: string) => void (text += part) });
  return text;
}

it.each([
  ['get a --http-addr=h:1', 'This command has --clients'],
  ['status --clients h:1', 'This command has --api'],
  ['get a --recurse', 'This command has --prefix'],
  ['delete -recurse a', 'This command has --prefix'],
  ['get a --print-value-only', 'prints only the value'],
  ['get a z', 'with --prefix'],
  ['set a b EX 10', 'lease grant'],
  ['ttl a', 'hypersync lease show'],
  ['export', 'hypersync snapshot save'],
  ['alarm list', 'hypersync status'],
  ['defrag', 'hypersync compact'],
  ['lock a kubectl get pods -o json', 'Put -- before'],
  ['get a --rev 3', 'This command has --revision'],
  ['put a b --ttl 5s', '--lease "$(hypersync lease grant'],
  ['lock a sh -c true', 'Put -- before'],
  ['lock a echo hello --verbose', 'error: The flags after the command could be meant for'],
  ['ping', 'hypersync status'],
])('%s gets advice', (line, advice) => {
  expect(stderrOf(line)).toContain(advice);
});

it.each(['lock a --verbose', 'lock a --verbose echo hello', 'lock a -- echo --verbose'])('%s is accepted', (line) => {
  expect(stderrOf(line)).toBe('');
});

it("the error for a lease ID in etcdctl's form names the decimal one", () => {
  expect(() => leaseIdOf('00000000000000ff')).toThrow('has the ID 255 here');
  expect(() => leaseIdOf('0000000000000042')).toThrow('has the ID 66 here');
});

it('a known counterpart replaces the guess by spelling', () => {
  expect(stderrOf('get a --cacert f')).not.toContain('--cert?');
});

it('list with a prefix of keys names the command that lists keys', async () => {
  expect(await program(null, 'list', 'app/')).toMatchObject({
    code: 64,
    err: expect.stringContaining('hypersync get app/ --prefix --keys-only'),
  });
});

it('an https endpoint is never reached in plain text', async () => {
  const { code, err } = await program(null, 'get', 'a', '--endpoints', 'https://127.0.0.1:1');
  expect([code, err]).toEqual([64, expect.stringContaining('requires --ca')]);
});
