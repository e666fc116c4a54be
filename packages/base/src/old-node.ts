/**
 * @file The Node.js version check that runs first in every program. It has no imports, because an old Node.js cannot
 * load most other modules.
 */

/** The oldest supported Node.js version, as major.minor. */
export const OLDEST_NODE = '26.0';

/** The members of `process` that the check uses. */
interface ProcessLike {
  readonly versions: { readonly node: string };
  readonly execPath: string;
  readonly stderr: { write(text: string): unknown };
}

/** Whether a version, such as `24.21.0`, is older than `OLDEST_NODE`. */
export function isOldNode(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const [oldestMajor = 0, oldestMinor = 0] = OLDEST_NODE.split('.').map(Number);
  return major < oldestMajor || (major === oldestMajor && minor < oldestMinor);
}

/**
 * Prints HS-1601 if Node.js is too old. The text is repeated here because the error table cannot be imported.
 * @returns The exit code, or null if the version is supported.
 */
export function refuseOldNode(program: string, { versions, execPath, stderr }: ProcessLike): number | null {
  if (!isOldNode(versions.node)) return null;
  stderr.write(`error HS-1601 Unsupported Node version
  ${program} requires Node.js ${OLDEST_NODE} or newer, but ${execPath} is version ${versions.node}.
  What to do: Install the Node.js version given in the message, or ask your vendor for the installer that includes Node.js.
`);
  return 78;
}
