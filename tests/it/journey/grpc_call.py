"""One call of gRPC with a standard client: grpc_call.py ADDRESS RPC BUCKET [PATH [FILE]]. A refusal is printed, and ends with 1."""

import sys
from pathlib import Path

import grpc
from google.protobuf import descriptor_pool, message_factory
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

SERVICE = "wizefsservice.WizeFsService"


def call(channel: grpc.Channel, rpc: str, bucket: str, path: str = "", file: str = "") -> None:
    pool = descriptor_pool.DescriptorPool(ProtoReflectionDescriptorDatabase(channel))
    method = pool.FindServiceByName(SERVICE).FindMethodByName(rpc)
    request = message_factory.GetMessageClass(method.input_type)(origin=bucket)
    if path:
        request.filename = path
    if rpc == "Put":
        request.content = Path(file).read_bytes()
    reply = channel.unary_unary(f"/{SERVICE}/{rpc}")(request.SerializeToString())
    if rpc == "Get":
        Path(file).write_bytes(message_factory.GetMessageClass(method.output_type).FromString(reply).content)


with grpc.insecure_channel(sys.argv[1], options=[("grpc.enable_http_proxy", 0)]) as connection:
    try:
        call(connection, *sys.argv[2:])
    except grpc.RpcError as error:
        sys.exit(f"{error.details()} {dict(error.trailing_metadata())}")
