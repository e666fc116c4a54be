/** @file Where a host's service files are. */

/**
 * The release's units are copied here. A link into the installation would dangle when systemd loads units, if /var is
 * mounted later. Everything in /etc, such as a drop-in or a mask, takes precedence and belongs to the operator.
 */
export const UNIT_FOLDER = '/usr/local/lib/systemd/system';
export const OPERATOR_UNIT_FOLDER = '/etc/systemd/system';
export const LINK_FOLDER = '/usr/local/bin';
/** This folder also gets the links if sudo does not search {@link LINK_FOLDER}. */
export const SUDO_LINK_FOLDER = '/usr/bin';
export const RECORD_FOLDER = '/usr/local/lib/hypersync';

/** The one shipped file that is not a unit, and the name under which it is installed. */
export const USERS_FILE = 'sysusers.conf';
export const INSTALLED_USERS_FILE = 'hypersync.conf';

export const NODE_UNIT = 'hypersync@.service';
export const ISSUER_UNIT = 'hypersync-issuer.service';
export const UPDATER_UNIT = 'hypersync-updater@.service';

export const MAX_FILE_BYTES = 1 << 20;

/**
 * Whether a release may provide a file of this name. Unit names must start with `hypersync`, so that a release cannot
 * replace a unit of the system.
 */
export function isServiceFile(name: string): boolean {
  return name === USERS_FILE || /^hypersync(-[a-z0-9-]{1,64})?@?\.(service|timer|socket|path|target)$/.test(name);
}

/** Returns the path at which the installer puts a service file. */
export function installedPath(name: string): string {
  return name === USERS_FILE ? `/usr/local/lib/sysusers.d/${INSTALLED_USERS_FILE}` : `${UNIT_FOLDER}/${name}`;
}

/** Returns the path at which a file hides the installed one. */
export function operatorPath(name: string): string {
  return name === USERS_FILE ? `/etc/sysusers.d/${INSTALLED_USERS_FILE}` : `${OPERATOR_UNIT_FOLDER}/${name}`;
}

/** Returns the name of the file that defines a unit: `hypersync@.service` for `hypersync@n1.service`. */
export const templateOf = (unit: string): string => unit.replace(/@.*\./, '@.');

/** Returns the pattern by which systemctl finds the units that a file defines. */
export const instancesOf = (name: string): string => name.replace('@.', '@*.');
