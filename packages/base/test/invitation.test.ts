import { expect, it } from 'vitest';
import { formatInvitation, parseInvitation } from '../src/enrollment/index.ts';
import { redact } from '../src/index.ts';

const invitation = {
  issuer: '[fd00::1]:7443',
  authority: `sha256:${'a'.repeat(64)}`,
  id: '0badcafe',
  secret: 's3cret',
};
const text = formatInvitation(invitation);
const wrapped = text.match(/.{1,60}/g)!;

it.each([
  ['alone', `${text}\n`],
  ['wrapped', wrapped.join('\n')],
  ['quoted in a mail', `Hello,\n\n${wrapped.map((line) => `> ${line}`).join('\n')}\nbye\n`],
  ['with soft line breaks', wrapped.join('=\n')],
  ['after the note of the command', `Invitation 0badcafe admits one host.\n${text}\n`],
  ['in JSON output', JSON.stringify({ kind: 'invitation', invitation: text }, null, 2)],
])('finds an invitation that is %s', (_, content) => {
  expect(parseInvitation(content, 'file')).toEqual(invitation);
});

it.each([
  ['', 'contains no invitation'],
  [text.slice(0, -20), 'cut off or altered'],
  [text.replace('eyJ', 'eyK'), 'cut off or altered'],
])('refuses a text without a complete invitation (%#)', (content, message) => {
  expect(() => parseInvitation(content, 'file')).toThrow(message);
});

it('is redacted from messages', () => {
  expect(redact(`${text} cannot be read.`)).toBe('hsi1.[secret] cannot be read.');
});
