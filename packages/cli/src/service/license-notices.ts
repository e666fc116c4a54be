import { accessSync, constants } from 'node:fs';
import { expiryOf, licenseWarning, type Host, type Log } from '@hypersync/host';
import { renewalAdvice } from '../commands/license/notices.ts';

const CHECK_MS = 5000;
const REPEAT_MS = 86_400_000;

/** Logs when a running node has adopted a renewed license, or cannot read the saved one. It repeats a warning daily. */
export function logLicenseChanges(
  host: Pick<Host, 'limits'>,
  root: string | null,
  log: Log,
  members: () => number,
): Disposable {
  const path = `${root}/license/license.jwt`;
  let license = host.limits.license;
  let wasDenied = false;
  let warned = { message: '', at: 0 };
  return setInterval(() => {
    const now = Date.now();
    const { state, message = '' } = licenseWarning(host.limits, members(), now) ?? {};
    if (message !== warned.message || now - warned.at >= REPEAT_MS) {
      warned = { message, at: now };
      if (state !== undefined) log.warn({ event: `license.${state}` }, `${message} ${renewalAdvice()}`);
    }

    const current = host.limits.license;
    if (current === null) return;
    if (current.serial !== license?.serial) {
      const expires = expiryOf(current)?.slice(0, 10) ?? null;
      const end = expires === null ? 'has no end date' : `expires on ${expires}`;
      log.info({ event: 'license.renewed', expires }, `The node uses a new license, which ${end}.`);
    }
    license = current;

    // A license that was copied by hand may be readable only by its owner.
    const isDenied = isPrivate(path);
    if (isDenied && !wasDenied)
      log.warn(
        { event: 'license.unreadable' },
        `The node cannot read ${path}, and keeps the license that it has. Let its group read the file, or restart its service.`,
      );
    wasDenied = isDenied;
  }, CHECK_MS).unref();
}

function isPrivate(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return false;
  } catch (thrown) {
    return (thrown as NodeJS.ErrnoException).code === 'EACCES';
  }
}
