import { codes, HyperSyncError } from '@hypersync/base';
import { startForge, type LedgerOptions } from '@hypersync/federation';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import { FORGE_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import { readTokens, Secrets } from './secrets.ts';
import { openLog, runUntilStopped } from './service.ts';
import { authoritiesOf, listenAddressOf, readSettings, required, tlsOf } from './settings.ts';

/** Runs the forge until SIGTERM or SIGINT. */
export async function forge(context: Context, flags: ConfigurationFlags): Promise<number> {
  const settings = readSettings(context, flags, FORGE_SETTINGS);
  const dataDir = required(settings, 'forge.data_dir', settings.file('forge.data_dir'));
  const secrets = new Secrets(settings);
  const { seals } = secrets;
  if (seals === undefined) throw new HyperSyncError(codes.sealMissing, 'The forge has no seal to verify agents with.');
  const log = openLog(context, 'forge', settings.values.log_level);
  const ledger = ledgerOf(context, settings);
  await using opened = new AsyncDisposableStack();
  opened.defer(context.environment.onHangUp(() => secrets.reload(log)));
  const address = listenAddressOf(settings.values.forge.listen);
  const running = await startForge({ ...address, dataDir, seals, tls: tlsOf(settings, 'forge'), ledger, log });
  opened.defer(() => running.close());
  const { url } = running;
  const started = { schemaVersion: 1, kind: 'federation-forge', url, dataDir, ledgerForward: Boolean(ledger) } as const;
  await runUntilStopped(context, log, started, `The forge is serving at ${url}.`);
  return 0;
}

function ledgerOf({ environment }: Context, settings: FederationSettings): LedgerOptions | undefined {
  const { ledger, ledger_forward: isForwarded = ledger.url !== undefined } = settings.values;
  if (!isForwarded) return undefined;
  const url = required(settings, 'ledger.url', ledger.url);
  const [token] = readTokens(settings.secret('FORGE_LEDGER_TOKEN', 'ledger.token_file'), 'FORGE_LEDGER_TOKEN');
  return { url, token, ca: authoritiesOf(settings, 'ledger.ca'), env: environment.env };
}
