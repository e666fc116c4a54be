/** @file A cluster of installed nodes, with each interface through which an application reaches a member. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { connect, type Client } from '@hypersync/client';
import { expect, onTestFinished, vi } from 'vitest';
import { parse, parseDocument, type Document } from 'yaml';
import type { NodeHost, Served } from '../harness/nodes.ts';
import type { Run } from '../harness/vendor.ts';

export type Members = readonly [Member, Member, Member, ...Member[]];

/** The commands that use the REST API, whose port is not in the configuration. */
const REST_COMMANDS = ['snapshot', 'status', 'members', 'access', 'migrate', 'check'];

/** With the default slots, each request waits about ten seconds for finality. */
const SHORT_SLOTS = { slotMs: 400, slotsPerEpoch: 2 };

/** Repeats assertions until a write has spread to the member that they read. */
export function eventually<T>(check: () => Promise<T>): Promise<T> {
  return vi.waitFor(check, { timeout: 60_000, interval: 100 });
}

/** A node that runs until the test ends. If it refuses a request, each interface throws an error with a `code`. */
export class Member {
  readonly id: string;
  readonly configuration: string;
  /** The client library, which speaks gRPC. */
  readonly client: Client;
  readonly #host: NodeHost;
  #node: Served | null = null;

  constructor(host: NodeHost, configuration: string) {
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

  async rest(method: string, path: string, body?: unknown): Promise<Run['json']> {
    const content = { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(`${this.#node!.first.api}${path}`, { method, ...(body !== undefined && content) });
    const json: Run['json'] = await response.json();
    if (!response.ok) throw Object.assign(new Error(JSON.stringify(json)), { code: json.code });
    return json;
  }

  /** Runs a command on the member's host, and returns its JSON. */
  async cli(...args: string[]): Promise<Run['json']> {
    const { code, json, stdout, stderr } = await this.run(...args, '--output', 'json');
    if (code !== 0) throw Object.assign(new Error(stdout + stderr), { code: json?.error?.code });
    return json;
  }

  run(...args: string[]): Promise<Run> {
    const api = REST_COMMANDS.includes(args[0]!) ? ['--api', this.#node!.first.api] : [];
    return this.#host.typed([...args, ...api], { CONSENSUS_CONFIG: this.configuration });
  }
}

export async function startCluster(host: NodeHost, name: string, mechanism: string, size: number): Promise<Members> {
  const ids = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  const configurations = await host.configure(name, { ids, mechanism, role: 'admin' });
  const members = configurations.map((path) => new Member(host, path));
  if (mechanism === 'proof-of-stake')
    for (const member of members) member.edit((file) => file.setIn(['consensus', 'protocol', 'config'], SHORT_SLOTS));
  await Promise.all(members.map((member) => member.start()));
  for (const member of members) await untilConnected(member);
  return members as [Member, Member, Member];
}

export async function untilConnected(member: Member): Promise<void> {
  await eventually(async () => {
    const { members, health } = await member.rest('GET', '/v1/cluster');
    expect(members).not.toContainEqual(expect.objectContaining({ connected: false }));
    expect(health.reason).toBeNull();
  });
}
