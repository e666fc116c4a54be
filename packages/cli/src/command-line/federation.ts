import type { AddGroup } from './add.ts';

/** Registers the `federation` commands. */
export function addFederation(addGroup: AddGroup): void {
  addGroup('federation', 'elect one leader among agents, which alone deploys containers');
}
