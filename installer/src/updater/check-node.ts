import { execFile } from 'node:child_process';
import { codes, HyperSyncError } from '@hypersync/base';
import { shape } from '@hypersync/base/updater';
import { throughLauncher } from '../activation/through-launcher.ts';
import { checkInterrupted, type Context } from '../context.ts';
import type { NodePaths } from './journal.ts';

/** The variables that the check inherits. Others could hold the registry's credentials or Node.js options. */
const INHERITED = /^(PATH|HOME|TMPDIR|LANG|LC_ALL|CONSENSUS_\w+)$/;

const isFailure = shape.record<{ error: { code: string; message: string } }>({
  error: shape.record({ code: shape.text, message: shape.textUpTo(10_000) }),
});

/**
 * Asks a generation's own runtime whether the node could start with it. That runtime only reads the node's files.
 * @throws HS-2800 with the runtime's reason.
 */
export async function checkNode(context: Context, node: NodePaths, generation: number, entry: string): Promise<void> {
  const { environment, settings, store } = context;
  const runtime = `${store.root}/generations/${generation}/runtime/${entry}`;
  const argv = ['serve', '--check-generation', String(generation), '--root', store.root, '--output', 'json'];
  argv.push('--config', node.nodeFile, '--data-dir', node.dataDir);
  const inherited = Object.entries(environment.env).filter(([name]) => INHERITED.test(name));
  const { file, args, env } = throughLauncher(store.root, runtime, argv, Object.fromEntries(inherited));
  const limits = {
    timeout: settings.selfTestTimeoutMs,
    killSignal: 'SIGKILL',
    signal: environment.interrupted,
  } as const;
  const problem = await new Promise<string | null>((resolve) => {
    execFile(file, args, { env, encoding: 'buffer', ...limits }, (error, stdout, stderr) => {
      if (error === null) return resolve(null);
      const reported = shape.decode(stdout, isFailure)?.error;
      if (reported !== undefined) return resolve(`${reported.message} (${reported.code})`);
      const lastLine = stderr.toString().trim().split('\n').at(-1) ?? '';
      resolve(`The check ended with ${error.code ?? error.signal}. ${lastLine}`.trim());
    });
  });
  checkInterrupted(context);
  if (problem !== null)
    throw new HyperSyncError(codes.upgradeNotPossible, `The node could not start with that release: ${problem}`);
}
