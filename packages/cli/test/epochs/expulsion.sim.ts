import { generateKeyPairSync, sign } from 'node:crypto';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { ATTACKERS } from '@hypersync/testkit/consensus';
import type { MechanismPlugin } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { publicKeyOf } from '../../../runtime/host/src/driver/key-ring.ts';
import { bundledMechanism, sandboxedHost } from '../../../runtime/host/test/sandboxed-host.ts';
import { program } from '../program.ts';
import { eventually } from '../../../../test/world/member.ts';
import {
  FOUR_NODES,
  inServedCluster,
  type ServedCluster,
  type ServedOptions,
} from '../../../../test/world/served-cluster.ts';

/** Runs a scenario in four members, of which n1 has equivocated in the first epoch, and is honest once it restarts. */
function afterEquivocation<T>(
  options: Partial<ServedOptions>,
  scenario: (cluster: ServedCluster) => Promise<T>,
): Promise<T> {
  const faulty: Record<string, (honest: MechanismPlugin) => MechanismPlugin> = { n1: ATTACKERS['double-voting'].wrap };
  const all = { mechanisms: ['pbft'], nodes: FOUR_NODES, faulty, checksLimits: true, ...options } as const;
  return inServedCluster(all, async (cluster) => {
    const witness = cluster.member('n2');
    await eventually(async () => {
      await witness.cli('propose', 'color', 'blue');
      expect((await witness.cli('governance status')).forks).not.toEqual([]);
    });
    await witness.cli('propose', 'color', 'red');
    delete faulty['n1'];
    return scenario(cluster);
  });
}

/** Runs the commands that the status of n1 prints, and returns them once n1 takes writes again. */
async function followSteps(cluster: ServedCluster): Promise<readonly string[]> {
  const expelled = cluster.member('n1');
  const { stderr } = await eventually(async () => {
    const status = await expelled.run('status');
    expect(status.stdout).toMatch(/was expelled, because its key signed conflicting messages in epoch 1 \(double-/);
    return status;
  });
  const commands = [...stderr.matchAll(/hypersync (.+?)(?:, and then|\.$)/gm)].map(([, command]) => command!);
  for (const command of commands) await cluster.member('n2').cli(command);
  await expelled.untilConnected();
  await expelled.cli('propose', 'color', 'green');
  expect((await expelled.cli('members')).mayStillFail).toBe(1);
  return commands;
}

it('the steps that an expelled member prints restore its stake and its seat among four, also after its restart', () =>
  afterEquivocation({ governance: {} }, async (cluster) => {
    const expelled = cluster.member('n1');
    await eventually(async () => expect((await expelled.run('status')).stdout).toContain('was expelled'));
    await expelled.kill();
    await expelled.start();
    expect(await followSteps(cluster)).toEqual([
      'governance stake n1 1000',
      `${cluster.addCommand('n1').join(' ')} --allow-weaker`,
    ]);
  }));

it('a member that was expelled while it was away learns why, and returns without governance', () =>
  afterEquivocation({}, async (cluster) => {
    const [expelled, witness] = cluster.members;
    await expelled.kill();
    for (const quota of ['100MiB', '200MiB']) await witness.cli('quota', 'set', quota);
    await expect(witness.cli('members remove n4 --allow-weaker')).rejects.toMatchObject({ code: 'HS-2014' });
    await expelled.start();
    expect(await followSteps(cluster)).toEqual([`${cluster.addCommand('n1').join(' ')} --allow-weaker`]);
  }));

it('a later member exports the proof, which verifies offline only with the right key and content', async () => {
  const [key, otherKey] = [generateKeyPairSync('ed25519').privateKey, generateKeyPairSync('ed25519').privateKey];
  const exported = await afterEquivocation({ joiners: ['n5'] }, async (cluster) => {
    const [witness, newcomer] = [cluster.member('n2'), cluster.member('n5')];
    await expect(witness.cli('governance export-proof n1 early.json')).rejects.toMatchObject({ code: 'HS-2604' });
    await witness.cli('quota set 100MiB');
    await newcomer.start();
    await witness.cli(...cluster.addCommand('n5'));
    const proof = await newcomer.cli('governance export-proof n1 proof.json');
    expect(JSON.parse(readFileSync(join(cluster.folder, 'proof.json'), 'utf8'))).toEqual(proof);

    // The simulation signs with a digest, which has the length of a real signature.
    const evidence = Buffer.from(proof.evidence, 'base64');
    const { statements } = cluster.world.installed.plugins.get('pbft')!.readProof!(Uint8Array.from(evidence), proof)!;
    for (const { message, signature } of statements)
      evidence.set(sign(null, message, key), evidence.indexOf(signature));
    return { ...proof, evidence: evidence.toString('base64') };
  });

  using folder = mkdtempDisposableSync(join(tmpdir(), 'hypersync-proof-'));
  async function verify(changes: object, signer = key) {
    const file = join(folder.path, 'proof.json');
    writeFileSync(file, JSON.stringify({ ...exported, ...changes }));
    const host = sandboxedHost([await bundledMechanism('pbft')]);
    const args = ['verify-proof', file, '--public-key', publicKeyOf(signer), '--output', 'json'];
    return JSON.parse((await program(host, 'governance', ...args)).out);
  }
  const verified = await verify({});
  checkOutput(verified);
  expect(verified).toMatchObject({ kind: 'conviction-verification', member: 'n1', epoch: 1 });
  const invalid = { error: { code: 'HS-2605' } };
  expect(await verify({ publicKey: publicKeyOf(otherKey) }, otherKey)).toMatchObject(invalid);
  for (const changes of [{ member: 'n2' }, { epoch: 2 }, { evidence: exported.evidence.slice(4) }, { members: 1 }])
    expect(await verify(changes)).toMatchObject(invalid);
});
