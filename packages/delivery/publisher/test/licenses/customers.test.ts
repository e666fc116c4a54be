import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { supersedes } from '@hypersync/entitlement';
import { TIERS } from '@hypersync/manifest';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { licensesToReissue, listLicenses, resolveCustomers, showLicense } from '../../src/licenses.ts';
import { LEDGER_PATH, storeLocally } from '../../src/licenses/records.ts';
import { DAY } from '../../src/tree/tuf-author.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { NOW, vendorThat, type VendorBox } from '../test-vendor.ts';

type Run = ReturnType<typeof runCli>;

const CUSTOMER = 'Café Globex';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
  await issue('paid', 'basic', '--nodes', '3', '--grace', '7');
});
afterEach(() => vendor.remove());

const license = (...args: string[]): Run => runSigning(vendor, 'license', ...args, '--output', 'json');
const issue = (serial: string, tier: string, ...flags: string[]): Run =>
  license('issue', '--customer', CUSTOMER, '--serial', serial, '--tier', tier, ...flags);
const renew = (...flags: string[]): Run => license('renew', '--customer', CUSTOMER, ...flags);
const change = (...flags: string[]): Run => license('change', '--customer', CUSTOMER, ...flags);
const date = (count: number): string => day(count).slice(0, 10);
const day = (count: number): string => new Date(NOW + count * DAY).toISOString();

const listed = async (...flags: string[]): Promise<string> =>
  (await runCli(vendor, ['license', 'list', ...flags])).stdout;

async function refusal(run: Run): Promise<string> {
  const { code, stdout, stderr } = await run;
  expect(code).not.toBe(0);
  return stdout + stderr;
}

/** Returns the arguments of each `license` command that a text suggests. */
function suggested(text: string): string[][] {
  const commands = text.replaceAll(' --passphrase-stdin', '').matchAll(/: hyper-publish license (.*)/g);
  return [...commands].map(([, words = '']) => words.split(' '));
}

function isRefusedAfter(serial: string, used: string): boolean {
  return supersedes(showLicense(vendor.workspace, used).terms, showLicense(vendor.workspace, serial).terms, TIERS);
}

