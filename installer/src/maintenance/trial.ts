/**
 * @file Tries a downloaded installer before the installation switches to it. The running installer calls
 * `tryInstaller`, which runs `probe` in the new installer. Every later installer must therefore keep answering
 * `--probe`.
 */
import { execFile } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';
import { codes, fromUtf8, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { TrustedCatalog } from '@hypersync/trust';
import about from '../../package.json' with { type: 'json' };
import { verifyGeneration } from '../commands/verify.ts';
import { anchorOf, checkInterrupted, type Context } from '../context.ts';
import { expectedLauncher } from '../launchers.ts';
import type { PublishedInstaller } from './published-installer.ts';

/** What an installer reports about itself. */
interface Probe {
  readonly version: string;
  readonly release: number;
  /** The TUF root in its trust anchor. */
  readonly root: string;
  /** The generations of this installation that it verifies. */
  readonly generations: readonly number[];
}

/** `hyper-install self-update --probe`: reports this installer's trust anchor and what it verifies. It is read-only. */
export async function probe(context: Context): Promise<number> {
  const { root, floor } = anchorOf(context);
  const generations = await verifiedAmong(context, generationIds(context));
  const result: Probe = { version: about.version, release: floor, root, generations };
  const text = `hyper-install ${about.version} verifies ${generations.length} generations.`;
  context.report.result({ schemaVersion: 1, kind: 'installer-probe', ...result }, text);
  return 0;
}

/**
 * Runs the installer in `directory` with the launcher's Node.js. It must be the published one, have a root of this
 * vendor, and verify every generation that this installer verifies.
 * @throws HS-1631 or HS-1632.
 */
export async function tryInstaller(
  context: Context,
  directory: string,
  published: PublishedInstaller,
  catalog: TrustedCatalog,
): Promise<void> {
  const answer = await runProbe(context, directory);
  if (!trustedRoots(context, catalog).includes(answer.root)) {
    const message = `The trust root of installer ${published.version} does not descend from the one in this installer.`;
    throw new HyperSyncError(codes.foreignInstaller, message);
  }
  if (answer.version !== published.version || answer.release !== published.release)
    throw trialFailed(`is not the listed version ${published.version} for release ${published.release}.`);
  const refused = generationIds(context).filter((id) => !answer.generations.includes(id));
  const lost = await verifiedAmong(context, refused);
  if (lost.length > 0) throw trialFailed(`cannot verify generation ${lost.join(', ')}.`);
}

/** Returns this installer's root and its verified successors. A catalog also stores earlier roots, unverified. */
function trustedRoots(context: Context, catalog: TrustedCatalog): readonly string[] {
  const own = anchorOf(context).root;
  const files = catalog.files();
  const roots: string[] = [];
  for (let version = catalog.rootVersion; !roots.includes(own); version--) {
    const bytes = files.get(`${version}.root.json`);
    roots.push(bytes === undefined ? own : fromUtf8(bytes));
  }
  return roots;
}

const generationIds = ({ store }: Context): readonly number[] => store.state().generations.map(({ id }) => id);

async function verifiedAmong(context: Context, ids: readonly number[]): Promise<readonly number[]> {
  const verified: number[] = [];
  for (const id of ids) {
    try {
      await verifyGeneration(context, id);
      verified.push(id);
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
    }
  }
  return verified;
}

async function runProbe(context: Context, directory: string): Promise<Probe> {
  const { environment, settings, store } = context;
  const recorded = expectedLauncher(context).node;
  const node = environment.canExecute?.(recorded) === false ? environment.nodePath : recorded;
  const argv = [`${directory}/hyper-install.mjs`, 'self-update', '--probe', '--root', store.root, '--output', 'json'];
  // The environment is empty, because it could contain tokens or Node.js options.
  const options = {
    env: {},
    timeout: settings.selfTestTimeoutMs,
    killSignal: 'SIGKILL',
    signal: environment.interrupted,
  } as const;
  const { failure, stdout } = await new Promise<{ failure: string | null; stdout: string }>((resolve) => {
    execFile(node, argv, options, (error, stdout, stderr) => {
      const reason =
        error?.killed === true ? 'it timed out' : stderr.trim() || `it ended with ${error?.code ?? error?.signal}`;
      resolve({ failure: error === null ? null : stripVTControlCharacters(reason).slice(0, 600), stdout });
    });
  });
  checkInterrupted(context);
  if (failure !== null) throw trialFailed(`failed to run: ${failure}`);
  return parseProbe(stdout);
}

function parseProbe(stdout: string): Probe {
  let answer: Partial<Probe> | null = null;
  try {
    answer = JSON.parse(stdout) as Partial<Probe> | null;
  } catch (thrown) {
    // Invalid JSON is reported below, like any other output that is not a probe.
    if (!(thrown instanceof SyntaxError)) throw thrown;
  }
  if (typeof answer?.root === 'string' && Array.isArray(answer.generations)) return answer as Probe;
  throw trialFailed('did not report its trust root.');
}

function trialFailed(problem: string): HyperSyncError {
  return new HyperSyncError(codes.installerTrialFailed, `The new installer ${problem}`);
}
