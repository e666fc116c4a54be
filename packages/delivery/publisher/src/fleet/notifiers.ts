/** @file The ways in which the notice of a halt reaches the vendor. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { codes, errorFrom, HyperSyncError, LIMITS, readUserText, toUtf8 } from '@hypersync/base';
import { isWebhookUrl, postWebhook, secretOf, type Secret } from '@hypersync/registry-client';
import { checkSecretPath } from '../cli/secret-path.ts';

/** The document that `output-fleet-halt.schema.json` describes. */
export interface HaltNotice {
  readonly schemaVersion: 1;
  readonly kind: 'fleet-halt';
  /** A summary, in the field that chat services display. */
  readonly text: string;
  readonly vendor: string;
  readonly channel: string;
  readonly release: number;
  readonly percent: number;
  readonly failedCustomers: readonly string[];
}

/** One way to deliver the notice of a halt. */
export interface Notifier {
  readonly kind: 'webhook' | 'command';
  /** Throws HS-1788 for invalid settings. Every run calls it, so that a mistake shows before a halt needs it. */
  check?(): void;
  /** Delivers the notice, or throws HS-1787. */
  send(notice: HaltNotice): Promise<void>;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** The `--notify-*` flags and the environment. */
export interface NotifierSettings {
  readonly webhookFile: string | undefined;
  readonly command: string | undefined;
  readonly timeoutMs: number;
  readonly env: Environment;
}

const WEBHOOK_VARIABLE = 'HYPERSYNC_NOTIFY_WEBHOOK';

const ADVICE = {
  url: `Put the https:// URL into a readable file for --notify-webhook-file, or into ${WEBHOOK_VARIABLE}.`,
  request:
    'Check the receiver, and HTTPS_PROXY and SSL_CERT_FILE. Under systemd, install the drop-in fleet/notify.conf.',
  command: 'Correct the command, whose own output is on standard error. It runs in /bin/sh and inherits few variables.',
  slowCommand: 'Find out what the command waits for, or raise --notify-timeout.',
} as const;

/**
 * The environment variables that a notification command inherits. This is an allowlist, because a CI job may keep its
 * signing secrets under any name.
 */
const INHERITED =
  /^(PATH|HOME|USER|LOGNAME|LANG|LC_\w+|TZ|TMPDIR|(HTTPS?|NO)_PROXY|SSL_CERT_(FILE|DIR)|CURL_CA_BUNDLE)$/i;

/** Returns the notifiers that the flags or the environment ask for. It reads no file, so it cannot prevent a halt. */
export function createNotifiers(settings: NotifierSettings): readonly Notifier[] {
  const { env } = settings;
  const file = settings.webhookFile || env[`${WEBHOOK_VARIABLE}_FILE`] || null;
  const command = settings.command || env['HYPERSYNC_NOTIFY_COMMAND'];
  const notifiers: Notifier[] = [];
  if (file !== null || env[WEBHOOK_VARIABLE]) notifiers.push(webhookNotifier(file, settings));
  if (command) notifiers.push({ kind: 'command', send: (notice) => runCommand(command, notice, settings) });
  return notifiers;
}

function webhookNotifier(file: string | null, { env, timeoutMs }: NotifierSettings): Notifier {
  // The file may be a pipe, which can be read only once.
  let cached: Secret | undefined;
  const url = (): Secret => (cached ??= readWebhookUrl(file, env));
  return {
    kind: 'webhook',
    check: url,
    async send(notice) {
      try {
        await postWebhook(url(), toUtf8(JSON.stringify(notice)), { environment: env, timeoutMs });
      } catch (thrown) {
        throw undelivered(notice, cached === undefined ? 'url' : 'request', errorFrom(thrown).message);
      }
    },
  };
}

function readWebhookUrl(file: string | null, env: Environment): Secret {
  if (file !== null) checkSecretPath(`--notify-webhook-file or ${WEBHOOK_VARIABLE}_FILE`, file, codes.webhookInvalid);
  const text = file === null ? (env[WEBHOOK_VARIABLE] ?? '') : readUserText(file, LIMITS.licenseBytes);
  const url = secretOf(text.trim());
  if (isWebhookUrl(url)) return url;
  throw new HyperSyncError(codes.webhookInvalid, `${file ?? WEBHOOK_VARIABLE} does not contain one https:// URL.`);
}

async function runCommand(command: string, notice: HaltNotice, { env, timeoutMs }: NotifierSettings): Promise<void> {
  const child = spawn('/bin/sh', ['-c', command], {
    env: {
      ...Object.fromEntries(Object.entries(env).filter(([name]) => INHERITED.test(name))),
      HYPERSYNC_HALT_TEXT: notice.text,
      HYPERSYNC_HALT_CHANNEL: notice.channel,
      HYPERSYNC_HALT_RELEASE: String(notice.release),
    },
    // Standard output is reserved for the result.
    stdio: ['pipe', 2, 2],
    // The command gets a process group, so that a timeout also ends its children.
    detached: true,
  });
  // A command need not read its input.
  child.stdin?.on('error', () => {}).end(`${JSON.stringify(notice)}\n`);
  try {
    await once(child, 'exit', { signal: AbortSignal.timeout(timeoutMs) });
  } catch (thrown) {
    if (child.pid === undefined)
      throw undelivered(notice, 'command', `The command did not start: ${(thrown as Error).message}.`);
    process.kill(-child.pid, 'SIGKILL');
    throw undelivered(notice, 'slowCommand', `The command did not finish within ${timeoutMs / 1000} s.`);
  }
  if (child.exitCode !== 0)
    throw undelivered(
      notice,
      'command',
      `The command ended with ${child.signalCode ?? `exit code ${child.exitCode}`}.`,
    );
}

function undelivered({ release, channel }: HaltNotice, fault: keyof typeof ADVICE, reason: string): HyperSyncError {
  const message = `Release ${release} on ${channel} is halted, but the notification failed. ${reason}`;
  const hint = `${ADVICE[fault]} The next run tries again.`;
  return new HyperSyncError(codes.notificationFailed, message, { hint, details: { channel, release } });
}