describe('license renew', () => {
  it.for([
    { when: 'before the expiry', today: 300, expires: 730 },
    { when: 'in the grace period', today: 370, expires: 730 },
    { when: 'after a lapse', today: 900, expires: 1265 },
  ])('keeps the terms and adds one term $when, however often it runs', async ({ today, expires }) => {
    vendor.clock.set(NOW + today * DAY);
    const out = ['--out', join(vendor.box, 'renewed.jwt')];
    const first = (await renew(...out)).json();
    expect(first).toMatchObject({ tier: 'basic', nodes: 3, graceDays: 7, sequence: 2, renews: 'paid', changed: true });
    expect(first).toMatchObject({ notBefore: day(today), expires: day(expires) });
    vendor.clock.set(NOW + (today + 3) * DAY);
    expect((await renew(...out)).json()).toEqual({ ...first, changed: false });
    expect((await license('renew', 'paid', ...out)).json()).toEqual({ ...first, changed: false });
    expect(await refusal(renew('--extend-by', '30d'))).toContain('already renewed');
    vendor.clock.set(NOW + (expires - 20) * DAY);
    expect((await renew()).json()).toMatchObject({ expires: day(expires + 365), sequence: 3 });
  });

  it('refuses an ambiguous, a superseded and a revoked license', async () => {
    await issue('smaller', 'basic', '--nodes', '1');
    expect(await refusal(renew())).toMatch(/HS-1752[^]*paid.*smaller/);
    expect(await refusal(license('renew', 'paid'))).toContain('superseded by smaller');
    expect((await license('renew', 'paid', '--force', '--serial', 'forced')).code).toBe(0);
    await license('revoke', 'forced');
    expect(await refusal(renew())).toContain('is revoked');
    expect(await refusal(license('renew', 'forced'))).toContain('is revoked');
  });

  it('adds the term of the contract after a short extension, once', async () => {
    await license('renew', 'paid', '--extend-by', '7d');
    const renewed = await renew('--serial', 'year');
    expect(renewed.stderr).toContain('365-day term of paid');
    expect(renewed.json()).toMatchObject({ expires: day(737) });
    await license('renew', 'year', '--extend-by', '7d');
    expect((await renew()).json()).toMatchObject({ expires: day(744), changed: false });
  });

  it('renews the higher tier that a customer has moved to, and names what remains if that is revoked', async () => {
    await issue('larger', 'pro', '--valid-for', '334d');
    const renewed = await renew('--serial', 'renewed');
    expect(renewed.json()).toMatchObject({ tier: 'pro', renews: 'larger' });
    expect(renewed.stderr).toMatch(/paid .* is superseded by larger/);
    for (const serial of ['larger', 'renewed']) await license('revoke', serial);
    const [command = []] = suggested((await renew()).stderr);
    expect((await license(...command)).json()).toMatchObject({ tier: 'basic', expires: day(730) });
  });

  it('replaces the tokens of a revoked key as advised, also in a clone, and adds no term', async () => {
    await issue('trial', 'pro', '--valid-for', '30d', '--trial');
    expect((await renew('--serial', 'renewed')).stderr).toMatch(/the trial trial .* is still running/);
    const rotation = await runSigning(vendor, 'keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1');
    const [ofTrial = [], ofPaid = []] = suggested(rotation.stderr);
    expect(suggested((await runCli(vendor, ['status'])).stderr)).toEqual([ofTrial, ofPaid]);
    expect(suggested((await license('export', 'renewed')).stderr)).toEqual([ofPaid]);

    rmSync(vendor.workspace.paths.licenses, { recursive: true });
    const paid = (await license(...ofPaid)).json();
    expect(paid).toMatchObject({ tier: 'basic', nodes: 3, expires: day(730), key: 'licenses-2' });
    expect((await license(...ofTrial)).json()).toMatchObject({ tier: 'pro', trial: true, expires: day(30) });
    expect(licensesToReissue(vendor.workspace)).toEqual([]);
    expect((await license(...ofPaid)).json()).toEqual({ ...paid, changed: false });
    expect((await renew()).json()).toEqual({ ...paid, changed: false });
    expect((await license('renew', 'renewed')).json()).toMatchObject({ expires: day(1095) });
  });

  it('asks for a fresh clone if the ledger has conflict markers', async () => {
    const conflict = ['<<<<<<< HEAD', '{}', '=======', '{}', '>>>>>>> job'];
    writeFileSync(join(vendor.workspace.paths.tree, LEDGER_PATH), conflict.join('\n'));
    expect(await refusal(renew())).toContain('repeat the job in a fresh clone');
  });

  it('signs no terms that were edited in the ledger', async () => {
    const ledger = join(vendor.workspace.paths.tree, LEDGER_PATH);
    writeFileSync(ledger, readFileSync(ledger, 'utf8').replace('"basic"', '"pro"'));
    expect(await refusal(change('--nodes', '2'))).toContain('HS-1753');
    rmSync(vendor.workspace.paths.licenses, { recursive: true });
    expect(await refusal(renew())).toContain('HS-1753');
    expect(await refusal(license('export', 'paid'))).toContain('HS-1753');
  });
});

