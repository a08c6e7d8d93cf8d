"""Calls every rpc, and prints those that the token may use: allowed_rpcs.py ADDRESS BUCKET TOKEN."""

import sys

import grpc
from google.protobuf import descriptor_pool, message_factory
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

SERVICE = "wizefsservice.WizeFsService"
address, bucket, token = sys.argv[1:]

with grpc.insecure_channel(address, options=[("grpc.enable_http_proxy", 0)]) as channel:
    pool = descriptor_pool.DescriptorPool(ProtoReflectionDescriptorDatabase(channel))
    for name, method in sorted(pool.FindServiceByName(SERVICE).methods_by_name.items()):
        request = message_factory.GetMessageClass(method.input_type)(origin=bucket)
        if hasattr(request, "filename"):
            request.filename = "a.txt"

        call = channel.unary_stream(f"/{SERVICE}/{name}")
        try:
            list(call(request.SerializeToString(), metadata=[("authorization", f"Bearer {token}")]))
        except grpc.RpcError as error:
            if dict(error.trailing_metadata()).get("wizefs-kind") == "unauthorised":
                continue
        print(name, end=" ")
