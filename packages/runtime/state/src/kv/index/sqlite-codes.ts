/** @file SQLite's result codes. An extended code's low byte is its primary code. */

const SQLITE_PERM = 3;
const SQLITE_BUSY = 5;
const SQLITE_NOMEM = 7;
const SQLITE_IOERR = 10;
const SQLITE_FULL = 13;
const SQLITE_CANTOPEN = 14;

const SQLITE_IOERR_WRITE = SQLITE_IOERR | (3 << 8);
const SQLITE_IOERR_FSYNC = SQLITE_IOERR | (4 << 8);
const SQLITE_IOERR_DIR_FSYNC = SQLITE_IOERR | (5 << 8);
const SQLITE_IOERR_TRUNCATE = SQLITE_IOERR | (6 << 8);
const SQLITE_IOERR_NOMEM = SQLITE_IOERR | (12 << 8);
const SQLITE_IOERR_SHMSIZE = SQLITE_IOERR | (19 << 8);

const RESOURCE_CODES = [SQLITE_PERM, SQLITE_BUSY, SQLITE_NOMEM, SQLITE_FULL, SQLITE_CANTOPEN];

/** The I/O errors that a full disk or a quota can cause. */
const EXTENDED_RESOURCE_CODES = [
  SQLITE_IOERR_WRITE,
  SQLITE_IOERR_FSYNC,
  SQLITE_IOERR_DIR_FSYNC,
  SQLITE_IOERR_TRUNCATE,
  SQLITE_IOERR_NOMEM,
  SQLITE_IOERR_SHMSIZE,
];

/** Returns whether a result code reports a lack of access, memory or space, and so says nothing about the content. */
export function isResourceError(code: number): boolean {
  return RESOURCE_CODES.includes(code & 0xff) || EXTENDED_RESOURCE_CODES.includes(code);
}