describe('a trial', () => {
  it('leaves the paid license valid even if it outlasts it, and survives its license renewal', async () => {
    vendor.clock.set(NOW + 350 * DAY);
    expect((await issue('trial', 'pro', '--valid-for', '30d', '--trial')).json()).toMatchObject({
      trial: true,
      sequence: 1,
    });
    const states = async (): Promise<unknown> =>
      (await runCli(vendor, ['status', '--output', 'json'])).json()['licenses'];
    expect(await states()).toMatchObject([{ state: 'due' }, { state: 'valid', trial: true }]);
    expect((await renew('--serial', 'renewed')).json()).toMatchObject({ tier: 'basic', expires: day(730) });
    expect(await states()).toMatchObject([{ state: 'superseded' }, { state: 'valid' }, { state: 'valid' }]);
    expect([isRefusedAfter('trial', 'renewed'), isRefusedAfter('paid', 'renewed')]).toEqual([false, true]);
  });

  it.for([['pro'], ['core', '--valid-for', '30d'], ['pro', '--valid-for', '30d', '--no-trial']])(
    'is not assumed for a change of the paid tier (%#)',
    async ([tier = '', ...flags]) => {
      await issue('next', tier, ...flags);
      expect(isRefusedAfter('paid', 'next')).toBe(true);
    },
  );

  it('is not assumed for an upgrade that ends with the paid license, and must be declared otherwise', async () => {
    expect(await refusal(issue('doubtful', 'pro', '--valid-for', '80d'))).toContain('Add --trial or --no-trial');
    vendor.clock.set(NOW + 285 * DAY);
    expect((await issue('upgrade', 'pro', '--valid-for', '80d')).json()).toMatchObject({ sequence: 2, replaces: [] });
  });

  it('is replaced by the first paid license, and beside one only when its tier is bought', async () => {
    const initech = (...flags: string[]): Run => license('issue', '--customer', 'Initech', ...flags);
    await initech('--serial', 'first', '--tier', 'pro', '--valid-for', '14d', '--trial');
    vendor.clock.set(NOW + 60 * DAY);
    expect((await initech('--tier', 'basic')).json()).toMatchObject({ replaces: ['first'] });

    expect((await issue('trial', 'pro', '--valid-for', '30d', '--trial')).json()).toMatchObject({ replaces: [] });
    expect((await change('--nodes', '2', '--serial', 'small')).json()).toMatchObject({ replaces: ['paid'] });
    expect((await change('--tier', 'pro')).json()).toMatchObject({ replaces: ['small', 'trial'] });
  });

  it('can be left for the present license while a change is pending', async () => {
    await change('--nodes', '2', '--from', date(100));
    await issue('trial', 'pro', '--valid-for', '30d', '--trial');
    expect(isRefusedAfter('paid', 'trial')).toBe(false);
  });

  it('is not assumed for a year that ends before an early license renewal', async () => {
    await renew();
    expect((await issue('next', 'pro')).json()).not.toHaveProperty('trial');
  });

  it('does not hide the paid license when their key is revoked', async () => {
    const toReissue = (): string[] => licensesToReissue(vendor.workspace).map(({ terms }) => terms.serial);
    await issue('trial', 'pro', '--valid-for', '30d', '--trial');
    await runSigning(vendor, 'keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1');
    expect(toReissue()).toEqual(['paid', 'trial']);
    await issue('again', 'pro', '--valid-for', '30d', '--trial');
    expect(toReissue()).toEqual(['paid']);
  });
});

