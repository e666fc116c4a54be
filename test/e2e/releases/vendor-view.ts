/** @file Reads what a vendor's channels offer, and runs the commands that `hyper-publish` suggests. */
import { execFileSync } from 'node:child_process';
import type { TierId, TierManifest } from '@hypersync/manifest';
import { runPublisher } from '../../../packages/delivery/publisher/src/index.ts';
import type { World } from './world.ts';

/** Returns the manifest of a release, of a channel, or of a channel's rollout, as in `stable/rollout`. */
export async function manifestOf(world: World, what: string | number, tier: TierId = 'pro'): Promise<TierManifest> {
  const releases = (await (await world.vendor.client()).releases!(tier))!;
  const [name = '', side] = String(what).split('/');
  const channel = releases.index.channels[name];
  const number = side === undefined ? (channel?.release ?? what) : channel!.rollout!.release;
  return (await releases.manifest((await releases.find(number))!)).manifest;
}

/** Lists the plugins whose version is not the first, as in `gossip@1.0.1 raft@2.0.0`. */
export async function changesIn(world: World, what: string | number): Promise<string> {
  const { plugins } = await manifestOf(world, what);
  return plugins
    .flatMap(({ mechanism, version }) => (version === '1.0.0' ? [] : `${mechanism.id}@${version}`))
    .join(' ');
}

/** Runs the last command that a text suggests, split by a shell and with no other arguments. */
export async function runSuggested({ vendor }: World, text: string): Promise<void> {
  const command = [...text.matchAll(/(?:^ +|: )hyper-publish (.*)$/gm)].at(-1)?.[1];
  if (command === undefined) throw new Error(`No command is suggested in:\n${text}`);
  const argv = execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');
  let output = '';
  const sink = { write: (chunk: string) => (output += chunk) };
  const stdin = ReadableStream.from([vendor.passphrase.reveal()]);
  const env = { HYPERSYNC_WORKSPACE: vendor.workspace.directory };
  const code = await runPublisher(argv, { clock: vendor.clock, stdout: sink, stderr: sink, stdin, env });
  if (code !== 0) throw new Error(`hyper-publish ${command}\n${output}`);
}
