"""Uses the JSON gateway through etcd3gw, and prints what it saw. Arguments: host:port, CA, certificate, key."""
import json
import sys

from etcd3gw.client import Etcd3Client

address, ca, cert, key = sys.argv[1:]
host, port = address.split(':')
client = Etcd3Client(host, int(port), 'https', ca_cert=ca, cert_cert=cert, cert_key=key, api_path='/v3/')
# Otherwise a CA bundle or a proxy in the environment overrides these settings.
client.session.trust_env = False
seen = {'members': len(client.members()), 'version': client.status()['version']}

seen['created'] = [client.create('gw/a', '1'), client.create('gw/a', '2')]
seen['replaced'] = client.replace('gw/a', '1', '3')
revision = client.get('gw/a', metadata=True)[0][1]['mod_revision']
events, cancel = client.watch_prefix('gw/', start_revision=revision)
lease = client.lease(ttl=600)
client.put('gw/b', 'x' * 300000, lease=lease)
seen['lengths'] = [len(value) for value, _ in client.get_prefix('gw/')]
seen['lease'] = [lease.refresh(), [name.decode() for name in lease.keys()], lease.revoke()]
seen['events'] = [[event.get('type', 'PUT'), event['kv']['key'].decode()] for event in [next(events) for _ in range(3)]]
cancel()

with client.lock('gw', ttl=600) as lock:
    seen['lock'] = [lock.is_acquired(), client.lock('gw', ttl=600).acquire()]
print(json.dumps(seen))
