/** @file Agents that share one engine and one environment, with roles that a test sets directly. */
import { randomBytes } from 'node:crypto';
import { expect, onTestFinished } from 'vitest';
import { engineAddressFrom, type EngineAddress } from '../src/containers/engine-address.ts';
import { Engine, type ContainerDetails, type Labels } from '../src/containers/engine.ts';
import { openHandover, type Handover, type HandoverOptions } from '../src/containers/handover.ts';
import { LABELS } from '../src/containers/labels.ts';
import { Role } from '../src/role/role.ts';
import { startStandInEngine, type StandInEngine } from './stand-in-engine.ts';

/** The image that the engine of `standInRig` has from the start. */
export const IMAGE = 'local/app:1';

export interface TestAgent {
  readonly role: Role;
  readonly handover: Handover;
  readonly messages: readonly string[];
  promote(fencingToken: number): void;
  /** Promotes the agent and waits until it has adopted the containers. */
  lead(fencingToken: number): Promise<void>;
  logged(message: string): Promise<void>;
}

export class Rig {
  readonly environment = `env${randomBytes(4).toString('hex')}`;
  readonly engine: Engine;
  /** An image that the engine has. */
  readonly image: string;
  readonly #address: EngineAddress;
  readonly #handovers: Handover[] = [];

  private constructor(address: EngineAddress, engine: Engine, image: string) {
    this.image = image;
    this.#address = address;
    this.engine = engine;
  }

  static async open(host: string, image: string): Promise<Rig> {
    const address = engineAddressFrom({ DOCKER_HOST: host });
    return new Rig(address, await Engine.connect(address, 30_000), image);
  }

  async agent(nodeId: string, options: Partial<HandoverOptions> = {}): Promise<TestAgent> {
    const role = new Role({ nodeId });
    const messages: string[] = [];
    const handover = await openHandover({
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
      ...options,
    });
    this.#handovers.push(handover);
    const count = (message: string): number => messages.filter((one) => one === message).length;
    const reach = (message: string, times: number) =>
      expect.poll(() => count(message), { interval: 10 }).toBeGreaterThanOrEqual(times);
    const promote = (fencingToken: number): void => role.setLeader(nodeId, { fencingToken });
    const lead = async (fencingToken: number): Promise<void> => {
      const before = count('Adopted the containers.');
      promote(fencingToken);
      await reach('Adopted the containers.', before + 1);
    };
    return { role, handover, messages, promote, lead, logged: async (message) => await reach(message, 1) };
  }

  /** Starts a container as an operator would. */
  async run(name: string, labels: Labels): Promise<ContainerDetails> {
    const id = await this.engine.create(name, {
      Image: this.image,
      Labels: labels,
      HostConfig: { NetworkMode: 'none' },
    });
    expect(await this.engine.start(id)).toBeNull();
    return (await this.engine.inspect(id))!;
  }

  /** Returns the state of each container of the environment, by its name without the environment. */
  async states(): Promise<Record<string, string>> {
    const containers = await this.engine.containers({ [LABELS.environment]: this.environment });
    return Object.fromEntries(containers.map(({ name, state }) => [name.replace(`${this.environment}-`, ''), state]));
  }

  /** Returns the kind and token of each of the environment's records. */
  async records(): Promise<readonly string[]> {
    const volumes = await this.engine.volumes({ [LABELS.environment]: this.environment });
    return volumes.map(({ labels }) => `${labels[LABELS.record]} ${labels[LABELS.token]}`).sort();
  }

  async close(): Promise<void> {
    await Promise.all(this.#handovers.map((handover) => handover.close()));
  }
}

/** Opens a rig on a new stand-in engine. Both end with the current test. */
export async function standInRig(): Promise<{ readonly rig: Rig; readonly standIn: StandInEngine }> {
  const standIn = await startStandInEngine();
  standIn.images.add(IMAGE);
  const rig = await Rig.open(standIn.host, IMAGE);
  onTestFinished(() => rig.close().then(() => standIn.close()));
  return { rig, standIn };
}
