import { compare, op, type Client } from '@hypersync/client';

type Settings = Record<string, string>;

/** Reads all settings as of one revision. */
export async function readSettings(client: Client): Promise<{ settings: Settings; revision: number }> {
  const { entries, revision } = await client.kv.list({ prefix: 'config/' });
  const pairs = entries.map(({ key, value }) => [key.text().slice('config/'.length), value.text()] as const);
  return { settings: Object.fromEntries(pairs), revision };
}

/** Changes several settings at once. Returns false if any setting has been written since `revision`. */
export async function changeSettings(client: Client, changes: Settings, revision: number): Promise<boolean> {
  const { succeeded } = await client.kv
    .txn()
    .if(compare.modRevision({ prefix: 'config/' }, '<', revision + 1))
    .success(...Object.entries(changes).map(([name, value]) => op.put(`config/${name}`, value)))
    .commit();
  return succeeded;
}
