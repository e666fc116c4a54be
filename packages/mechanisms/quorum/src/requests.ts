/** @file The requests of the key API. Each key of a get, a delete or an import is one register operation. */
import { validateKey } from '@hypersync/consensus-kit';
import type { ImportRequest, RequestInput } from '@hypersync/interface';
import { answerRead, positionOf } from './answers.ts';
import { bytesOf, durableOf, type QuorumNode } from './node.ts';
import { begin } from './operations.ts';
import { EMPTY, MAX_VALUE } from './register.ts';
import { beginScan, scanLocally } from './scans.ts';

const RAISE = 'needs feature version 4. Upgrade every member, and then run hypersync feature-version raise.';

/** Starts or answers a request of the key API. */
export function onRequest(node: QuorumNode, input: RequestInput): void {
  const { ticket, request, session, sequence } = input;
  const caller = { ticket, session, sequence, value: EMPTY };
  node.fx.open(ticket);
  if ('level' in request && request.level !== 'linearizable' && request.level !== 'eventual')
    return node.fx.reject(ticket, 'unsupported');

  switch (request.type) {
    case 'get': {
      const read = { ...caller, kind: 'read', answer: 'get', key: request.key } as const;
      return request.level === 'eventual' ? answerRead(node, read, durableOf(node, read.key)) : begin(node, read);
    }
    case 'delete':
      if (!node.hasDeletes) return node.fx.reject(ticket, 'unsupported', null, `Under quorum, a delete ${RAISE}`);
      return begin(node, { ...caller, kind: 'write', answer: 'delete', key: request.key });
    case 'scan':
      if (request.level === 'eventual' || node.sealed) return scanLocally(node, ticket, request);
      if (node.hasDeletes) return beginScan(node, ticket, request);
      // One replica may lack acknowledged writes, which a backup must have.
      if (request.form === 'saved')
        return node.fx.reject(ticket, 'unsupported', null, `Under quorum, a backup ${RAISE}`);
      return scanLocally(node, ticket, request);
    case 'import':
      return beginImport(node, input, request);
    case 'digest':
    case 'call':
      return node.fx.reject(ticket, 'unsupported');
  }
}

function beginImport(node: QuorumNode, { ticket, session, sequence }: RequestInput, { entries }: ImportRequest): void {
  const { fx, settings, registers } = node;
  if (node.frozen !== null) return fx.reject(ticket, 'sealed');
  const writes = new Map<string, { readonly value: Uint8Array }>();
  for (const { key, values } of entries) {
    const last = values.at(-1);
    if (last === undefined) return fx.reject(ticket, 'invalid');
    const problem = last.value.length > MAX_VALUE ? 'too-large' : validateKey(key);
    if (problem !== null) return fx.reject(ticket, problem);
    writes.set(key, last);
  }
  if (writes.size === 0)
    return fx.resolve(ticket, { kind: 'result', position: positionOf(node), result: { type: 'import' } });
  if (node.operations.size >= settings.maxPending) return fx.reject(ticket, 'overloaded');

  const replaced = [...writes.keys()].filter((key) => registers.has(key));
  const growth = bytesOf(writes) - bytesOf(replaced.map((key) => [key, registers.get(key)!]));
  const added = writes.size - replaced.length;
  if (
    (growth > 0 && node.bytes + growth > settings.maxBytes) ||
    (added > 0 && registers.size + added > settings.maxKeys)
  )
    return fx.reject(ticket, 'full');

  node.imports.set(ticket, { left: writes.size, hasFailed: false });
  for (const [key, { value }] of writes)
    begin(node, { ticket, session, sequence, kind: 'write', answer: 'import', key, value });
}