describe('the name of a customer', () => {
  const issueTo = (name: string): Run => license('issue', '--customer', name, '--tier', 'basic');

  it('is the same with stray characters or in another normal form', async () => {
    const names = [' Café  Globex\r\n', '\ufeffCafé\u00a0Glo\u200bbex\u0007', 'Cafe\u0301\t\uff27lobex'];
    for (const name of names) expect((await issueTo(name)).json()).toMatchObject({ customer: CUSTOMER });
    expect(resolveCustomers(vendor.workspace, names)).toEqual([CUSTOMER]);
    expect((await issueTo(' Initech\u200b ')).json()).toMatchObject({ customer: 'Initech' });
    expect(await refusal(issueTo('\u200b'))).toContain('HS-1308');
  });

  it('keeps the joiners of its script, and is the same without them', async () => {
    for (const customer of ['می\u200cخواهم', 'ශ්\u200dරී']) {
      expect((await issueTo(`\u200c${customer}\u200d`)).json()).toMatchObject({ customer });
      expect(resolveCustomers(vendor.workspace, [customer.replace(/\p{Join_Control}/u, '')])).toEqual([customer]);
    }
    expect((await issueTo('Ini\u200ctech')).json()).toMatchObject({ customer: 'Initech' });
  });

  it('keeps a spelling that an earlier release stored', async () => {
    const { terms, key } = listLicenses(vendor.workspace)[0]!;
    storeLocally(vendor.workspace, { terms: { ...terms, serial: 'old', customer: 'Hooli ' }, key });
    expect((await issueTo('Hooli')).json()).toMatchObject({ customer: 'Hooli ', sequence: 2 });
    expect(resolveCustomers(vendor.workspace, ['Hooli'])).toEqual(['Hooli ']);
  });

  it('is the same in another case, unless an earlier release stored both spellings', async () => {
    expect((await issueTo('CAFÉ globex')).json()).toMatchObject({ customer: CUSTOMER, sequence: 2 });
    expect(await refusal(license('renew', '--customer', 'caféglobex'))).toMatch(/Did you mean .*Café Globex/);
    const { terms, key } = listLicenses(vendor.workspace)[0]!;
    storeLocally(vendor.workspace, { terms: { ...terms, serial: 'old', customer: 'café globex' }, key });
    expect(resolveCustomers(vendor.workspace, ['café globex'])).toEqual(['café globex']);
    expect(await refusal(issueTo('CAFÉ globex'))).toContain('matches several customers');
  });

  it('can change while the ID stays, but not to that of another customer', async () => {
    const other = await license('issue', '--customer', 'C-7', '--name', 'Initech', '--tier', 'basic');
    expect(other.json()).toMatchObject({ customer: 'C-7', name: 'Initech' });
    expect(await refusal(license('rename', CUSTOMER, 'INITECH'))).toContain('already stands for');
    expect(await refusal(issue('named', 'basic', '--name', 'Hooli'))).toContain('license rename');
    for (const changed of [true, false])
      expect((await license('rename', CUSTOMER, 'Hooli')).json()).toMatchObject({ customer: CUSTOMER, changed });
    await license('renew', '--customer', 'hooli', '--serial', 'renewed');
    expect(showLicense(vendor.workspace, 'renewed').terms).toMatchObject({ customer: CUSTOMER, name: 'Hooli' });
    expect(await listed('--customer', 'HOOLI')).toContain('paid  Basic  Hooli (Café Globex),');
  });
});

describe('the dates of a license', () => {
  const contract = (...flags: string[]): Run =>
    license('issue', '--customer', 'Initech', '--serial', 'contract', '--tier', 'pro', ...flags);

  it('include the last day, and a calendar year is renewed by a calendar year', async () => {
    const issued = await contract('--start', '2091-01-01', '--end', '2091-12-31');
    expect(issued.json()).toMatchObject({ notBefore: '2091-01-01T00:00:00.000Z', expires: '2091-12-31T23:59:59.000Z' });
    const initech = async (...flags: string[]) => (await license('renew', '--customer', 'Initech', ...flags)).json();
    for (const changed of [true, false])
      expect(await initech()).toMatchObject({ expires: '2092-12-31T23:59:59.000Z', changed });
    for (const changed of [true, false])
      expect(await initech('--end', '2093-06-30')).toMatchObject({ expires: '2093-06-30T23:59:59.000Z', changed });
    expect(await initech('--end', '2093-06-29')).toMatchObject({ error: { code: 'HS-1308' } });
  });

  it('may have no end, which a change keeps and which needs no renewal', async () => {
    expect((await contract('--no-end')).json()).toMatchObject({ expires: null });
    expect(await refusal(license('renew', 'contract'))).toContain('has no end');
    expect((await license('change', 'contract', '--nodes', '5')).json()).toMatchObject({ expires: null });
    const { stdout } = await runCli(vendor, ['status']);
    expect(stdout).toContain('PRO  Initech, no end');
    expect(stdout + (await listed())).not.toContain('9999-');
  });

  it('are refused if they are malformed or contradict each other', async () => {
    const cases = [
      ['--end', '2091-02-30'],
      ['--start', '2091-02-02', '--end', '2091-02-01'],
      ['--end', '2091-02-01', '--valid-for', '30d'],
      ['--end', '2091-02-01', '--no-end'],
      ['--no-end', '--grace', '7d'],
    ];
    for (const flags of cases) expect((await contract(...flags)).code, flags.join(' ')).toBeGreaterThanOrEqual(64);
    expect(listLicenses(vendor.workspace)).toHaveLength(1);
  });

  it('let license list find the licenses that end without a successor', async () => {
    await contract('--valid-for', '340d');
    await license('issue', '--customer', 'Hooli', '--serial', 'lapsed', '--tier', 'pro', '--valid-for', '30d');
    await renew('--serial', 'renewed');
    vendor.clock.set(NOW + 335 * DAY);
    expect(await listed('--expires-within', '60d')).toMatch(/^contract .*\n$/);
    expect(await listed('--expired')).toMatch(/^lapsed .*\n$/);
    expect(await listed('--customer', CUSTOMER)).toMatch(/^paid .*, replaced by renewed\nrenewed .*\n$/);
  });
});

