/** @file Lists the services, messages and enums of a checkout's `.proto` files. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import type { Checkout } from '../harness/checkout.ts';

/** Returns one line per method, field and enum value, with everything that decides its encoding. */
export function protobufSurface(checkout: Checkout): readonly string[] {
  return checkout.find('packages/**/src/**/*.proto').flatMap((file) => {
    const { root } = protobuf.parse(readFileSync(join(checkout.root, file), 'utf8'), { keepCase: true });
    return definitionsIn(root);
  });
}

function definitionsIn(node: protobuf.ReflectionObject): string[] {
  const line = (member: { readonly fullName: string; toJSON(): object }): string =>
    `${member.fullName} ${JSON.stringify(member.toJSON())}`;
  if (node instanceof protobuf.Enum) {
    return Object.entries(node.values).map(([name, number]) => `${node.fullName}.${name} = ${number}`);
  }
  return [
    ...(node instanceof protobuf.Service ? node.methodsArray.map(line) : []),
    ...(node instanceof protobuf.Type ? [node.fullName, ...node.fieldsArray.map(line)] : []),
    ...('nestedArray' in node ? (node as protobuf.Namespace).nestedArray.flatMap(definitionsIn) : []),
  ];
}
