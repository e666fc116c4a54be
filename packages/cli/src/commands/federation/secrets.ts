import { codes, errorFrom, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { Seals, type Log } from '@hypersync/federation';
import type { FederationSettings, SecretSource } from '@hypersync/settings/federation-settings';

/** The federation secrets and deploy tokens of a process. Those that come from files can be reloaded. */
export class Secrets {
  /** Undefined if no federation secret is configured. */
  readonly seals: Seals | undefined;
  readonly #sealSource: SecretSource | undefined;
  readonly #tokenSource: SecretSource | undefined;
  #deployTokens: readonly string[];

  /** @throws HS-1004 for an unreadable file, and HS-1007 or HS-2500 for one without a secret. */
  constructor(settings: FederationSettings, tokenSource?: SecretSource) {
    this.#sealSource = settings.secret('DOMINION_SEAL', 'seal_file');
    this.#tokenSource = tokenSource;
    this.seals = this.#sealSource && new Seals(readSeals(this.#sealSource));
    this.#deployTokens = readTokens(tokenSource, 'BRH_DEPLOY_TOKEN');
  }

  get deployTokens(): readonly string[] {
    return this.#deployTokens;
  }

  /** Reads the files again and logs the result. If either is unusable, nothing changes. */
  reload(log: Log): void {
    try {
      const tokens = readTokens(this.#tokenSource, 'BRH_DEPLOY_TOKEN');
      this.seals?.replace(readSeals(this.#sealSource!));
      this.#deployTokens = tokens;
      log('info', 'The secrets were reloaded.', { seals: this.seals?.size ?? 0, deployTokens: tokens.length });
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      log('error', 'The reload failed, and the previous secrets stay in use.', { code, error: message });
    }
  }
}

function linesOf(source: SecretSource): readonly string[] {
  return Seals.split('file' in source ? readUserText(source.file, LIMITS.keyFileBytes) : source.value);
}

function readSeals(source: SecretSource): readonly string[] {
  const seals = linesOf(source);
  if (seals.length > 0) return seals;
  throw new HyperSyncError(
    codes.sealMissing,
    `${'file' in source ? source.file : 'DOMINION_SEAL'} contains no federation secret.`,
  );
}

/** Reads bearer tokens, one on each line. The list is empty only if there is no source. */
export function readTokens(source: SecretSource | undefined, variable: string): readonly string[] {
  if (source === undefined) return [];
  const tokens = linesOf(source);
  if (tokens.length > 0 && tokens.every((token) => /^[!-~]+$/.test(token))) return tokens;
  const origin = 'file' in source ? source.file : variable;
  const problem = tokens.length === 0 ? 'no token' : 'a token with spaces or characters outside ASCII';
  throw new HyperSyncError(codes.invalidConfiguration, `${origin} contains ${problem}.`, {
    hint: 'Write one token on each line. Create one with: openssl rand -hex 32',
  });
}