describe('license change', () => {
  it('keeps the end and the term of the contract, however often it runs', async () => {
    vendor.clock.set(NOW + 300 * DAY);
    const first = (await change('--tier', 'pro', '--serial', 'pro')).json();
    expect(first).toMatchObject({
      nodes: 3,
      notBefore: day(300),
      expires: day(365),
      replaces: ['paid'],
      changed: true,
    });
    expect(first).not.toHaveProperty('trial');
    expect((await change('--tier', 'pro', '--serial', 'pro')).json()).toEqual({ ...first, changed: false });
    expect((await license('change', 'paid', '--tier', 'pro')).json()).toEqual({ ...first, changed: false });
    expect(await refusal(license('change', 'paid', '--nodes', '2'))).toContain('replaced by pro');
    expect(await refusal(license('renew', 'paid', '--force'))).toContain('replaced by pro');

    await change('--tier', 'basic');
    expect((await renew()).json()).toMatchObject({ tier: 'basic', expires: day(730), changed: true });
    expect((await change('--nodes', '2')).json()).toMatchObject({ expires: day(730) });
    expect((await renew()).json()).toMatchObject({ nodes: 2, expires: day(730), changed: false });
  });

  it('from a date carries over into a renewal, and is dropped only on request', async () => {
    const later = ['--nodes', '1', '--from', date(100)];
    const notBefore = `${date(100)}T00:00:00.000Z`;
    for (const changed of [true, false])
      expect((await change(...later, '--serial', 'later')).json()).toMatchObject({ notBefore, changed });
    expect(await listed()).toContain(`replaced by later from ${date(100)}`);
    expect((await renew('--serial', 'renewed')).json()).toMatchObject({ nodes: 1, notBefore, expires: day(730) });

    expect(await refusal(change('--tier', 'pro'))).toContain('--cancel-pending');
    const now = (await change('--tier', 'pro', '--cancel-pending')).json();
    expect(now).toMatchObject({ nodes: 3, notBefore: day(0), expires: day(730) });
    expect(now['replaces']).toEqual(['paid', 'renewed', 'later']);
    vendor.clock.set(NOW + 200 * DAY);
    expect((await change('--tier', 'pro', '--cancel-pending')).json()).toEqual({ ...now, changed: false });
  });

  it('is refused outside the contract, and for a revoked license', async () => {
    expect(await refusal(change('--tier', 'pro', '--from', date(-1)))).toContain('that day has passed');
    expect(await refusal(change('--tier', 'pro', '--from', date(366)))).toContain('Renew it first');
    expect(await refusal(change('--nodes', '500'))).toContain('no effect');
    await license('revoke', 'paid');
    expect(await refusal(change('--tier', 'pro'))).toContain('is revoked');
  });

  it('still takes effect after the key of both licenses is revoked', async () => {
    await change('--nodes', '1', '--from', date(100));
    const rotation = await runSigning(vendor, 'keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1');
    const [ofPresent = [], ofPending = []] = suggested(rotation.stderr);
    const present = (await license(...ofPresent)).json();
    expect(present).toMatchObject({ nodes: 3, expires: `${date(100)}T00:00:00.000Z` });
    expect((await license(...ofPending)).json()['replaces']).toContain(present['serial']);
    expect(licensesToReissue(vendor.workspace)).toEqual([]);
  });
});
