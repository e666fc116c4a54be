/** @file Faults that strike a deploy at a chosen engine call. After each, the old or the new container must run. */
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { BackgroundProcess } from '../../../../../test/harness/process.ts';
import type { HostConfig } from '../../src/containers/engine/api.ts';
import { isAdopted } from '../../src/containers/engine/labels.ts';
import { EngineProxy, type Verdict } from './engine-proxy.ts';
import { eventually, type Rig } from './handover-rig.ts';

export const DEPLOYING_AGENT = fileURLToPath(new URL('deploying-agent.ts', import.meta.url));

export interface PreviousContainer {
  readonly kind: string;
  readonly host: HostConfig;
  /** The number of calls that change the engine when it is replaced. */
  readonly changes: number;
}

export const PREVIOUS_CONTAINERS: readonly PreviousContainer[] = [
  { kind: 'on-failure', host: { RestartPolicy: { Name: 'on-failure', MaximumRetryCount: 3 } }, changes: 9 },
  { kind: '--rm', host: { AutoRemove: true, RestartPolicy: { Name: 'no', MaximumRetryCount: 0 } }, changes: 9 },
];

interface Scene {
  readonly rig: Rig;
  readonly proxy: EngineProxy;
  /** Sets what happens at the chosen call. Calls are counted from here on. */
  readonly atCall: (strike: () => Verdict | Promise<Verdict>) => void;
}

type Fault = (scene: Scene) => Promise<void>;

function failingCall(verdict: Verdict): Fault {
  return async ({ rig, proxy, atCall }) => {
    const { handover } = await rig.leader('a', 1, { engine: proxy.address });
    atCall(() => verdict);
    const [outcome] = await Promise.allSettled([handover.deploy({ image: rig.image })]);
    const after = await rig.app();
    if (outcome.status === 'fulfilled') expect(after.id).toBe(outcome.value.containerId);
    else expect(isAdopted(after)).toBe(true);
    await handover.close();
  };
}

export const FAULTS = {
  'a refused call': failingCall('refuse'),
  'a lost answer': failingCall('lose-answer'),

  async 'the loss of the lease'({ rig, proxy, atCall }) {
    const { handover, role } = await rig.leader('a', 1, { engine: proxy.address });
    atCall(() => {
      role.setLeader(null, { reason: 'expired' });
      return 'forward';
    });
    await Promise.allSettled([handover.deploy({ image: rig.image })]);
    expect(await rig.states()).toEqual({ app: 'running' });
    await handover.close();
  },

  async 'closing the handover'({ rig, proxy, atCall }) {
    const { handover } = await rig.leader('a', 1, { engine: proxy.address });
    const closed = Promise.withResolvers<void>();
    atCall(() => {
      closed.resolve(handover.close());
      return 'forward';
    });
    void Promise.allSettled([handover.deploy({ image: rig.image })]);
    await closed.promise;
  },

  async 'the loss of all its processes and a restart as a witness'({ rig, proxy, atCall }) {
    const { handover } = await rig.leader('a', 1, { engine: proxy.address });
    atCall(() => {
      proxy.intercept = () => 'refuse';
      return 'lose-answer';
    });
    await Promise.allSettled([handover.deploy({ image: rig.image })]);
    const restarted = await rig.agent('a');
    await restarted.handover.close();
  },

  async 'SIGKILL of an agent that never returns'({ rig, proxy, atCall }) {
    await (await rig.leader('a', 1)).handover.close();
    const agent = new BackgroundProcess(process.execPath, [
      DEPLOYING_AGENT,
      proxy.address.url,
      rig.environment,
      rig.image,
    ]);
    let isRescued = false;
    atCall(async (): Promise<Verdict> => {
      isRescued = (await rig.records()).includes('stop 1');
      await agent.stop('SIGKILL');
      return 'forward';
    });
    expect(await agent.closed, agent.output()).toMatchObject({ signal: 'SIGKILL' });
    if (isRescued) await eventually(async () => expect(await rig.records()).toEqual(['fence 1']));
    expect(await rig.app()).toMatchObject({ state: 'running' });
    if (isRescued) return;
    // Before the stop is recorded, the agent leaves only unstarted containers. They go when it returns.
    await proxy.idle();
    await (await rig.agent('a')).handover.close();
  },
} as const satisfies Readonly<Record<string, Fault>>;

/** Strikes at the call with this index among those that match `counted`. Returns whether the deploy got that far. */
export async function strikeAt(
  rig: Rig,
  fault: Fault,
  { host }: PreviousContainer,
  index: number,
  counted = /^(?!GET|DELETE .*hypersync-deploy-)/,
): Promise<boolean> {
  using proxy = new EngineProxy(rig.host);
  const before = await rig.runApp(host);
  let calls = 0;
  let struck: string | undefined;
  const atCall: Scene['atCall'] = (strike) => {
    proxy.intercept = (call) => {
      if (!counted.test(call) || calls++ !== index) return 'forward';
      struck = call;
      return strike();
    };
  };
  await fault({ rig, proxy, atCall });
  expect([await rig.states(), await rig.records()], struck).toEqual([{ app: 'running' }, ['fence 1']]);
  const after = await rig.app();
  expect(after.host.RestartPolicy, struck).toEqual(host.RestartPolicy);
  expect(
    after.mounts.map(({ Name }) => Name),
    struck,
  ).toEqual(before.mounts.map(({ Name }) => Name));
  return struck !== undefined;
}
