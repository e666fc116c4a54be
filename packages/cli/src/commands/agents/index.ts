/** @file The `agents` commands, which no other command loads. */
export { demo } from './demo.ts';
export { listen } from './listen.ts';
export { publish, request, send } from './messages.ts';
export { list, lookup, remove } from './registry.ts';
