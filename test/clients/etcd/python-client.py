"""Uses Debian's python3-etcd3, and prints what it saw as JSON.

Arguments: the address, then the paths of the CA, the certificate and the key.
"""
import itertools
import json
import sys

import etcd3

address, ca, cert, key = sys.argv[1:]
host, port = address.split(":")
client = etcd3.client(host=host, port=int(port), ca_cert=ca, cert_cert=cert, cert_key=key, timeout=60)
seen = {}

events, cancel = client.watch_prefix("python/color/")
client.put("python/color/a", "blue")
client.put("python/color/b", "red")
seen["replaced"] = [client.replace("python/color/a", "blue", "green") for _ in range(2)]
seen["sorted"] = [value.decode() for value, _ in client.get_prefix("python/color/", sort_order="descend")]
seen["deleted"] = client.delete_prefix("python/color/").deleted
seen["events"] = [f"{type(event).__name__} {event.key.decode()}" for event in itertools.islice(events, 5)]
cancel()

lease = client.lease(600)
client.put("python/leased", "yes", lease=lease)
seen["lease"] = {"renewed": lease.refresh()[0].TTL, "keys": [name.decode() for name in lease.keys]}
lease.revoke()
seen["lease"]["after"] = client.get("python/leased")[0]

with client.lock("python") as lock:
    seen["locked"] = [lock.is_acquired()]
seen["locked"].append(lock.is_acquired())

seen["members"] = [member.name for member in client.members]
seen["leader"] = client.status().leader.name
client.close()
print(json.dumps(seen))
