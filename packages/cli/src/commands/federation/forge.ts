import { codes, HyperSyncError } from '@hypersync/base';
import { startForge, type LedgerOptions } from '@hypersync/federation';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import { FORGE_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import { checkMounted } from '../../service/mounts.ts';
import type { Service } from '../../service/service.ts';
import { tryListening } from '../../service/try-listening.ts';
import { readTokens, Secrets } from './secrets.ts';
import { asService, openLog, waitUntilStopped } from './service.ts';
import { authoritiesOf, listenAddressOf, readSettings, required, tlsOf } from './settings.ts';

/** Runs the forge until SIGTERM or SIGINT. */
export function forge(context: Context, flags: ConfigurationFlags): Promise<number> {
  return asService(context, async (service) => {
    const { secrets, options } = await service.waitFor(() => prepareForge(context, flags, service));
    const { log, dataDir, ledger } = options;
    await using opened = new AsyncDisposableStack();
    opened.defer(context.environment.onHangUp(() => secrets.reload(log)));
    service.starting('loading the data');
    const running = await startForge(options);
    opened.defer(() => running.close());

    const { url } = running;
    const describe = (): string => `The forge is serving at ${url}.`;
    const started = { url, dataDir, ledgerForward: Boolean(ledger) };
    context.report.item({ schemaVersion: 1, kind: 'federation-forge', ...started }, describe());
    return await waitUntilStopped(context, { service, log, describe });
  });
}

/** Reads the settings and the secrets. For a service, it also checks the mount of the data and the address. */
async function prepareForge(context: Context, flags: ConfigurationFlags, { isManaged }: Service) {
  const settings = readSettings(context, flags, FORGE_SETTINGS);
  const dataDir = required(settings, 'forge.data_dir', settings.file('forge.data_dir'));
  const secrets = new Secrets(settings);
  const { seals } = secrets;
  if (seals === undefined)
    throw new HyperSyncError(codes.sealMissing, 'The forge has no federation secret to verify agents with.');
  const log = openLog(context, 'forge', settings.values.log_level);
  const ledger = ledgerOf(context, settings);
  const address = listenAddressOf(settings.values.forge.listen);
  const publicStatus = settings.values.forge.public_status;
  const options = { ...address, dataDir, seals, publicStatus, tls: tlsOf(settings, 'forge'), ledger, log };
  if (isManaged) {
    checkMounted({ directories: [dataDir], record: null, systemRoot: context.environment.systemRoot });
    await tryListening({ key: 'forge.listen', ...address });
  }
  return { secrets, options };
}

function ledgerOf({ environment }: Context, settings: FederationSettings): LedgerOptions | undefined {
  const { ledger, ledger_forward: isForwarded = ledger.url !== undefined } = settings.values;
  if (!isForwarded) return undefined;
  const url = required(settings, 'ledger.url', ledger.url);
  const [token] = readTokens(settings.secret('FORGE_LEDGER_TOKEN', 'ledger.token_file'), 'FORGE_LEDGER_TOKEN');
  return { url, token, ca: authoritiesOf(settings, 'ledger.ca'), env: environment.env };
}
