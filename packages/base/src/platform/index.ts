/**
 * @file Everything that differs between operating systems. Linux is the platform for production. On macOS, which is for
 * development, each function here has a fallback, and a feature that has none calls {@link requireLinux}.
 */
export { machineId } from './machine-id.ts';
export { pathExists } from './files.ts';
export { HAS_DURABLE_DSYNC, renameEntry } from './files.ts';
export {
  anonymousBytes,
  bytesRead,
  mountTable,
  openFileLimit,
  routeTable,
  SELINUX_MODE_FILE,
  tcpTable,
} from './kernel.ts';
export { interpreter, launchOf, listProcesses, type Launch, openFilesOf, uptimeOf } from './processes.ts';
export { reserveName, unixSocketAddress, type SocketAddress } from './sockets.ts';
export { describePlatform, IS_LINUX, requireLinux } from './support.ts';
