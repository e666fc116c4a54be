import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@hypersync/client';
import { expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { BackgroundProcess } from '../harness/process.ts';
import { NodeHost } from './harness/nodes.ts';

const ACCOUNTS = ['ada', 'bob', 'cleo'];
const SOON = { timeout: 30_000, interval: 200 };

/** The example's processes, installed as its README says. */
class Members {
  readonly #host: NodeHost;
  readonly #running = new Map<string, BackgroundProcess>();

  constructor(host: NodeHost) {
    const { folder } = host;
    this.#host = host;
    cpSync(new URL('../../packages/examples/src/ledger', import.meta.url), folder, { recursive: true });
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    mkdirSync(join(folder, 'node_modules/@hypersync'), { recursive: true });
    symlinkSync(join(folder, 'root/current/runtime'), join(folder, 'node_modules/@hypersync/runtime'));
  }

  configOf = (id: string) => join(this.#host.folder, 'cluster', id, 'node.yaml');
  settingOf = (id: string, name: string) =>
    new RegExp(`${name}: "?([^"\\s]+)`).exec(readFileSync(this.configOf(id), 'utf8'))![1]!;

  async configure(ids: readonly string[]) {
    for (const path of await this.#host.configure('cluster', { ids })) {
      const address = `api_address: "127.0.0.1:${await freePort()}"`;
      writeFileSync(path, readFileSync(path, 'utf8').replace(/api_address: .*/, address));
    }
  }

  async start(id: string, ...flags: string[]) {
    const { folder } = this.#host;
    const member = new BackgroundProcess(process.execPath, [
      join(folder, 'main.ts'),
      join(folder, 'root'),
      this.configOf(id),
      ...flags,
    ]);
    this.#running.set(id, member);
    await member.firstLine();
  }

  async end(id: string, signal: NodeJS.Signals) {
    const member = this.#running.get(id)!;
    member.child.kill(signal);
    return (await member.exited).code;
  }

  endAll = () => Promise.all([...this.#running.keys()].map((id) => this.end(id, 'SIGKILL')));

  async hypersync(id: string, ...words: string[]) {
    const { code, stderr, json } = await this.#host.hypersync(...words, '--config', this.configOf(id));
    expect(code, stderr).toBe(0);
    return json as { running: { leader: string; mechanism: { id: string } } };
  }

  connect(...ids: string[]) {
    const own = (name: string) => readFileSync(join(this.#host.folder, 'cluster/clients/app', name), 'utf8');
    const credentials = { ca: own('ca.crt'), certificate: own('client.crt'), key: own('client.key') };
    const client = connect({
      addresses: ids.map((id) => this.settingOf(id, 'client_address')),
      credentials,
      timeoutMs: 60_000,
    });
    onTestFinished(() => client.close());
    return client;
  }
}

it(
  'the ledger keeps every balance through a killed leader, a new fee, a restore and a migration',
  { timeout: 480_000 },
  async () => {
    const host = await NodeHost.create();
    const members = new Members(host);
    onTestFinished(() => members.endAll().then(() => host.remove()));
    const ids = ['n1', 'n2', 'n3'];
    await members.configure(ids);
    await Promise.all(ids.map((id) => members.start(id)));
    const client = members.connect(...ids);

    let expected: Record<string, number> = { ada: 1e7, bob: 1e7, cleo: 1e7, bank: 0 };
    const fees: number[] = [];
    for (const account of ACCOUNTS) await client.propose(account, JSON.stringify({ cents: 1e7 }));
    const transfer = async () => {
      const [from, to] = [ACCOUNTS[fees.length % 3]!, ACCOUNTS[(fees.length + 1) % 3]!];
      const { result } = await client.propose(from, JSON.stringify({ cents: 200, to }));
      const fee = Number((await client.read('bank')).value?.text()) - expected['bank']!;
      fees.push(fee);
      expect(Number(result?.text())).toBe(expected[from]! - 200 - fee);
      expected = {
        ...expected,
        [from]: expected[from]! - 200 - fee,
        [to]: expected[to]! + 200,
        bank: expected['bank']! + fee,
      };
    };
    const expectBalances = async () => {
      for (const id of ids) {
        const one = members.connect(id);
        const read = async (account: string) => [account, Number((await one.read(account)).value?.text())];
        expect(Object.fromEntries(await Promise.all(Object.keys(expected).map(read))), id).toEqual(expected);
      }
    };
    const underLoad = async (event: () => Promise<unknown>) => {
      const over = new AbortController();
      const load = async () => {
        while (!over.signal.aborted) await transfer();
      };
      await Promise.all([load(), event().finally(() => over.abort())]);
      await expectBalances();
    };

    await underLoad(async () => {
      const { leader } = (await members.hypersync('n1', 'status', '--wait', '30s')).running;
      await members.end(leader, 'SIGKILL');
      await members.start(leader);
    });

    await underLoad(async () => {
      for (const id of ids) {
        expect(fees).not.toContain(2);
        expect(await members.end(id, 'SIGTERM')).toBe(0);
        await members.start(id, '--with-fee');
      }
      await expect.poll(() => fees.at(-1), SOON).toBe(2);
    });
    expect(new Set(fees.slice(fees.indexOf(2)))).toEqual(new Set([2]));

    const [saved, file] = [expected, join(host.folder, 'ledger.snapshot')];
    await members.hypersync('n1', 'snapshot', 'save', file);
    await transfer();
    await members.hypersync('n2', 'snapshot', 'restore', file);
    expected = saved;
    await expectBalances();

    await members.configure(['n4']);
    await members.start('n4', '--with-fee');
    const key = /\bid: "?n4"?[^]*?public_key: "?(\w+)/.exec(readFileSync(members.configOf('n4'), 'utf8'))![1]!;
    ids.push('n4');
    await underLoad(async () => {
      await members.hypersync(
        'n1',
        'members',
        'add',
        `n4=${members.settingOf('n4', 'bind_address')}`,
        '--public-key',
        key,
      );
      await members.hypersync('n1', 'migrate', 'start', '--to', 'pbft');
    });
    await transfer();
    await expectBalances();
    expect((await members.hypersync('n4', 'status')).running.mechanism.id).toBe('pbft');
    expect(fees.at(-1)).toBe(2);
  },
);
