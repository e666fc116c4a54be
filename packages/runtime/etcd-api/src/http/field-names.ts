import type { DescField } from '@bufbuild/protobuf';

/** Returns etcd's name for a field: its `json_name` if rpc.proto gives one, and otherwise its name as declared. */
export function etcdNameOf({ name, jsonName, localName }: DescField): string {
  return jsonName === localName ? name : jsonName;
}
