import type { Signed } from '@hypersync/consensus-kit';
import type { KeyedRegister, Message } from './messages.ts';
import type { QuorumNode } from './node.ts';
import { isWritten } from './register.ts';
import { statementOf } from './signed-values.ts';

/** Returns the signatures to verify for the registers in a message. */
export function statementsIn(node: QuorumNode, message: Message): readonly Signed[] {
  const written = registersIn(node, message).filter(({ register }) => isWritten(register));
  return written.map((each) => {
    const { tag, signature } = each.register;
    return { signer: tag.writer, payload: statementOf(each), signature };
  });
}

/** Returns the registers in a message with their keys. The key of a query reply comes from its operation. */
export function registersIn(node: QuorumNode, m: Message): readonly KeyedRegister[] {
  switch (m.type) {
    case 'store':
      return [m];
    case 'query-reply': {
      const key = node.operations.get(m.id)?.key;
      return key === undefined ? [] : [{ key, register: m.register }];
    }
    case 'frontier-page':
    case 'range-page':
      return m.registers;
    case 'collect':
      return m.tombstones;
    case 'collect-reply':
    case 'range':
    case 'query':
    case 'store-reply':
    case 'frontier':
    case 'hello':
      return [];
  }
}
