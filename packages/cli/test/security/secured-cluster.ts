import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256Hex, toUtf8 } from '@hypersync/base';
import { connect, type Client } from '@hypersync/client';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, onTestFinished } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { Workspace, type ServedNode } from '../served-nodes.ts';

export const TENANTS = `version: 1
unlisted: credential-role
roles: { application: {} }
principals:
  shop: { tenant: acme, roles: [application] }
  rival: { tenant: globex, roles: [application] }
rules:
  - { name: own, effect: allow, roles: [application], actions: ["keys:*"], prefixes: ["\${tenant}/"] }
`;

/** Returns {@link TENANTS} with further principals, and with every other client denied. */
export const tenantsAnd = (principals: string): string =>
  TENANTS.replace('principals:\n', `$&${principals}`).replace('credential-role', 'deny');

const ROLES = { shop: 'write', rival: 'write', ops: 'admin' };
const TOKENS = Object.entries(ROLES)
  .map(([name, role]) => `${role} ${name} ${sha256Hex(toUtf8(`token-of-${name}`))}\n`)
  .join('');

/** A cluster in this process whose nodes accept the tokens of `shop`, `rival` and `ops`. */
export class SecuredCluster extends Workspace {
  readonly nodes = new Map<string, ServedNode>();

  constructor(mechanisms: readonly string[] = ['raft', 'paxos', 'crdt']) {
    super(hostWith(...mechanisms));
    for (const name of Object.keys(ROLES)) this.write(`${name}.token`, `token-of-${name}`);
  }

  write(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text);
    return join(this.folder, name);
  }

  /** Adds a key to the `security` section of a node. */
  secure(id: string, line: string): void {
    const path = this.on(id)['CONSENSUS_CONFIG']!;
    writeFileSync(path, readFileSync(path, 'utf8').replace(/^ {2}security:$/m, `$&\n    ${line}`));
  }

  /** Makes the files of some nodes, and returns what `certs` printed. */
  async prepare(ids: readonly string[], { policy = '', yaml = '', mechanism = 'raft' } = {}): Promise<string> {
    const printed = await this.certify(ids, mechanism);
    for (const id of ids) {
      this.secure(id, `api_tokens_file: ${this.write('tokens', TOKENS)}`);
      if (policy !== '') this.secure(id, `access_policy_file: ${this.write(`${id}.policy`, policy)}`);
      appendFileSync(this.on(id)['CONSENSUS_CONFIG']!, yaml);
    }
    return printed;
  }

  async start(...ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      await this.nodes.get(id)?.stop();
      this.nodes.set(id, this.serve(this.on(id)));
    }
    for (const id of ids) expect(await this.nodes.get(id)!.started).toMatch(/is running|is waiting/);
  }

  async form(ids: readonly string[], options?: Parameters<SecuredCluster['prepare']>[1]): Promise<void> {
    await this.prepare(ids, options);
    await this.start(...ids);
    for (const id of ids) await this.succeed(this.on(id), 'status --wait 60');
  }

  /** Starts a node with the files that `certs` makes, and returns the command that adds it. */
  async startJoiner(id: string, options?: Parameters<SecuredCluster['prepare']>[1]): Promise<string> {
    const printed = await this.prepare([id], options);
    await this.start(id);
    return /members add \S+ --public-key \w+/.exec(printed)![0];
  }

  /** Runs a command as the operator on a node, and returns its JSON result. */
  async json(id: string, line: string) {
    const result = JSON.parse((await this.succeed(this.on(id), `${line} --output json`)).out);
    checkOutput(result);
    return result;
  }

  /** Returns the address in a setting of a node, such as `client_address`. */
  address(id: string, setting: string): string {
    return new RegExp(`${setting}: "?([^\\s"]+)`).exec(readFileSync(this.on(id)['CONSENSUS_CONFIG']!, 'utf8'))![1]!;
  }

  /** Connects a client library to one node. It is closed with the test. */
  connect(client: string, id: string): Client {
    const credentials = { ca: readFileSync(join(this.folder, 'cluster/ca.crt'), 'utf8') };
    const connected = connect({
      addresses: [this.address(id, 'client_address')],
      credentials,
      token: `token-of-${client}`,
    });
    onTestFinished(() => connected.close());
    return connected;
  }

  /** Returns the exit code of a command that a client sends to a node. */
  async as(client: string, id: string, line: string): Promise<number> {
    return (await this.run(this.on(id), `${line} --token-file ${client}.token`)).code;
  }
}
