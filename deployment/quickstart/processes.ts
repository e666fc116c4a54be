import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import raft from '../../packages/mechanisms/raft/package.json' with { type: 'json' };
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { json, expectExit, StepFailed, type Chain } from './chain.ts';
import { Member } from './member.ts';
import { WORK_DIR } from './work-dir.ts';
import { READY_WITHIN_MS, stopServer } from './programs.ts';
import type { Progress } from './progress.ts';

const CLUSTER_DIR = join(WORK_DIR, 'cluster');
const NEXT_RAFT = raft.version.replace(/\d+$/, (patch) => String(Number(patch) + 1));
const POLL_MS = 25;

type Members = readonly [Member, Member, Member];

interface ClusterState {
  readonly leader: string | null;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string };
}

/** Runs three node processes with mutual TLS, upgrades them, kills the leader and migrates to paxos. */
export async function realCluster(progress: Progress, chain: Chain, root: string): Promise<void> {
  const member = (id: string): Member => new Member(id, join(CLUSTER_DIR, id), root);
  const members: Members = [member('a'), member('b'), member('c')];
  const [a, , c] = members;
  await progress.step('run a three-process cluster with mutual TLS and separate data directories', async (note) => {
    const addresses = await Promise.all(members.map(async ({ id }) => `${id}=127.0.0.1:${await freePort()}`));
    const certs = ['certs', '--nodes', addresses.join(), '--mechanism', 'raft', '--open-api', '--out', CLUSTER_DIR];
    json(expectExit('hypersync certs', await chain.runtime(root, ...certs), 0));
    for (const one of members) await one.start();
    for (const one of members) await waitFor(one, 'start', () => one.log.includes('is running raft'));
    await writeColor(a, 'blue');
    note(`node a wrote color = "blue"; node c reads ${await readColor(c)}`);
  });
  await upgradeCluster(progress, chain, root, members);
  const [one, other] = await progress.step('kill the leader and keep writing', async (note) => {
    const leader = await waitFor(a, 'report a leader', async () => {
      const state = await a.request<ClusterState>('/v1/cluster');
      return members.find(({ id }) => id === state.leader);
    });
    leader.control('kill');
    const [writer, reader] = members.filter((survivor) => survivor !== leader) as [Member, Member];
    const start = performance.now();
    await writeColor(writer, 'green');
    note(
      `killed node ${leader.id}; node ${writer.id} committed a write after ${Math.round(performance.now() - start)} ms; node ${reader.id} reads ${await readColor(reader)}`,
    );
    return [writer, reader] as const;
  });
  await progress.step('migrate the running cluster from raft to paxos', async (note) => {
    await one.request('/v1/cluster/migration', { mechanism: 'paxos' });
    const { mechanism, epoch } = await one.request<ClusterState>('/v1/cluster');
    note(`epoch ${epoch} runs ${mechanism.id}; node ${other.id} still reads ${await readColor(other)}`);
  });
  for (const survivor of [one, other]) survivor.control('stop');
}

async function upgradeCluster(progress: Progress, chain: Chain, root: string, members: Members): Promise<void> {
  const [a, , c] = members;
  const updaters = await progress.step(`publish raft ${NEXT_RAFT} and start each node's updater`, async () => {
    const publish = async (): Promise<void> => {
      await chain.publish('build', 'raft', '--version', NEXT_RAFT);
      await chain.publish('publish');
    };
    const [started] = await Promise.all([Promise.all(members.map((one) => one.startUpdater(chain))), publish()]);
    return started;
  });
  await progress.step('hypersync upgrade: restart the running cluster one member at a time', async (note) => {
    const upgraded = await chain.runtime(root, 'upgrade', '--yes', '--soak', '0', '--config', a.config);
    const { upgrade, plan } = json(expectExit('hypersync upgrade', upgraded, 0));
    for (const one of members) {
      const { mechanism } = await one.request<ClusterState>('/v1/cluster');
      if (mechanism.version !== NEXT_RAFT)
        throw new StepFailed(`node ${one.id} runs raft ${mechanism.version}, but hypersync upgrade`, upgraded);
    }
    const order = plan.members.map(({ id }: { id: string }) => id).join(', ');
    note(`nodes ${order} restarted in turn with release ${upgrade.release}: raft ${raft.version} -> ${NEXT_RAFT}`);
    note(`node c still reads ${await readColor(c)}`);
  });
  // An updater that has yet to learn of the upgrade's end would take the next step's crash for a bad release.
  await Promise.all(updaters.map(stopServer));
}

async function writeColor(member: Member, value: string): Promise<void> {
  await member.request('/v1/proposals', { key: 'color', value, timeoutMs: 30_000 });
}

async function readColor(member: Member): Promise<string> {
  const { values } = await member.request<{ values: readonly string[] }>('/v1/values/color');
  return JSON.stringify(values[0]);
}

/** Polls until `probe` has a result. After a timeout, throws with the node's log. */
async function waitFor<T>(member: Member, goal: string, probe: () => Promise<T | undefined> | T | false): Promise<T> {
  const deadline = performance.now() + READY_WITHIN_MS;
  while (performance.now() < deadline) {
    const result = await probe();
    if (result !== undefined && result !== false) return result;
    await delay(POLL_MS);
  }
  throw new Error(`Node ${member.id} did not ${goal} within ${READY_WITHIN_MS / 1000} s:\n${member.log}`);
}
