import { createReadStream } from 'node:fs';
import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { nodeLogFiles, type Scrub } from '@hypersync/storage';
import type { AuditHead } from './audit-log.ts';
import { readEntry } from './entry.ts';
import { auditFiles, WRITE_BYTES } from './files.ts';
import { checkLink } from './verify-audit.ts';

const NEWLINE = 0x0a;

/**
 * Returns a scrub of the audit log in a directory, which need not exist. It checks the hash chain while entries are
 * appended and old files are removed. It repairs nothing, because a modified file is evidence.
 */
export function auditScrub(directory: string): Scrub {
  return async function* (onFinding) {
    if (!pathExists(directory)) return;
    let head: AuditHead | null = null;
    for (const file of await auditFiles(directory, nodeLogFiles)) {
      try {
        head = yield* scanFile(file, head);
      } catch (thrown) {
        head = null;
        if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') continue;
        onFinding({ file, problem: errorFrom(thrown).message.replace(/\.$/, ''), isRepaired: false });
      }
    }
  };
}

/**
 * Returns the last entry, or `before` if the file has none. It ignores what follows the last complete line, which may
 * be a torn write or a write in progress.
 */
async function* scanFile(path: string, before: AuditHead | null): AsyncGenerator<number, AuditHead | null> {
  let head = before;
  let lines = 0;
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of createReadStream(path, { highWaterMark: WRITE_BYTES }) as AsyncIterable<Buffer>) {
    rest = Buffer.concat([rest, chunk]);
    const hole = rest.indexOf(0);
    let written = hole < 0 ? rest : rest.subarray(0, hole);
    for (let end = written.indexOf(NEWLINE); end >= 0; end = written.indexOf(NEWLINE)) {
      const source = `${path}:${++lines}`;
      const entry = readEntry(written.subarray(0, end), source);
      if (head !== null) checkLink(head, entry, source);
      head = entry;
      written = written.subarray(end + 1);
      rest = rest.subarray(end + 1);
    }
    if (rest.length > WRITE_BYTES + 2 * LIMITS.auditLineBytes)
      throw new HyperSyncError(codes.auditLogModified, `${path} has lost data after line ${lines}.`);
    yield chunk.length;
  }
  return head;
}
