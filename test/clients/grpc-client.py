"""Uses a node through code generated from client.proto, and prints what it saw. Run by grpc.integration.test.ts."""

import json
import os
import sys
from pathlib import Path

import grpc

import client_pb2 as pb
import client_pb2_grpc

address, ca = sys.argv[1:]
channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(Path(ca).read_bytes()))
stub = client_pb2_grpc.ClientsStub(channel)
metadata = [("authorization", "Bearer " + os.environ["TOKEN"])]


def ask(**request):
    """Sends one request, half-closes the stream and returns the first answer."""
    batch = pb.Requests(requests=[pb.Request(id=1, **request)])
    return next(stub.Talk(iter([batch]), metadata=metadata, timeout=20)).answers[0]


ask(propose=pb.Propose(key="bytes", value=b"\xff\x00"))
failed = ask(propose=pb.Propose(kind="compare", key="bytes", value=b"new", expected=b"other"))
read = ask(read=pb.Read(key="bytes"))
watched = ask(watch=pb.Watch(from_epoch=1, from_index=5000))
created = ask(execute=pb.Execute(range=pb.RangeRequest(key=b"bytes"))).executed.range.entries[0].create_revision
watch = pb.Requests(requests=[pb.Request(id=1, watch_keys=pb.WatchKeys(key=b"bytes", revision=created))])
batches = (answer.key_changes for frame in stub.Talk(iter([watch]), metadata=metadata, timeout=20) for answer in frame.answers)
changes = next(batch.changes for batch in batches if batch.changes)
seen = {
    "changed": [change.entry.value.hex() for change in changes],
    "current": failed.committed.current.value.hex(),
    "read": [value.hex() for value in read.values.values],
    "missed": watched.news.bearing.missed,
}
print(json.dumps(seen))
