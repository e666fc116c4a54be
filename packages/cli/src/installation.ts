import { openHost, type Host } from '@hypersync/host';
import { integerFlag, usageError, type Context } from './context.ts';

/**
 * Opens and verifies a generation of the installation.
 * @throws HS-2001 without a trust anchor, HS-1002 without a root, and the errors of `openHost`.
 */
export async function openInstallation(context: Context, generation?: string): Promise<Host> {
  const { environment, root } = context;
  const { anchor } = environment;
  if (anchor !== null && root === null)
    throw usageError(
      'This program is not running from an installation.',
      'Pass an installation with --root DIR. hyper-install creates one.',
    );
  return (environment.openHost ?? openHost)({
    root: root ?? '/',
    anchor,
    ...(generation === undefined ? {} : { generation: integerFlag(generation, '--generation') }),
  });
}

/** Runs `body` with the installation open, and closes it afterwards. */
export async function withInstallation<T>(
  context: Context,
  generation: string | undefined,
  body: (host: Host) => Promise<T>,
): Promise<T> {
  const host = await openInstallation(context, generation);
  try {
    return await body(host);
  } finally {
    host.close();
  }
}
