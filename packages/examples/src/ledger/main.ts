/** @file Runs one member of the ledger: `node main.ts ROOT CONFIG [--with-fee]`. */
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { anchor, createNode, openHost, serveNode } from '@hypersync/runtime/host';
import { Ledger, LedgerWithFee } from './ledger.ts';

const { values, positionals } = parseArgs({ options: { 'with-fee': { type: 'boolean' } }, allowPositionals: true });
const [root, configFile] = positionals;
if (root === undefined || configFile === undefined)
  throw new TypeError("Pass an installation and a member's node.yaml.");

const host = await openHost({ root, anchor });
const prepared = createNode({ host, configFile });
prepared.registerStateMachine(values['with-fee'] === true ? new LedgerWithFee() : new Ledger());
const node = await prepared.start();
const services = await serveNode(node, { host, configFile });
console.log(`${node.id} serves clients on ${services.clientAddress}`);

const ending = await Promise.race([node.fatalError, once(process, 'SIGTERM'), once(process, 'SIGINT')]);
await services.close();
await node.stop();
host.close();
if (ending instanceof Error) throw ending;
