// Makes a Node.js process on Linux meet the differences of macOS that this project knows of. This is plain JavaScript
// because NODE_OPTIONS also reaches the system's Node.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const LINUX_ONLY = /^\/(proc|sys|dev\/full|run\/systemd)(\/|$)/;
const PATH_FUNCTIONS = ['access', 'exists', 'lstat', 'open', 'readdir', 'readFile', 'readlink', 'stat', 'statfs'];

/** Node.js and the libraries with native code must still see Linux. Vite bundles our settings in .vite-temp. */
function platformOfCaller() {
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.assign(Error, { stackTraceLimit: 2, prepareStackTrace: (_, sites) => sites[1]?.getFileName() ?? 'node:' });
  const caller = new Error().stack;
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  return /^node:|\/node_modules\/(?!@hypersync\/|\.vite-temp\/)|pinned-node\.mjs$/.test(caller) ? 'linux' : 'darwin';
}

function hideLinuxPaths(owner, name) {
  const real = owner[name];
  if (real === undefined) return;
  owner[name] = (path, ...rest) => real(LINUX_ONLY.test(String(path)) ? `/absent${path}` : path, ...rest);
}

function refuseReadOnlyDirectory(path) {
  const stat = fs.lstatSync(path, { throwIfNoEntry: false });
  if (!stat?.isDirectory() || (stat.mode & fs.constants.S_IWUSR) !== 0) return;
  throw Object.assign(new Error(`EACCES: permission denied, rename '${path}'`), { code: 'EACCES', syscall: 'rename' });
}

Object.defineProperty(process, 'platform', { get: platformOfCaller, configurable: true });
for (const name of PATH_FUNCTIONS) {
  hideLinuxPaths(fs, `${name}Sync`);
  hideLinuxPaths(fs.promises, name);
}
const [renameSync, rename] = [fs.renameSync, fs.promises.rename];
fs.renameSync = (from, to) => {
  refuseReadOnlyDirectory(from);
  renameSync(from, to);
};
fs.promises.rename = async (from, to) => {
  refuseReadOnlyDirectory(from);
  await rename(from, to);
};
syncBuiltinESMExports();
