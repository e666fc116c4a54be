import { seededRandom, toUtf8 } from '@hypersync/base';
import {
  ACTIONS,
  DEFAULT_POLICY,
  permissionsFor,
  ROLES,
  type Action,
  type Permission,
  type Requester,
} from '@hypersync/access';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { AccessController, Policy } from '../src/access/index.ts';
import { prefixRange } from '@hypersync/kv-model';

const shop: Requester = { name: 'shop', role: 'write', address: '10.1.2.3' };
const principals = { shop: { tenant: 'acme', roles: [] }, ops: {} };
const named = (rules: readonly object[]) => rules.map((rule, i) => ({ name: `r${i}`, actions: ['keys:*'], ...rule }));
const parse = (rules: readonly object[], more: object = {}): Promise<Policy> =>
  Policy.parse(JSON.stringify({ version: 1, principals, rules: named(rules), ...more }), 'policy.yaml');
const verdict = (policy: Policy, permission: Permission, requester = shop, at = '2030-01-07T12:00:00Z') =>
  policy.verdictsFor(requester, policy.closedAt(Date.parse(at))).of(permission);
const read = (keys: NonNullable<Permission['keys']>): Permission => ({ action: 'keys:read', keys });
const under = (prefix: string): Permission => read(prefixRange(toUtf8(prefix)));

afterEach(() => void vi.useRealTimers());

describe('a policy', () => {
  it('without rules gives the same decisions as the built-in roles', async () => {
    const policy = await Policy.parse('version: 1', 'policy.yaml');
    for (const role of ROLES)
      for (const permission of (Object.keys(ACTIONS) as Action[]).flatMap((action) => permissionsFor(action))) {
        const requester = { ...shop, role };
        expect(verdict(policy, permission, requester).allowed).toBe(DEFAULT_POLICY.allows(requester, permission));
      }
  });

  it('confines a tenant to its prefix, and names the deciding rule', async () => {
    const policy = await parse([
      { effect: 'allow', prefixes: ['t/${tenant}/'] },
      { effect: 'deny', prefixes: ['t/${tenant}/größe/'] },
      { effect: 'allow', prefixes: ['t/acme/a'] },
    ]);
    expect(verdict(policy, read('t/acme/a'))).toMatchObject({ allowed: true, rule: { name: 'r0' } });
    expect(verdict(policy, read('t/acme2/a'))).toMatchObject({ allowed: false, reason: 'no-rule' });
    for (const permission of [read('t/acme/größe/x'), under('t/acme/'), under('')])
      expect(verdict(policy, permission)).toMatchObject({ allowed: false, rule: { name: 'r1' } });
  });

  it('allows a range exactly if it allows every key in it', async () => {
    const random = seededRandom(7);
    const words = ['a', 'b', 'c'].flatMap((a) => ['', 'a', 'b', 'c'].map((b) => a + b));
    // These keys include the start of every segment that the prefixes can form.
    const keys = ['', ...words, 'ad', 'bd', 'cd', 'd'].sort();
    const pick = <T>(all: readonly T[]): T => all[random.bytes(1)[0]! % all.length]!;
    const outcomes = new Set<boolean>();
    for (let round = 0; round < 30; round++) {
      const rules = ['allow', 'allow', 'allow', 'allow', 'deny'].map((effect) => ({ effect, prefixes: [pick(words)] }));
      const verdicts = (await parse(rules)).verdictsFor(shop, new Set());
      const effects = (key: string) => rules.filter((rule) => key.startsWith(rule.prefixes[0]!)).map((r) => r.effect);
      for (const start of keys)
        for (const end of ['', ...keys.filter((key) => key > start)]) {
          const inside = keys.filter((key) => key >= start && (end === '' || key < end));
          const expected = inside.map(effects).every((all) => all.includes('allow') && !all.includes('deny'));
          if (verdicts.of(read({ key: toUtf8(start), end: toUtf8(end) })).allowed !== expected)
            expect.fail(`[${start}, ${end}) with ${JSON.stringify(rules)}`);
          outcomes.add(expected);
        }
    }
    expect(outcomes.size).toBe(2);
  });

  it('applies the deny rules of inherited roles, also to an admin', async () => {
    const roles = Object.fromEntries(
      [0, 1, 2, 3].map((i) => [`l${i}`, { inherits: [i === 0 ? 'admin' : `l${i - 1}`] }]),
    );
    const rules = [{ effect: 'deny', roles: ['read'], prefixes: ['secret/'] }];
    const policy = await parse(rules, { roles, principals: { shop: { roles: ['l3'] } } });
    expect([read('open'), read('secret/a')].map((one) => verdict(policy, one).allowed)).toEqual([true, false]);
  });

  it('can deny clients that it does not list', async () => {
    const policy = await parse([], { unlisted: 'deny' });
    expect(verdict(policy, read('a'), { ...shop, name: 'constructor' }).reason).toBe('unlisted');
    expect(verdict(policy, read('a'), { ...shop, name: 'ops' }).allowed).toBe(true);
  });

  it.each([
    ['10.1.2.3', true],
    ['::ffff:10.1.2.3', true],
    ['fd00::1%eth0', true],
    ['10.9.0.1', false],
    ['::ffff:10.9.0.1', false],
    ['192.0.2.1', false],
  ])('tests the source address %s', async (address, allowed) => {
    const networks = { networks: ['10.0.0.0/8', 'fd00::/8'], except_networks: ['10.9.0.0/16'] };
    const policy = await parse([{ effect: 'allow', ...networks }]);
    expect(verdict(policy, read('a'), { ...shop, address }).allowed).toBe(allowed);
  });

  it.each([
    ['2030-01-11T20:59:59Z', false],
    ['2030-01-11T21:00:00Z', true],
    ['2030-01-12T04:59:59Z', true],
    ['2030-01-12T05:00:00Z', false],
    ['2030-01-11T04:00:00Z', false],
    ['2030-07-12T20:00:00Z', true],
    ['2031-01-10T22:00:00Z', false],
  ])('tests a window over midnight in a time zone at %s', async (at, allowed) => {
    const time = {
      days: ['fri'],
      from: '22:00',
      to: '06:00',
      zone: 'Europe/Berlin',
      not_after: '2031-01-01T00:00:00Z',
    };
    expect(verdict(await parse([{ effect: 'allow', time }]), read('a'), shop, at).allowed).toBe(allowed);
  });

  it('denies if a rule cannot be evaluated, although another allows', async () => {
    const ops = { name: 'ops', role: 'admin', address: undefined } as const;
    for (const condition of [{ prefixes: ['t/${tenant}/'] }, { networks: ['10.0.0.0/8'] }]) {
      expect(verdict(await parse([{ effect: 'deny', ...condition }]), read('a'), ops).reason).toBe('error');
      const forTenants = await parse([{ effect: 'deny', tenants: ['*'], ...condition }]);
      expect(verdict(forTenants, read('a'), ops).allowed).toBe(true);
    }
  });

  it.each([
    ['roles: [nobody]', 'unknown role'],
    ['principals: [nobody]', 'unknown principal'],
    ['tenants: [nobody]', 'unknown tenant'],
    ['prefix: [a]', 'did you mean "prefixes"'],
    ['prefixes: ["t/${tenant}"]', 'longer names'],
    ['prefixes: ["${user}/"]', 'unknown variable'],
    ['networks: [10.0.0.0/33]', 'not a network'],
    ['time: { zone: Mars/Olympus }', 'time zone'],
    ['time: { not_after: "2030-02-30T00:00:00Z" }', 'not a valid time'],
    ['time: { from: "09:00", to: "09:00" }', 'empty'],
  ])('refuses %s with its line', async (line, message) => {
    const text = `version: 1\nrules:\n  - name: a\n    effect: deny\n    actions: [keys:read]\n    ${line}\n`;
    await expect(Policy.parse(text, 'p.yaml')).rejects.toThrow(new RegExp(`^p\\.yaml:6:\\d+: .*${message}`));
  });

  it.each([
    [[{ effect: 'deny', actions: ['keys:list'] }], {}, 'unknown action'],
    [[{ effect: 'deny', actions: ['*'], prefixes: ['a'] }], {}, 'not limited to keys'],
    [[{ effect: 'deny', name: 'r1' }, { effect: 'deny' }], {}, 'earlier rule'],
    [[], { roles: { a: { inherits: ['b'] }, b: { inherits: ['a'] } } }, 'cycle'],
    [[], { roles: { admin: {} } }, 'built-in role'],
  ])('refuses %j %j', (rules, more, message) => expect(parse(rules, more)).rejects.toThrow(message));
});

