/** @file A cluster of installed nodes, with each interface through which an application reaches a member. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { connect, type Client } from '@hypersync/client';
import { onTestFinished } from 'vitest';
import { parse, parseDocument, type Document } from 'yaml';
import { Member, type Members } from '../../world/member.ts';
import type { NodeHost, Served } from '../harness/nodes.ts';
import type { Run } from '../harness/vendor.ts';

/** The commands that use the REST API, whose port is not in the configuration. */
const REST_COMMANDS = ['snapshot', 'status', 'members', 'access', 'migrate', 'check'];

/** A member whose process runs until the test ends. */
export class ProcessMember extends Member {
  readonly id: string;
  readonly configuration: string;
  readonly client: Client;
  readonly #host: NodeHost;
  #node: Served | null = null;

  constructor(host: NodeHost, configuration: string) {
    super();
    this.id = basename(dirname(configuration));
    this.configuration = configuration;
    this.#host = host;
    const pem = (file: string) => readFileSync(join(configuration, '../../clients/app', file), 'utf8');
    const credentials = { ca: pem('ca.crt'), certificate: pem('client.crt'), key: pem('client.key') };
    this.client = connect({ addresses: [this.settings.client_address], credentials, timeoutMs: 60_000 });
    onTestFinished(async () => {
      this.client.close();
      await this.kill();
    });
  }

  get settings(): Run['json'] {
    return parse(readFileSync(this.configuration, 'utf8')).consensus;
  }

  edit(change: (file: Document) => void): void {
    const file = parseDocument(readFileSync(this.configuration, 'utf8'));
    change(file);
    writeFileSync(this.configuration, String(file));
  }

  get served(): Served {
    return this.#node!;
  }

  get api(): string {
    return this.served.first.api;
  }

  async start(env: Readonly<Record<string, string>> = {}): Promise<void> {
    this.#node = await this.#host.serve(this.configuration, { CONSENSUS_PROTOCOL_TIMEOUT: '30s', ...env });
  }

  signal(signal: NodeJS.Signals): void {
    this.#node!.process.kill(signal);
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    await this.#node?.end(signal);
    this.#node = null;
  }

  run(...args: string[]): Promise<Run> {
    const api = REST_COMMANDS.includes(args[0]!) ? ['--api', this.api] : [];
    return this.#host.typed([...args, ...api], { CONSENSUS_CONFIG: this.configuration });
  }
}

export async function startCluster(
  host: NodeHost,
  name: string,
  mechanism: string,
  size: number,
): Promise<Members<ProcessMember>> {
  const ids = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  const configurations = await host.configure(name, { ids, mechanism, role: 'admin' });
  const members = configurations.map((path) => new ProcessMember(host, path));
  await Promise.all(members.map((member) => member.start()));
  for (const member of members) await member.untilConnected();
  return members as [ProcessMember, ProcessMember, ProcessMember];
}
