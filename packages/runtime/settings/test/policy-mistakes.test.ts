import { expect, it } from 'vitest';
import { parseAccessPolicyFile } from '../src/access-policy-file.ts';
import { requireConfinement } from '../src/policy-mistakes.ts';

const OWN_KEYS = { name: 'own', effect: 'allow', roles: ['app'], actions: ['keys:*'], prefixes: ['t/${tenant}/'] };
const CONFINED = { tenant: 'acme', roles: ['app'] };
const SEALED = { name: 'sealed', effect: 'deny', actions: ['keys:*'], prefixes: ['sealed/'] };
const NAMED = { ...OWN_KEYS, roles: undefined, principals: ['shop'], prefixes: ['shop/'] };

function check(document: object): void {
  const text = JSON.stringify({ version: 1, unlisted: 'deny', roles: { app: {} }, rules: [OWN_KEYS], ...document });
  requireConfinement(parseAccessPolicyFile(text, 'policy.yaml'), 'policy.yaml');
}

it.each<[string, object]>([
  ['a confined tenant', { principals: { shop: CONFINED } }],
  ['an operator', { principals: { shop: { roles: ['admin'] }, ops: {} } }],
  ['unlisted clients that keep their role by name', { unlisted: 'credential-role', principals: { shop: CONFINED } }],
  ['a principal that only rules name', { principals: { shop: { roles: [] } }, rules: [NAMED] }],
])('accepts %s', (_, document) => {
  expect(() => check(document)).not.toThrow();
});

it.each<[string, object, RegExp]>([
  ...['secret/*', 't/$tenant/', 't/{{ tenant }}/'].map((prefix): [string, object, RegExp] => [
    `the prefix ${prefix}`,
    { rules: [{ ...SEALED, prefixes: [prefix] }] },
    /of the rule "sealed" would be taken literally/,
  ]),
  ['silence about unlisted clients', { unlisted: undefined }, /Set unlisted: deny/],
  ['a tenant without roles', { principals: { shop: { tenant: 'acme' } } }, /"acme" has no roles/],
  ['prefixes without roles', { principals: { shop: {} }, rules: [NAMED] }, /"shop" has no roles/],
  ['a built-in role', { principals: { shop: { tenant: 'acme', roles: ['app', 'read'] } } }, /built-in role read/],
  [
    'an inherited built-in role',
    { roles: { app: { inherits: ['base'] }, base: { inherits: ['write'] } }, principals: { shop: CONFINED } },
    /built-in role write/,
  ],
])('refuses %s', (_, document, expected) => {
  expect(() => check(document)).toThrow(expected);
});
