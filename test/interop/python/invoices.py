"""Serves invoices.proto with reflection, and prints each receipt as protobuf's own JSON. Every call needs a token.

Debian has no package grpcio-reflection. Like that package, this answers with the descriptors that protoc has put into the
generated modules. The messages of reflection are read and written as BytesValue and by their field numbers.
"""
import json
from concurrent import futures

import grpc
import invoices_pb2
from google.protobuf import descriptor_pool, json_format, source_context_pb2, wrappers_pb2
from google.protobuf import struct_pb2  # Only to make its types known to the pool.

pool = descriptor_pool.Default()


def field(number, content):
    """A field of this number with these bytes."""
    return bytes([number << 3 | 2]) + wrappers_pb2.BytesValue(value=content).SerializeToString()[1:]


def require_token(context):
    if ('authorization', 'Bearer letmein') not in context.invocation_metadata():
        context.abort(grpc.StatusCode.UNAUTHENTICATED, 'no token')


def reflect(requests, context):
    require_token(context)
    for request in requests:
        name = wrappers_pb2.StringValue.FromString(b'\n' + request[1:]).value
        find = pool.FindFileByName if request[0] >> 3 == 3 else pool.FindFileContainingSymbol
        try:
            yield field(4, field(1, find(name).serialized_pb))
        except KeyError:
            yield field(7, field(2, b'not found'))


def send(invoice, context):
    require_token(context)
    receipt = invoices_pb2.Receipt(
        invoice_id=invoice.invoice_id, payment_state='paid', by_account={'main_account': 'a'}, own_name='n'
    )
    receipt.paid_lines.add(amount_in_cents=250, address_line_2='b')
    if invoice.HasField('extra'):
        receipt.attachment.CopyFrom(invoice.extra)
    if invoice.attach_kind == 'not imported':
        receipt.attachment.Pack(source_context_pb2.SourceContext(file_name='f'))
    print('sent', json.dumps(json_format.MessageToDict(receipt)))
    if invoice.attach_kind == 'unknown':
        receipt.attachment.type_url = 'type.googleapis.com/other.v1.Unknown'
    if invoice.attach_kind == 'huge':
        receipt.own_name = 'n' * 5_000_000
    return receipt


server = grpc.server(futures.ThreadPoolExecutor(4))
server.add_generic_rpc_handlers([
    grpc.method_handlers_generic_handler(
        'grpc.reflection.v1alpha.ServerReflection', {'ServerReflectionInfo': grpc.stream_stream_rpc_method_handler(reflect)}
    ),
    grpc.method_handlers_generic_handler(
        'billing.v1.Invoices',
        {'Send': grpc.unary_unary_rpc_method_handler(send, invoices_pb2.Invoice.FromString, invoices_pb2.Receipt.SerializeToString)},
    ),
])
port = server.add_insecure_port('127.0.0.1:0')
server.start()
print('port', port)
server.wait_for_termination()
