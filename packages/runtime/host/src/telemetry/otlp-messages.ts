/**
 * @file The parts of an OTLP trace export that a node uses. The types are the JSON encoding, and the field numbers are
 * those of trace.proto, resource.proto and common.proto in opentelemetry-proto.
 */
import { delimitedField, fixed32Field, fixed64Field, varintField } from '@hypersync/network/protobuf';

/** OTLP's `SPAN_KIND_SERVER`. */
export const SERVER_KIND = 2;
/** OTLP's `STATUS_CODE_ERROR`. */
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
  const attributes = resource.map((attribute) => delimitedField(1, attributeFields(attribute)));
  const scopeSpans = [delimitedField(1, [text(1, SCOPE)]), ...spans.map((span) => delimitedField(2, spanFields(span)))];
  return delimitedField(1, [delimitedField(1, attributes), delimitedField(2, scopeSpans)]);
}

function spanFields(span: Span): readonly Buffer[] {
  return [
    id(1, span.traceId),
    id(2, span.spanId),
    text(3, span.traceState),
    id(4, span.parentSpanId),
    text(5, span.name),
    varintField(6, span.kind),
    fixed64Field(7, BigInt(span.startTimeUnixNano)),
    fixed64Field(8, BigInt(span.endTimeUnixNano)),
    ...span.attributes.map((attribute) => delimitedField(9, attributeFields(attribute))),
    delimitedField(15, [text(2, span.status.message), varintField(3, span.status.code ?? 0)]),
    fixed32Field(16, span.flags),
  ];
}

function attributeFields({ key, value }: Attribute): readonly Buffer[] {
  const field = 'stringValue' in value ? text(1, value.stringValue) : varintField(3, Number(value.intValue));
  return [text(1, key), delimitedField(2, [field])];
}

const text = (field: number, value = ''): Buffer => delimitedField(field, [Buffer.from(value)]);
const id = (field: number, hex = ''): Buffer => delimitedField(field, [Buffer.from(hex, 'hex')]);
