import type { ClientIdentity } from '@hypersync/access';
import { describe, expect, it } from 'vitest';
import { Policy, policyWarnings } from '../src/access/index.ts';

const OWN_KEYS = { name: 'own', effect: 'allow', roles: ['app'], actions: ['keys:*'], prefixes: ['t/${tenant}/'] };
const CONFINED = { tenant: 'acme', roles: ['app'] };
const SHOP: ClientIdentity = { name: 'shop', role: 'write' };

async function warningsOf(document: object, acceptsCertificates = false): Promise<string[]> {
  const text = JSON.stringify({ version: 1, roles: { app: {} }, rules: [OWN_KEYS], ...document });
  return policyWarnings(await Policy.parse(text, 'policy.yaml'), { clients: [SHOP], acceptsCertificates });
}

describe('the warnings about a policy', () => {
  it.each<[string, object]>([
    ['a confined tenant', { principals: { shop: CONFINED } }],
    ['an operator', { principals: { shop: { roles: ['admin'] }, ops: {} } }],
    ['a client that is refused as unlisted', { unlisted: 'deny', principals: { billing: CONFINED } }],
  ])('are silent about %s', async (_, document) => {
    expect(await warningsOf(document)).toEqual([]);
  });

  const insideOnly = { name: 'inside', effect: 'deny', actions: ['*'], except_networks: ['10.0.0.0/8'] };
  const sealed = { name: 'sealed', effect: 'deny', actions: ['keys:*'], prefixes: ['sealed/'] };
  const named = { ...OWN_KEYS, roles: undefined, principals: ['shop'], prefixes: ['shop/'] };
  it.each<[string, object, RegExp]>([
    ...['t/${tenant}/sealed/*', 't/$tenant/', 't/{{ tenant }}/'].map((prefix): [string, object, RegExp] => [
      `the prefix ${prefix}`,
      { principals: { shop: CONFINED }, rules: [OWN_KEYS, { ...sealed, prefixes: [prefix] }] },
      /of the rule "sealed" is taken literally/,
    ]),
    [
      'a missing principal',
      { principals: { billing: CONFINED } },
      /not list the client "shop".*read, write and delete/,
    ],
    ['a missing principal despite deny rules', { rules: [insideOnly, sealed] }, /not list the client "shop"/],
    ['a misspelled principal', { principals: { shpo: CONFINED } }, /all keys.*"shpo" matches no token/],
    ['a misspelling that locks out', { unlisted: 'deny', principals: { Shop: CONFINED } }, /"Shop" matches no token/],
    ['a tenant without roles', { principals: { shop: { tenant: 'acme' } } }, /"acme" has no roles/],
    ['prefixes without roles', { principals: { shop: {} }, rules: [named] }, /"shop" has no roles/],
    ['a built-in role', { principals: { shop: { tenant: 'acme', roles: ['app', 'read'] } } }, /may read all keys/],
  ])('name %s', async (_, document, expected) => {
    expect(await warningsOf(document)).toEqual([expect.stringMatching(expected)]);
  });

  it('cover certificates, whose names are unknown, until unlisted clients are denied', async () => {
    const principals = { shop: CONFINED };
    expect(await warningsOf({ principals }, true)).toEqual([expect.stringContaining('Set unlisted: deny')]);
    expect(await warningsOf({ principals, unlisted: 'deny' }, true)).toEqual([]);
  });
});
