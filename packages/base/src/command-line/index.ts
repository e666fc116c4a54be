/** @file What the argument parsers of the programs share. It loads no error table, so that help stays fast. */
export { addGroupHelp, examples, examplesOf, notesOf } from './help.ts';
export { asksForJson, resolveCommand } from './resolve.ts';
export { childCommandPlaceIn, pathOf, withDescendants, type Spellings } from './tree.ts';
