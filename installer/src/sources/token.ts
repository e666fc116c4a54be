/** @file Gets the host's credential for an npm registry. It is read anew each time, because it may expire. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { readCredentialFile, runCredentialCommand, type Secret } from '@hypersync/registry-client';
import type { Context } from '../context.ts';
import { currentTokenFile, trustedTokenCommand } from '../desired/source.ts';
import { isFileFailure } from '../error-kinds.ts';
import { hasServices } from '../services/record.ts';

const FOR_SERVICES =
  'On this host, a service runs the token command with an empty home directory, and cannot see /home, /root or /tmp. ' +
  'Use the identity of the machine, or name a configuration under /etc in the command.';

/** Returns the credential from the token command or the token file, or null if the settings have neither. */
export async function readRegistryToken(context: Context): Promise<Secret | null> {
  const command = trustedTokenCommand(context);
  if (command !== null) return runTokenCommand(context, command);
  const file = currentTokenFile(context);
  return file === null ? null : readCredentialFile(file);
}

/**
 * The updater's sandbox has no home directory, but the clouds' programs need one that they can write to, so the command
 * gets a temporary one. On a host with services it always does. A command that depends on an administrator's login
 * then fails while somebody is watching, and not a day later in the updater.
 */
async function runTokenCommand(context: Context, command: string): Promise<Secret> {
  const { env, interrupted: signal } = context.environment;
  const isForServices = context.settings.isForServices === true || hasServices(context);
  if (!isForServices && hasHome(context)) return runCredentialCommand(command, { environment: env, cwd: '/', signal });
  await using home = await mkdtempDisposable(join(tmpdir(), 'hyper-install-home-'));
  const variables = Object.entries(env).filter(([name]) => !/^XDG_\w+_HOME$/.test(name));
  const environment = { ...Object.fromEntries(variables), HOME: home.path };
  try {
    return await runCredentialCommand(command, { environment, cwd: '/', signal });
  } catch (thrown) {
    if (!isForServices || !isHyperSyncError(thrown) || thrown.code !== codes.tokenCommandFailed) throw thrown;
    throw new HyperSyncError(thrown.code, thrown.message, { hint: FOR_SERVICES });
  }
}

function hasHome({ environment: { env, checkWritable } }: Context): boolean {
  if (!env['HOME']) return false;
  try {
    checkWritable?.(env['HOME']);
    return true;
  } catch (thrown) {
    if (isFileFailure(thrown)) return false;
    throw thrown;
  }
}
