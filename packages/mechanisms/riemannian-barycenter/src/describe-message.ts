import { describeSeriesMessage } from '@hypersync/consensus-kit';
import { MAX_NODES } from './config.ts';
import { decodeStatement } from './statements.ts';

/** Size of the largest point, a 6 x 6 matrix. */
const MAX_POINT_BYTES = 288;

/** Describes a message for traces. Broadcast slot s holds the reading of member s. */
export function describeMessage(bytes: Uint8Array): string {
  return describeSeriesMessage(bytes, MAX_NODES, describeStatement);
}

function describeStatement(bytes: Uint8Array): string {
  for (let pointBytes = 0; pointBytes <= MAX_POINT_BYTES; pointBytes += 8) {
    const decoded = decodeStatement(bytes, pointBytes);
    if (decoded?.kind === 'binary') {
      const { kind, round } = decoded.statement;
      const bits = decoded.statement.kind === 'aux' ? decoded.statement.bits.join(' or ') : decoded.statement.bit;
      return `${kind} ${bits} about ${decoded.member} in round ${round}`;
    }
    if (decoded?.kind === 'step') return `step ${decoded.step}`;
    if (decoded !== null) return 'output';
  }
  return 'nonsense';
}
