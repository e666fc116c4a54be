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

/**
 * Prints HS-1601 if Node.js is too old. The text is repeated here because the error table cannot be imported.
 * @returns The exit code, or null if the version is supported.
 */
export function refuseOldNode(program: string, { versions, execPath, stderr }: ProcessLike): number | null {
  const [major = 0, minor = 0] = versions.node.split('.').map(Number);
  const [oldestMajor = 0, oldestMinor = 0] = OLDEST_NODE.split('.').map(Number);
  if (major > oldestMajor || (major === oldestMajor && minor >= oldestMinor)) return null;
  stderr.write(`error HS-1601 Unsupported Node version
  ${program} requires Node.js ${OLDEST_NODE} or newer, but ${execPath} is version ${versions.node}.
  What to do: Install the Node.js version given in the message, or ask your vendor for the installer that includes Node.js.
`);
  return 78;
}
