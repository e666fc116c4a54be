/** @file Agents that share one engine and one environment, with roles that a test sets directly. */
import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, vi } from 'vitest';
import { engineAddressFrom, type EngineAddress } from '../../src/containers/engine-address.ts';
import type { HostConfig, Labels } from '../../src/containers/engine/api.ts';
import type { ContainerDetails } from '../../src/containers/engine/container.ts';
import { Engine } from '../../src/containers/engine/engine.ts';
import {
  openAgentHandover,
  type AgentHandover,
  type Handover,
  type HandoverOptions,
} from '../../src/containers/handover.ts';
import { LABELS } from '../../src/containers/engine/labels.ts';
import { Seals } from '../../src/protocol/signing.ts';
import { Role } from '../../src/role/role.ts';
import { startStandInEngine, type StandInEngine } from '../stand-in-engine.ts';

/** The image that the engine of `standInRig` has from the start. */
export const IMAGE = 'local/app:1';

/** The federation secret of every agent that is given no other. */
export const SEALS = new Seals(['the seal of the rig']);

/** Waits until `check` passes. Unlike `expect.poll`, it works in tests that run concurrently. */
export function eventually(check: () => unknown): Promise<unknown> {
  return vi.waitFor(check, { timeout: 60_000, interval: 25 });
}

export const failure = (code: string, message = /./): object => ({ code, message: expect.stringMatching(message) });

export interface TestAgent {
  readonly role: Role;
  readonly handover: AgentHandover;
  readonly messages: readonly string[];
  promote(fencingToken: number): void;
  /** Promotes the agent and waits until it has adopted the containers. */
  lead(fencingToken: number): Promise<void>;
  logged(message: string): Promise<unknown>;
}

export class Rig {
  readonly environment: string;
  readonly engine: Engine;
  /** An image that the engine has. */
  readonly image: string;
  readonly #address: EngineAddress;
  readonly #handovers: Handover[] = [];

  private constructor(address: EngineAddress, engine: Engine, image: string, environment: string) {
    this.environment = environment;
    this.image = image;
    this.#address = address;
    this.engine = engine;
  }

  static async open(host: string, image: string, environment = `env${randomBytes(4).toString('hex')}`): Promise<Rig> {
    const address = engineAddressFrom({ DOCKER_HOST: host });
    return new Rig(address, await Engine.connect(address, 30_000), image, environment);
  }

  get host(): string {
    return this.#address.url;
  }

  /** The name of the container that a request with only the rig's image deploys. */
  get appName(): string {
    return `${this.environment}-app`;
  }

  async app(): Promise<ContainerDetails> {
    const container = await this.engine.inspect(this.appName);
    if (container === null) throw new Error(`The container ${this.appName} does not exist.`);
    return container;
  }

  /** Starts that container as an operator would, with the environment's label. */
  runApp(host: HostConfig = {}): Promise<ContainerDetails> {
    return this.run(this.appName, { [LABELS.environment]: this.environment }, host);
  }

  /** Starts an agent, and waits until it has adopted the containers. */
  async leader(nodeId: string, fencingToken: number, options: Partial<HandoverOptions> = {}): Promise<TestAgent> {
    const agent = await this.agent(nodeId, options);
    expect(agent.handover.status().reason).toBeNull();
    await agent.lead(fencingToken);
    return agent;
  }

  async agent(nodeId: string, options: Partial<HandoverOptions> = {}): Promise<TestAgent> {
    const role = new Role({ nodeId });
    const messages: string[] = [];
    const handover = await openAgentHandover({
      environment: this.environment,
      nodeId,
      role,
      log: (_level, message) => void messages.push(message),
      engine: this.#address,
      network: 'none',
      stopSeconds: 0,
      startupMs: 0,
      drainMs: 0,
      checkMs: 60_000,
      onDemotion: 'release',
      seals: SEALS,
      ...options,
    });
    this.#handovers.push(handover);
    const count = (message: string): number => messages.filter((one) => one === message).length;
    const reach = (message: string, times: number) =>
      eventually(() => expect(count(message), `"${message}" in ${messages.join(' ')}`).toBeGreaterThanOrEqual(times));
    const promote = (fencingToken: number): void => role.setLeader(nodeId, { fencingToken });
    const lead = async (fencingToken: number): Promise<void> => {
      const before = count('Adopted the containers.');
      promote(fencingToken);
      await reach('Adopted the containers.', before + 1);
    };
    return { role, handover, messages, promote, lead, logged: (message) => reach(message, 1) };
  }

  /** Starts a container as an operator would. */
  async run(name: string, labels: Labels, host: HostConfig = {}): Promise<ContainerDetails> {
    const id = await this.engine.create(name, {
      Image: this.image,
      Labels: labels,
      HostConfig: { NetworkMode: 'none', ...host },
    });
    expect(await this.engine.start(id)).toBeNull();
    return (await this.engine.inspect(id))!;
  }

  /** Returns the state of each container of the environment, by its name without the environment. */
  async states(): Promise<Record<string, string>> {
    const listed = await this.engine.containers({ [LABELS.environment]: this.environment });
    // Just after a stop, a real engine can still list the container as running.
    const inspected = await Promise.all(listed.map(({ id }) => this.engine.inspect(id)));
    const containers = inspected.filter((container) => container !== null);
    return Object.fromEntries(containers.map(({ name, state }) => [name.replace(`${this.environment}-`, ''), state]));
  }

  /** Returns the kind and token of each of the environment's records. */
  async records(): Promise<readonly string[]> {
    const volumes = await this.engine.volumes({ [LABELS.environment]: this.environment });
    const records = volumes.filter(({ labels }) => LABELS.record in labels);
    return records.map(({ labels }) => `${labels[LABELS.record]} ${labels[LABELS.token]}`).sort();
  }

  async close(): Promise<void> {
    await Promise.all(this.#handovers.map((handover) => handover.close()));
  }
}

/** Opens a rig on a new stand-in engine. Both end with the current test. */
export async function standInRig(
  environment?: string,
): Promise<{ readonly rig: Rig; readonly standIn: StandInEngine }> {
  const standIn = await startStandInEngine();
  standIn.images.add(IMAGE);
  const rig = await Rig.open(standIn.host, IMAGE, environment);
  onTestFinished(() => rig.close().then(() => standIn.close()));
  return { rig, standIn };
}
