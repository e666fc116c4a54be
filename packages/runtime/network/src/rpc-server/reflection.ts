/** @file The standard server reflection service, through which tools such as grpcurl learn the protocol. */
import { create, fromBinary, toBinary, type DescFile, type MessageInitShape } from '@bufbuild/protobuf';
import { nestedTypes } from '@bufbuild/protobuf/reflect';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { status } from '@grpc/grpc-js';
import { file_client } from '../generated/client_pb.ts';
import { file_grpc_health_v1_health } from '../generated/health_pb.ts';
import {
  file_grpc_reflection_v1_reflection,
  ServerReflectionRequestSchema,
  ServerReflectionResponseSchema,
  type ServerReflectionRequest,
} from '../generated/reflection_pb.ts';
import { failCall, type Call } from '../grpc/listener.ts';

/** Method paths of both versions of the service. Their messages are identical on the wire. */
export const REFLECTION_METHODS = ['v1', 'v1alpha'].map(
  (version) => `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
);

/** The files that describe the client service. None imports another or declares an extension. */
const FILES: readonly DescFile[] = [file_client, file_grpc_health_v1_health, file_grpc_reflection_v1_reflection];

type Response = NonNullable<MessageInitShape<typeof ServerReflectionResponseSchema>['messageResponse']>;

/** Answers the requests of one call in order, as fast as the client reads the responses. */
export function serveReflection(call: Call): void {
  call.once('end', () => call.end());
  call.on('drain', () => call.resume());
  call.on('data', (message: Buffer) => {
    if (call.writableEnded) return;
    try {
      if (!call.write(respond(message))) call.pause();
    } catch {
      // The answer is computed from constants, so only a malformed request can cause an error.
      failCall(call, status.INVALID_ARGUMENT, 'The request is not a ServerReflectionRequest.');
    }
  });
}

function respond(message: Buffer): Buffer {
  const request = fromBinary(ServerReflectionRequestSchema, message);
  const response = { validHost: request.host, originalRequest: request, messageResponse: responseTo(request) };
  return Buffer.from(toBinary(ServerReflectionResponseSchema, create(ServerReflectionResponseSchema, response)));
}

function responseTo({ messageRequest: request }: ServerReflectionRequest): Response {
  switch (request.case) {
    case 'listServices': {
      const service = FILES.flatMap(({ services }) => services.map(({ typeName }) => ({ name: typeName })));
      return { case: 'listServicesResponse', value: { service } };
    }
    case 'fileByFilename':
      return descriptorOf(FILES.find(({ proto }) => proto.name === request.value));
    case 'fileContainingSymbol':
      return descriptorOf(fileDeclaring(request.value));
    case 'allExtensionNumbersOfType':
      if (fileDeclaring(request.value) === undefined) return NOT_FOUND;
      return { case: 'allExtensionNumbersResponse', value: { baseTypeName: request.value } };
    case 'fileContainingExtension':
      return NOT_FOUND;
    case undefined:
      return errorResponse(status.INVALID_ARGUMENT, 'The request is empty or of an unknown kind.');
  }
}

function fileDeclaring(symbol: string): DescFile | undefined {
  return FILES.find((file) => symbolsOf(file).includes(symbol));
}

/** Returns the fully qualified names of a file's types, fields, services and methods. */
function symbolsOf(file: DescFile): readonly string[] {
  return [...nestedTypes(file)].flatMap((type) => {
    const members = [...(type.kind === 'service' ? type.methods : []), ...(type.kind === 'message' ? type.fields : [])];
    return [type.typeName, ...members.map(({ name }) => `${type.typeName}.${name}`)];
  });
}

function descriptorOf(file: DescFile | undefined): Response {
  if (file === undefined) return NOT_FOUND;
  const fileDescriptorProto = [toBinary(FileDescriptorProtoSchema, file.proto)];
  return { case: 'fileDescriptorResponse', value: { fileDescriptorProto } };
}

function errorResponse(errorCode: status, errorMessage: string): Response {
  return { case: 'errorResponse', value: { errorCode, errorMessage } };
}

const NOT_FOUND = errorResponse(status.NOT_FOUND, 'The server has no such file, symbol or extension.');
