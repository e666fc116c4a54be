import { expect, it } from 'vitest';
import { leaseIdOf } from '../../src/commands/store/flags.ts';
import { readCommandLine } from '../../src/program.ts';

function stderrOf(line: string) {
  let text = '';
  readCommandLine(line.split(' '), { write() {} }, { write: (part: string) => void (text += part) });
  return text;
}

it.each([
  ['get a --endpoints=h:1', 'This command has --clients'],
  ['status --endpoints h:1', 'This command has --api'],
  ['get a --rev 3', 'This command has --revision'],
  ['put a b --ttl 5s', 'This command has --lease'],
  ['lock a sh -c true', 'Put -- before'],
  ['lock a echo hello --verbose', 'Warning: The flags after the command apply to hypersync'],
  ['ping', 'hypersync status'],
])('%s gets advice', (line, advice) => {
  expect(stderrOf(line)).toContain(advice);
});

it.each(['lock a --verbose', 'lock a --verbose echo hello', 'lock a -- echo --verbose'])(
  '%s gets no warning',
  (line) => {
    expect(stderrOf(line)).toBe('');
  },
);

it("the error for a lease ID in etcdctl's form names the decimal one", () => {
  expect(() => leaseIdOf('00000000000000ff')).toThrow('has the ID 255 here');
  expect(() => leaseIdOf('0000000000000042')).toThrow('has the ID 66 here');
});

it('a known counterpart replaces the guess by spelling', () => {
  expect(stderrOf('get a --cacert f')).not.toContain('--cert?');
});