describe('the access controller', () => {
  it('notices without a request that a time window has closed', async () => {
    const policy = await parse([{ effect: 'allow', time: { to: '17:00' } }]);
    vi.useFakeTimers({ now: Date.parse('2030-01-07T16:59:57.300Z') });
    const controller = new AccessController(policy, { audit: null, clock: { now: () => Date.now() } });
    const seen: boolean[] = [controller.allows(shop, read('a'))];
    controller.onChange(() => seen.push(controller.allows(shop, read('a'))));
    vi.advanceTimersByTime(2699);
    expect(seen).toEqual([true]);
    vi.advanceTimersByTime(1);
    expect(seen).toEqual([true, false]);
    controller.close();
  });

  it('audits denials at a limited rate without losing their count', async () => {
    const entries: object[] = [];
    const controller = new AccessController(await parse([]), { audit: { note: (act) => entries.push(act) } });
    vi.useFakeTimers();
    for (let i = 0; i < 1000; i++) controller.decide(shop, [read('a')]);
    controller.decide({ ...shop, name: 'ops' }, permissionsFor('backup:read'));
    vi.advanceTimersByTime(10_000);
    expect(entries.slice(9)).toMatchObject([
      { by: 'shop', event: 'access.denied', facts: { action: 'keys:read', key: 'a', address: '10.1.2.3' } },
      { by: 'ops', event: 'access.denied', facts: { action: 'backup:read', reason: 'no-rule' } },
      { by: 'shop', event: 'access.denials-counted', facts: { count: 990 } },
    ]);
  });
});

it('evaluates the rules once for each requester, and answers later requests from its cache', async () => {
  const policy = await parse([{ effect: 'allow', prefixes: ['t/${tenant}/'] }]);
  const evaluate = vi.spyOn(policy, 'verdictsFor');
  const controller = new AccessController(policy, { audit: null });
  for (let i = 0; i < 100; i++) expect(controller.allows({ ...shop }, read(`t/acme/${i}`))).toBe(true);
  controller.close();
  expect(evaluate).toHaveBeenCalledTimes(1);
});
