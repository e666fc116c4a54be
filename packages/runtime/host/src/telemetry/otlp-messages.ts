/**
 * @file The parts of an OTLP trace export that a node uses. The types are the JSON encoding, and the field numbers are
 * those of trace.proto, resource.proto and common.proto in opentelemetry-proto.
 */

export const SERVER_KIND = 2;
export const ERROR_STATUS = 2;

export interface Attribute {
  readonly key: string;
  readonly value: { readonly stringValue: string } | { readonly intValue: string };
}

export interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceState?: string;
  readonly parentSpanId?: string;
  readonly flags: number;
  readonly name: string;
  readonly kind: typeof SERVER_KIND;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly attributes: readonly Attribute[];
  readonly status: { readonly code?: typeof ERROR_STATUS; readonly message?: string };
}

/** Spans, and the attributes of the resource that produced them. */
export interface SpanBatch {
  readonly resource: readonly Attribute[];
  readonly spans: readonly Span[];
}

const SCOPE = 'hypersync';

/** Encodes a batch as an `ExportTraceServiceRequest` in JSON. */
export function encodeJson({ resource: attributes, spans }: SpanBatch): Buffer {
  const scopeSpans = [{ scope: { name: SCOPE }, spans }];
  return Buffer.from(JSON.stringify({ resourceSpans: [{ resource: { attributes }, scopeSpans }] }));
}

/** Encodes a batch as an `ExportTraceServiceRequest` in protobuf. */
export function encodeProtobuf({ resource, spans }: SpanBatch): Buffer {
  const attributes = resource.map((attribute) => delimited(1, attributeFields(attribute)));
  const scopeSpans = [delimited(1, [text(1, SCOPE)]), ...spans.map((span) => delimited(2, spanFields(span)))];
  return delimited(1, [delimited(1, attributes), delimited(2, scopeSpans)]);
}

function spanFields(span: Span): readonly Buffer[] {
  return [
    id(1, span.traceId),
    id(2, span.spanId),
    text(3, span.traceState),
    id(4, span.parentSpanId),
    text(5, span.name),
    integer(6, span.kind),
    fixed64(7, span.startTimeUnixNano),
    fixed64(8, span.endTimeUnixNano),
    ...span.attributes.map((attribute) => delimited(9, attributeFields(attribute))),
    delimited(15, [text(2, span.status.message), integer(3, span.status.code ?? 0)]),
    fixed32(16, span.flags),
  ];
}

function attributeFields({ key, value }: Attribute): readonly Buffer[] {
  const field = 'stringValue' in value ? text(1, value.stringValue) : integer(3, Number(value.intValue));
  return [text(1, key), delimited(2, [field])];
}

const WIRE_TYPES = { varint: 0, fixed64: 1, delimited: 2, fixed32: 5 } as const;

const tag = (field: number, type: keyof typeof WIRE_TYPES): Buffer => varint(field * 8 + WIRE_TYPES[type]);
const text = (field: number, value = ''): Buffer => delimited(field, [Buffer.from(value)]);
const id = (field: number, hex = ''): Buffer => delimited(field, [Buffer.from(hex, 'hex')]);
const integer = (field: number, value: number): Buffer => Buffer.concat([tag(field, 'varint'), varint(value)]);

function delimited(field: number, parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([tag(field, 'delimited'), varint(content.length), content]);
}

function fixed64(field: number, digits: string): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(digits));
  return Buffer.concat([tag(field, 'fixed64'), bytes]);
}

function fixed32(field: number, value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return Buffer.concat([tag(field, 'fixed32'), bytes]);
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) + 0x80);
  return Buffer.from([...bytes, rest]);
}
