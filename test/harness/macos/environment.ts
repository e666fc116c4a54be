import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Programs that a Mac with Node.js and the command line tools has. It has none of util-linux or systemd. */
const PROGRAMS = `awk base64 basename bash cat chmod cmp cp curl cut date dd diff dirname env find git grep gzip head id
  kill ln ls lsof mkdir mkfifo mktemp mv node npm npx od openssl printf ps readlink rm rmdir sed sh shasum sleep sort tail
  tar tee touch tr true uname wc xargs`.split(/\s+/);

/** Returns the variables with which programs on Linux take the code paths of macOS. `folder` receives their files. */
export function macosEnvironment(folder: string): Record<string, string> {
  if (process.platform === 'darwin') return {};
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  const path = (process.env['PATH'] ?? '').split(delimiter);
  for (const name of PROGRAMS) {
    const found = path.map((directory) => join(directory, name)).find((file) => existsSync(file));
    if (found !== undefined) symlinkSync(found, join(bin, name));
  }

  // The temporary directory of macOS has a long path that leads through a symbolic link and ends in a slash.
  const temporary = 'var/folders/zz/zyxvpxvq6csfxvn/T/';
  mkdirSync(join(folder, 'private', temporary), { recursive: true });
  symlinkSync('private/var', join(folder, 'var'));
  const preload = new URL('preload.mjs', import.meta.url).href;
  return { PATH: bin, TMPDIR: join(folder, temporary), NODE_OPTIONS: `--import=${preload}` };
}
