import { HyperSyncError, codes, isHyperSyncError, parseJson, toUtf8, type JsonValue } from '@hypersync/base';
import { checkInterrupted, type Context } from '../context.ts';
import type { SelfTestOutcome } from '../environment.ts';

/** The result of a passed self-test. */
export interface SelfTestReport {
  readonly ok: true;
  readonly milliseconds: number;
  /** The runtime's JSON output. */
  readonly runtime: JsonValue;
}

const OUTPUT_BYTES = 1024 * 1024;

/**
 * Runs a generation's runtime in a child process, which loads every plugin and reaches agreement with it.
 * @param generation The default is the active one.
 * @throws HS-1608 on failure, HS-1609 on timeout, or HS-1006 if interrupted.
 */
export async function runSelfTest(
  context: Context,
  entry: string,
  mechanisms: readonly string[] | null = null,
  generation?: number,
): Promise<SelfTestReport> {
  const { environment, settings, report, store } = context;
  report.progress({
    event: 'phase',
    phase: 'self-test',
    message: `Self-test: running a small cluster with ${mechanisms?.join(', ') ?? 'each plugin'}`,
  });
  const begin = performance.now();
  const outcome = await environment.spawnSelfTest({
    runtime: `${store.root}/${generation === undefined ? 'current' : `generations/${generation}`}/runtime/${entry}`,
    ...(generation === undefined ? {} : { generation }),
    root: store.root,
    timeoutMs: settings.selfTestTimeoutMs,
    signal: environment.interrupted,
    ...(mechanisms === null ? {} : { mechanisms }),
    onProgress: (line) => report.progress({ event: 'note', message: `  ${line}` }),
  });
  checkInterrupted(context);
  const runtime = parseOutput(outcome);
  if (outcome.timedOut) {
    throw new HyperSyncError(
      codes.installSelfTestTimeout,
      `The self-test did not finish within ${settings.selfTestTimeoutMs / 1000} seconds.`,
    );
  }
  if (outcome.exitCode === 0 && isOk(runtime)) {
    return { ok: true, milliseconds: Math.round(performance.now() - begin), runtime };
  }
  const ended = outcome.exitCode === null ? 'was killed' : `exited with code ${outcome.exitCode}`;
  throw new HyperSyncError(codes.installSelfTestFailed, `The self-test ${ended}.${reason(runtime, outcome)}`, {
    details: { exitCode: outcome.exitCode, runtime, stderr: outcome.stderr.slice(-2000) },
  });
}

function parseOutput({ stdout }: SelfTestOutcome): JsonValue {
  try {
    return parseJson(toUtf8(stdout.trim()), { maxBytes: OUTPUT_BYTES, maxDepth: 16, source: 'the self-test' });
  } catch (thrown) {
    // Output that is not JSON fails the test, and the failure is then described from stderr.
    if (!isHyperSyncError(thrown)) throw thrown;
    return null;
  }
}

/** Requires an explicit `ok: true`, because exit code 0 alone does not prove that the test ran. */
function isOk(value: JsonValue): boolean {
  return (value as { readonly ok?: unknown } | null)?.ok === true;
}

interface RuntimeOutput {
  readonly error?: { readonly message?: unknown } | null;
  readonly mechanisms?: readonly {
    readonly mechanism: string;
    readonly error?: { readonly message?: unknown } | null;
  }[];
}

/** Describes a failure by the first failed mechanism, the runtime's own error, or the last line of stderr. */
function reason(runtime: JsonValue, { stderr }: SelfTestOutcome): string {
  const output = runtime as RuntimeOutput | null;
  const failed = Array.isArray(output?.mechanisms)
    ? output.mechanisms.find((one) => one.error?.message !== undefined)
    : null;
  const message = failed?.error?.message ?? output?.error?.message;
  const last = stderr.trim().split('\n').at(-1) ?? '';
  const words = typeof message === 'string' ? `${failed == null ? '' : `${failed.mechanism}: `}${message}` : last;
  return words === '' ? '' : ` The runtime reported: ${words.slice(0, 300)}`;
}
