"""Elects a leader with Patroni's own etcd client. Usage: patroni_election.py HOST:PORT"""
import sys
import time

from patroni.dcs.etcd3 import Etcd3


def node(name):
    return Etcd3({"scope": "db", "name": name, "hosts": [sys.argv[1]], "ttl": 30, "retry_timeout": 10, "loop_wait": 1})


def await_leader(observer, want):
    deadline = time.monotonic() + 60
    while getattr(observer.get_cluster().leader, "name", None) != want:
        assert time.monotonic() < deadline, f"the leader is not {want}"
        observer.watch(None, 0.1)


a, b = node("a"), node("b")
await_leader(a, None)
assert a.touch_member({"state": "running"}) and b.touch_member({"state": "running"})
assert a.attempt_to_acquire_leader()
assert not b.attempt_to_acquire_leader()
await_leader(b, "a")
await_leader(a, "a")
assert a.delete_leader()
await_leader(b, None)
assert b.attempt_to_acquire_leader()
await_leader(a, "b")
print("b has taken over")
