/** @file Members with the files that `hypersync certs` writes, real connections and real data directories. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { connect, type Client } from '@hypersync/client';
import { expect, onTestFinished } from 'vitest';
import { parse, parseDocument, type Document } from 'yaml';
import { Workspace, type ServedNode, type Variables } from '../../../packages/cli/test/served-nodes.ts';
import { hostWith } from '../../../packages/runtime/api/test/running.ts';
import { Member, runOf, type Members } from '../../world/member.ts';
import type { NodeHost, Served } from '../harness/nodes.ts';
import type { Run } from '../harness/vendor.ts';

/** The commands that use the REST API, whose port is not in the configuration of a process. */
const REST_COMMANDS = ['snapshot', 'status', 'members', 'access', 'migrate', 'check'];

const PATIENT = { CONSENSUS_PROTOCOL_TIMEOUT: '30s' };

/** A member that runs until the test ends. */
export abstract class ConfiguredMember extends Member {
  readonly id: string;
  readonly configuration: string;
  #client: Client | undefined;

  constructor(configuration: string) {
    super();
    this.id = basename(dirname(configuration));
    this.configuration = configuration;
    onTestFinished(() => this.#client?.close());
  }

  abstract start(env?: Variables): Promise<void>;

  get client(): Client {
    const pem = (file: string) => readFileSync(this.pathOf('../clients/app', file), 'utf8');
    return (this.#client ??= connect({
      addresses: [this.settings.client_address],
      credentials: { ca: pem('ca.crt'), certificate: pem('client.crt'), key: pem('client.key') },
      timeoutMs: 60_000,
    }));
  }

  get settings(): Run['json'] {
    return parse(readFileSync(this.configuration, 'utf8')).consensus;
  }

  /** Its own entry in the list of peers. */
  get peer(): { readonly id: string; readonly address: string; readonly public_key: string } {
    return this.settings.peers.find(({ id }: { id: string }) => id === this.id);
  }

  /** Returns a path in the directory of its configuration. */
  pathOf(...names: string[]): string {
    return join(this.configuration, '..', ...names);
  }

  edit(change: (file: Document) => void): void {
    const file = parseDocument(readFileSync(this.configuration, 'utf8'));
    change(file);
    writeFileSync(this.configuration, String(file));
  }
}

/** A process of an installed runtime. */
export class ProcessMember extends ConfiguredMember {
  readonly #host: NodeHost;
  #node: Served | null = null;

  constructor(host: NodeHost, configuration: string) {
    super(configuration);
    this.#host = host;
    onTestFinished(() => this.kill());
  }

  get served(): Served {
    return this.#node!;
  }

  get api(): string {
    return this.served.first.api;
  }

  async start(env: Variables = {}): Promise<void> {
    this.#node = await this.#host.serve(this.configuration, { ...PATIENT, ...env });
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    await this.#node?.end(signal);
    this.#node = null;
  }

  protected execute(args: readonly string[]): Promise<Run> {
    const api = REST_COMMANDS.includes(args[0]!) ? ['--api', this.api] : [];
    return this.#host.typed([...args, ...api], { CONSENSUS_CONFIG: this.configuration });
  }
}

/** `hypersync serve` in this process. It costs a third of a process, but cannot crash. */
export class InProcessMember extends ConfiguredMember {
  readonly workspace: Workspace;
  #node: ServedNode | null = null;

  constructor(workspace: Workspace, configuration: string) {
    super(configuration);
    this.workspace = workspace;
  }

  get api(): string {
    return `http://${this.settings.api_address}`;
  }

  async start(env: Variables = {}): Promise<void> {
    this.#node = this.workspace.serve({ CONSENSUS_CONFIG: this.configuration, ...PATIENT, ...env });
    expect(await this.#node.started).not.toContain('The node ended');
  }

  async stop(): Promise<void> {
    await this.#node?.stop();
  }

  /** Configures and starts a node that waits to join this member's cluster. */
  async startJoiner(id: string): Promise<InProcessMember> {
    await this.workspace.certify([id], this.settings.protocol.type);
    const joiner = new InProcessMember(this.workspace, this.pathOf('..', id, 'node.yaml'));
    await joiner.start();
    return joiner;
  }

  async add({ peer }: ConfiguredMember): Promise<void> {
    await this.cli(`members add ${peer.id}=${peer.address} --public-key ${peer.public_key}`);
  }

  protected async execute(args: readonly string[]): Promise<Run> {
    return runOf(await this.workspace.run({ CONSENSUS_CONFIG: this.configuration }, args));
  }
}

const idsOf = (size: number): string[] => Array.from({ length: size }, (_, i) => `n${i + 1}`);

export async function startProcesses(host: NodeHost, mechanism: string, size: number): Promise<Members<ProcessMember>> {
  const configurations = await host.configure(mechanism, { ids: idsOf(size), mechanism, role: 'admin' });
  return startAll(configurations.map((path) => new ProcessMember(host, path)));
}

/** Writes the files of a cluster with the first of the installed mechanisms, and starts nothing. */
export async function configureInProcess(size: number, ...mechanisms: string[]): Promise<InProcessMember[]> {
  const workspace = new Workspace(hostWith(...mechanisms));
  await workspace.certify(idsOf(size), `${mechanisms[0]} --clients app=admin`);
  return idsOf(size).map((id) => new InProcessMember(workspace, workspace.on(id)['CONSENSUS_CONFIG']!));
}

export async function startInProcess(size: number, ...mechanisms: string[]): Promise<Members<InProcessMember>> {
  return startAll(await configureInProcess(size, ...mechanisms));
}

async function startAll<One extends ConfiguredMember>(members: readonly One[]): Promise<Members<One>> {
  await Promise.all(members.map((member) => member.start()));
  for (const member of members) await member.untilConnected();
  return members as Members<One>;
}
