import { codes, HyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';

/** The operations that a history can contain. `cas` is a compare-and-swap. */
export type OperationKind = 'read' | 'write' | 'cas' | 'append';

/** One recorded client operation. Times can use any unit, because only their order matters. */
export interface RecordedOperation {
  /** The line number in the file, starting at 1. It identifies the operation in all output. */
  readonly line: number;
  readonly client: string;
  readonly kind: OperationKind;
  readonly key: string;
  /** The value that is written, swapped in or appended. Null for reads. */
  readonly value: JsonValue;
  /** The expected value of a compare-and-swap. */
  readonly from: JsonValue;
  /** The result of a read, or false for a compare-and-swap whose comparison failed. */
  readonly output: JsonValue;
  readonly call: number;
  /** Infinity if the outcome is unknown. */
  readonly return: number;
}

const KINDS: Readonly<Record<string, OperationKind>> = {
  read: 'read',
  get: 'read',
  write: 'write',
  put: 'write',
  cas: 'cas',
  append: 'append',
};
const KEYS = ['client', 'op', 'key', 'value', 'from', 'output', 'call', 'return', 'info', 'fail'];
const MAX_DEPTH = 8;

const NEWLINE = 0x0a;

/**
 * Parses a history of JSON lines with the keys `client`, `op`, `key`, `value`, `from`, `output`, `call`, `return`,
 * `info` and `fail`. It skips blank lines, failed operations and reads without a result. Errors in a line give its
 * number.
 * @throws HS-1003 if a line is not valid JSON.
 * @throws HS-1008 if the history or a line exceeds a limit.
 * @throws HS-2105 if a line is not a valid operation.
 */
export function parseHistory(bytes: Uint8Array): RecordedOperation[] {
  if (bytes.length > LIMITS.historyBytes)
    throw new HyperSyncError(
      codes.limitExceeded,
      `The history has ${bytes.length} bytes, which exceeds the limit of ${LIMITS.historyBytes}.`,
    );
  const operations: RecordedOperation[] = [];
  let line = 0;
  for (let start = 0; start < bytes.length;) {
    const newline = bytes.indexOf(NEWLINE, start);
    const end = newline === -1 ? bytes.length : newline;
    line++;
    const row = bytes.subarray(start, end);
    start = end + 1;
    if (row.every(isBlank)) continue;
    const operation = parseLine(row, line);
    if (operation !== null) operations.push(operation);
  }
  return operations;
}

function isBlank(byte: number): boolean {
  return byte === 0x20 || byte === 0x09 || byte === 0x0d;
}

type Fields = Readonly<Record<string, JsonValue | undefined>>;

function parseLine(row: Uint8Array, line: number): RecordedOperation | null {
  const fields = parseJson(row, { maxBytes: LIMITS.historyLineBytes, maxDepth: MAX_DEPTH, source: `line ${line}` });
  if (typeof fields !== 'object' || fields === null || Array.isArray(fields))
    return throwInvalidLine(line, 'The line must be a JSON object.');
  return operationOf(fields as Fields, line);
}

function operationOf(fields: Fields, line: number): RecordedOperation | null {
  for (const name of Object.keys(fields))
    if (!KEYS.includes(name))
      throwInvalidLine(line, `The key "${name}" is unknown. Valid keys are ${KEYS.join(', ')}.`);
  const { op, info = false, fail = false, call, from, value } = fields;
  const kind = typeof op === 'string' && Object.hasOwn(KINDS, op) ? KINDS[op] : undefined;
  if (kind === undefined) return throwInvalidLine(line, `"op" must be one of ${Object.keys(KINDS).join(', ')}.`);
  if (typeof info !== 'boolean' || typeof fail !== 'boolean')
    throwInvalidLine(line, '"info" and "fail" must be true or false.');
  if (typeof call !== 'number') return throwInvalidLine(line, '"call" must be a number.');
  const answered = returnOf(fields, call, line);
  if (fail || (kind === 'read' && answered === null)) return null;
  if (kind !== 'read' && value === undefined) throwInvalidLine(line, `"value" is required for ${kind} operations.`);
  if (kind === 'cas' && from === undefined) throwInvalidLine(line, '"from" is required for cas operations.');
  return {
    line,
    client: nameOf(fields, 'client', line),
    kind,
    key: nameOf(fields, 'key', line),
    value: kind === 'read' ? null : (value ?? null),
    from: from ?? null,
    output: answered === null ? null : (fields['output'] ?? null),
    call,
    return: answered ?? Number.POSITIVE_INFINITY,
  };
}

/** Returns the operation's return time, or null if its outcome is unknown. */
function returnOf(fields: Fields, call: number, line: number): number | null {
  const back = fields['return'] ?? null;
  if (back !== null && typeof back !== 'number') return throwInvalidLine(line, '"return" must be a number or null.');
  if (back === null && fields['info'] !== true && fields['fail'] !== true)
    throwInvalidLine(line, '"return" is missing. Set "info": true if the outcome is unknown.');
  if (back !== null && back < call) throwInvalidLine(line, '"return" is before "call".');
  return fields['info'] === true ? null : back;
}

function nameOf(fields: Fields, what: 'client' | 'key', line: number): string {
  const name = fields[what] ?? '';
  if (typeof name !== 'string' && typeof name !== 'number')
    return throwInvalidLine(line, `"${what}" must be a string or a number.`);
  return String(name);
}

function throwInvalidLine(line: number, what: string): never {
  throw new HyperSyncError(codes.invalidHistoryLine, `line ${line}: ${what}`, { details: { line } });
}
