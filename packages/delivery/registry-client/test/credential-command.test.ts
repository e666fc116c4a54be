import { expect, test } from 'vitest';
import { runCredentialCommand } from '../src/index.ts';
import { errorOf } from './errors.ts';

test.each([
  ['echo " abc "; echo progress >&2', 'abc'],
  ['cat; echo "ops:$WORD"', 'ops:two words'],
  ['echo //a.test/:_authToken=abc', '_authToken=abc'],
])('the output of %j is read like a credential file', async (command, credential) => {
  const environment = { PATH: process.env['PATH'], WORD: 'two words' };
  expect((await runCredentialCommand(command, { environment })).reveal()).toBe(credential);
});

test.each([
  ['echo Marzipan; echo "no role for Marzipan" >&2; exit 3', 'exited with status 3: no role for [secret]'],
  ['Marzipan', 'names a program that is not on the PATH'],
  ['true Marzipan', 'is empty'],
  ['echo Bearer Marzipan', 'must start with a token'],
  [`echo '{"token":"Marzipan"}'`, 'printed JSON'],
  ['yes Marzipan', 'printed more than'],
])('%j fails without showing the command or its output', async (command, problem) => {
  const error = await errorOf(runCredentialCommand(command));
  expect(error).toMatchObject({ code: 'HS-1422', message: expect.stringContaining(problem) });
  expect(JSON.stringify(error)).not.toContain('Marzipan');
});

test('a command that hangs is stopped at the time limit, or when the caller is interrupted', async () => {
  const error = await errorOf(runCredentialCommand('sleep 600 | cat', { timeoutMs: 50 }));
  expect(error.message).toBe('The token command did not finish within 0.05 s.');
  await expect(runCredentialCommand('sleep 600', { signal: AbortSignal.timeout(50) })).rejects.toMatchObject({
    name: 'TimeoutError',
  });
});
